package importcmd

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// The headers have a byte order mark, without which Excel garbles names. A file that an earlier release began keeps its columns.
const (
	invitationsHeader       = "\ufeffusername,email,name,link,expires_at,code\n"
	invitationsHeaderNoCode = "\ufeffusername,email,name,link,expires_at\n"
)

func beginsWith(file *os.File, header string) bool {
	start := make([]byte, len(header))
	n, _ := file.ReadAt(start, 0)
	return string(start[:n]) == header
}

// checkPublicURL refuses an import if the cluster has no public URL for the invitation links. If no node answers, it
// returns nil, and the import itself reports the problem.
func checkPublicURL(ctx context.Context, nodes []*client.Client) error {
	for _, node := range nodes {
		all, err := node.Settings(ctx)
		if err != nil {
			continue
		}

		values := map[string]string{}
		for _, s := range all.Settings {
			values[s.Name] = s.Value
		}

		if (iam.Settings{URL: values["KEYSTONE_PUBLIC_URL"], Issuer: values["JWT_ISSUER"]}).Provider() == "" {
			return errors.New("--invite needs the public address of the cluster, so nothing was imported. Set it first: keystone settings set KEYSTONE_PUBLIC_URL=https://auth.example.com")
		}

		break
	}
	return nil
}

// openInvitations opens the file for invitation links. It keeps the links of earlier runs, because Keystone can't show
// them again.
func openInvitations(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("the invitations cannot be written: %w", err)
	}

	switch n, _ := file.ReadAt(make([]byte, 1), 0); {
	case n > 0 && !beginsWith(file, invitationsHeader) && !beginsWith(file, invitationsHeaderNoCode):
		err = fmt.Errorf("can't write invitation links to %s, because that file already contains other data. Give --invite the name of a new file", path)
	case n == 0:
		_, err = file.WriteString(invitationsHeader)
	}

	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func inviteImported(ctx context.Context, c *client.Client, source string, file *os.File, tell io.Writer) error {
	w := csv.NewWriter(file)
	hasCodes := beginsWith(file, invitationsHeader)
	invited := 0
	progress := cli.NewProgress(tell)
	for request := (api.ImportInvitationsRequest{}); ; {
		if ctx.Err() != nil {
			return errors.New("interrupted while creating invitations: run the command again to invite the remaining people")
		}

		// Ctrl-C must not cancel the request, because its response is the only copy of the links.
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), importPatience)
		page, err := c.InviteImported(limited, source, request)
		cancel()
		progress.End()

		if err != nil {
			return fmt.Errorf("all people were imported, but some were not invited. Run the command again to invite them.\nCause: %w", err)
		}

		var rows [][]string
		for _, one := range page.Invitations {
			text := textfile.SpreadsheetText
			row := []string{text(one.Username), text(one.Email), text(one.Name), one.URL, one.ExpiresAt.Format(time.RFC3339)}
			if hasCodes {
				row = append(row, one.Code)
			}
			rows = append(rows, row)
		}

		if err := w.WriteAll(rows); err != nil {
			return fmt.Errorf("the invitations cannot be written: %w", err)
		}

		invited += len(rows)
		request.After = page.Next
		if page.Next == "" {
			fmt.Fprintf(tell, "Added %s to %s. Send each link privately, because anybody who has a person's link can take over that person's account.\n",
				plural.Count(invited, "invitation link", "invitation links"), file.Name())
			return nil
		}

		progress.Report("Invited %d so far.", invited)
	}
}
