package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

func userVerifyAddressesCommand() *cobra.Command {
	var dryRun bool
	cmd := operator.Command(&cobra.Command{
		Use:   "verify-addresses DOMAIN...",
		Short: "Mark the email addresses at your own domains as confirmed",
		Long: `Marks users' email addresses as confirmed if they are at one of the domains that you pass. Pass a domain only if your
organization assigns its addresses. The command skips people who registered themselves, because anybody can register
with any address.

Users may need a verified address for two reasons. Many applications refuse users whose address is unverified. And a
website behind a proxy gets a user's address from Keystone only if it is confirmed.`,
		Example: `  keystone user verify-addresses example.com --dry-run
  keystone user verify-addresses example.com example.org`,
		Args: cobra.MinimumNArgs(1),
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "change nothing, and list the addresses that would be marked as confirmed")
	cmd.RunE = func(cmd *cobra.Command, domains []string) error {
		for i, domain := range domains {
			domains[i] = strings.ToLower(strings.TrimPrefix(domain, "@"))
			if domains[i] == "" || strings.ContainsAny(domains[i], "@*, ") {
				return errors.New("each argument must be one domain, such as example.com")
			}
		}
		return operator.Run(cmd, func(_ context.Context, c *client.Client) error {
			// There may be thousands of users, so this uses the command's context, which has no deadline.
			return verifyAddresses(cmd.Context(), cmd, c, domains, dryRun)
		})
	}
	return cmd
}

func verifyAddresses(ctx context.Context, cmd *cobra.Command, c *client.Client, domains []string, dryRun bool) error {
	users, err := unverifiedAt(ctx, c, domains)
	if err != nil {
		return err
	}

	verified := 0
	var failures []error
	for _, u := range users {
		if u.SelfRegistered {
			fmt.Fprintf(cmd.ErrOrStderr(), "Skipped the self-registered user %s. Anybody could have registered with the address %s. Check that the address belongs to this user, and then run \"keystone user update --verified\".\n", printable(u.Username), printable(u.Email))
			continue
		}
		if u.EmailInDoubt {
			fmt.Fprintf(cmd.ErrOrStderr(),
				"Skipped the recovered or moved user %s, because somebody else may read the mailbox %s.\n",
				printable(u.Username), printable(u.Email))
			continue
		}

		if !dryRun {
			if _, err := c.UpdateUser(ctx, u.ID, api.UpdateUserRequest{IsVerified: new(true)}); err != nil {
				failures = append(failures, fmt.Errorf("can't mark the address of %s as confirmed: %w", printable(u.Username), err))
				continue
			}
		}

		verified++
		fmt.Fprintln(cmd.OutOrStdout(), printable(u.Email))
	}

	addresses := plural.Count(verified, "address", "addresses")
	if dryRun {
		fmt.Fprintf(cmd.OutOrStdout(), "%s would be marked as confirmed. Nothing was changed.\n", addresses)
	} else {
		fmt.Fprintf(cmd.OutOrStdout(), "Marked %s as confirmed.\n", addresses)
	}
	return errors.Join(failures...)
}

// unverifiedAt lists this cluster's own users whose address is at one of the domains and is not verified.
func unverifiedAt(ctx context.Context, c *client.Client, domains []string) (found []api.User, err error) {
	q := client.UserQuery{Verified: new(false), Sort: "email,asc", PerPage: 100}
	for {
		page, err := c.Users(ctx, q)
		if err != nil {
			return nil, err
		}

		for _, u := range page.Users {
			domain := u.Email[strings.LastIndexByte(u.Email, '@')+1:]
			if !u.Fed && slices.ContainsFunc(domains, func(ours string) bool { return len(ours) == len(domain) && strings.EqualFold(ours, domain) }) {
				found = append(found, u)
			}
		}

		if page.NextCursor == nil {
			return found, nil
		}

		q.Cursor = *page.NextCursor
	}
}
