package dev

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
)

const (
	// guideAudience is the audience of the example service in the guides on checking tokens.
	guideAudience = "https://orders.example"
	tokenClient   = "dev-token"
)

// testToken holds the options of keystone dev token.
type testToken struct {
	user, organization, api          string
	service                          bool
	audiences, scopes, roles, groups []string
	attributes                       []string // NAME=VALUE
}

// ownScopes leaves out the standard scopes, such as openid, which nobody has to create or be given.
func (t testToken) ownScopes() []string { return iam.Without(t.scopes, iam.IdentityScopes) }

func tokenCommand() *cobra.Command {
	var t testToken
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Print an access token for testing your service",
		Long: `Prints a real access token from the test cluster that "keystone dev" is running. The command creates the client
dev-token and a test user. It also creates the scopes, roles, groups and organization that you ask for, if they don't
exist yet. The test user keeps its roles, groups, organization and attributes in later runs. To start over with a new
test user, pass a new name to --user.

The people of an organization are outsiders. They get the role dev-outsider, which the client of your service must
admit if it introspects their tokens: keystone client update CLIENT --add-admit dev-outsider`,
		Example: `  curl -H "Authorization: Bearer $(keystone dev token)" http://localhost:3000
  keystone dev token --scope read:orders --audience https://billing.example
  keystone dev token --user grace --role manager --group Finance
  keystone dev token --user kim --organization acme --attribute plan=gold
  keystone dev token --api trades --attribute trade_limit=5000
  keystone dev token --service --scope read:orders`,
		Args: cobra.NoArgs,
	}

	f := cmd.Flags()
	data := f.String("data", DefaultData, "data folder of \"keystone dev\"")
	f.StringVar(&t.user, "user", "test-user", "name of the test user, or of a user from the seed file")
	f.BoolVar(&t.service, "service", false, "get a service token, which belongs to no user")
	f.StringSliceVar(&t.audiences, "audience", nil, "audience of the token, which is the service that will accept it; can be repeated (default: "+guideAudience+", and Keystone itself)")
	f.StringVar(&t.api, "api", "", "client_id of the API that will accept the token; gives the token that API's audience")
	f.StringSliceVar(&t.scopes, "scope", nil, "scope that the token has; can be repeated (default: all scopes of the user or client)")
	f.StringSliceVar(&t.roles, "role", nil, "role to give the user; can be repeated")
	f.StringSliceVar(&t.groups, "group", nil, "group to add the user to; can be repeated")
	f.StringVar(&t.organization, "organization", "", "organization of the user, for the claims org_id and org_name")
	f.StringArrayVar(&t.attributes, "attribute", nil,
		"attribute of the user as name=value, which becomes a claim of that name unless you pass --api; can be repeated")

	for _, flag := range []string{"user", "role", "group", "organization", "attribute"} {
		cmd.MarkFlagsMutuallyExclusive("service", flag)
	}

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if slices.ContainsFunc(t.attributes, func(pair string) bool { return !strings.Contains(pair, "=") }) {
			return cli.BadValue("attribute", "must have the form NAME=VALUE")
		}

		d := &Cluster{Path: *data}
		if err := d.Read(); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("there is no test cluster in %s: run \"keystone dev\" first, or pass the test cluster's data folder to --data", *data)
		} else if err != nil {
			return err
		}

		ctx, cancel := context.WithTimeout(cmd.Context(), 30*time.Second)
		defer cancel()

		token, err := d.issueTestToken(ctx, t)
		if err != nil {
			return fmt.Errorf("no token was issued: %w", err)
		}

		_, err = fmt.Fprintln(cmd.OutOrStdout(), token)
		return err
	}
	return cmd
}

// issueTestToken signs in like any application. Keystone issues no token without a sign-in, not even to its operator.
func (d *Cluster) issueTestToken(ctx context.Context, t testToken) (string, error) {
	folder := NodeFolder(d.Path)
	serving := d.Nodes[max(0, slices.IndexFunc(d.Nodes, func(n devNode) bool { return d.Folder(n) == folder }))]
	operator, err := client.New("unix:" + node.Socket(folder))
	if err != nil {
		return "", err
	}
	defer operator.Close()

	if _, err := operator.Health(ctx); err != nil {
		return "", errors.New("the test cluster is not running: start it with \"keystone dev\"")
	}

	turn, err := d.awaitTokenTurn(ctx)
	if err != nil {
		return "", err
	}
	defer turn.Close()

	operator = operator.WithRetries()

	if t.api != "" {
		named, err := operator.ClientByID(ctx, t.api)
		if err != nil {
			return "", fmt.Errorf("can't read the API %s: %w", t.api, err)
		}
		if named.Protocol.Value != iam.ProtocolAPI {
			return "", fmt.Errorf("the client %s is not an API: use --audience instead of --api", t.api)
		}
		t.audiences = append(t.audiences, named.Audiences...)
	}
	if len(t.audiences) == 0 {
		t.audiences = []string{guideAudience, d.publicURL()}
	}

	for _, name := range t.ownScopes() {
		if _, err := operator.CreateScope(ctx, api.CreateScopeRequest{Name: name}); unlessExists(err) != nil {
			return "", fmt.Errorf("can't create the scope %s: %w", name, err)
		}
	}

	request := clientcredentials.Config{
		ClientID:       tokenClient,
		TokenURL:       serving.url() + "/oauth2/token",
		Scopes:         t.scopes,
		AuthStyle:      oauth2.AuthStyleInHeader,
		EndpointParams: map[string][]string{"resource": t.audiences},
	}
	if request.ClientSecret, err = d.prepareTokenClient(ctx, operator, t); err != nil {
		return "", err
	}

	if !t.service {
		if err := d.prepareTestUser(ctx, operator, t); err != nil {
			return "", err
		}
		request.EndpointParams.Set("grant_type", iam.GrantPassword)
		request.EndpointParams.Set("username", t.user)
		request.EndpointParams.Set("password", cmp.Or(d.SeedPasswords[iam.Fold(t.user)], d.testPassword()))
	}

	// The zero transport uses no proxy: the cluster is on this machine.
	token, err := request.Token(context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: new(http.Transport)}))
	if refusal := new(oauth2.RetrieveError); errors.As(err, &refusal) && refusal.ErrorDescription != "" {
		return "", errors.New(refusal.ErrorDescription)
	} else if err != nil {
		return "", err
	}
	return token.AccessToken, nil
}

// awaitTokenTurn lets one command run at a time. Parallel tests would otherwise overwrite each other's secret, scopes and roles.
func (d *Cluster) awaitTokenTurn(ctx context.Context) (*os.File, error) {
	for {
		lock, err := node.Lock(filepath.Join(d.Path, tokenClient+".lock"))
		_, isFileError := errors.AsType[*fs.PathError](err)
		if err == nil || isFileError || ctx.Err() != nil {
			return lock, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func unlessExists(err error) error {
	if client.CodeOf(err) == string(iam.Conflict) {
		return nil
	}
	return err
}

// testPassword is derived from the cluster secret, so that it needs no place in the file that the running keystone dev writes.
func (d *Cluster) testPassword() string {
	mac := hmac.New(sha256.New, []byte(d.Secret))
	mac.Write([]byte("password of test users"))
	return "Aa1!" + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// prepareTokenClient only adds scopes and audiences, because taking one away would revoke the tokens that were printed before.
func (d *Cluster) prepareTokenClient(ctx context.Context, operator *client.Client, t testToken) (clientSecret string, err error) {
	if clientSecret, err = d.tokenClientSecret(); err != nil {
		return "", err
	}

	_, err = operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID:     tokenClient,
		Name:         "keystone dev token",
		ClientSecret: clientSecret,
		Audiences:    t.audiences,
	})
	if unlessExists(err) != nil {
		return "", err
	}

	now, err := operator.ClientByID(ctx, tokenClient)
	if err != nil {
		return "", err
	}

	if err := addTokenClaims(ctx, operator, now, t); err != nil {
		return "", err
	}

	audiences, scopes := iam.Without(t.audiences, now.Audiences), iam.Without(t.ownScopes(), now.Scopes)
	if len(audiences)+len(scopes) > 0 {
		_, err = operator.PatchClient(ctx, tokenClient, api.PatchClientRequest{
			Audiences: api.To(slices.Concat(now.Audiences, audiences)),
			Scopes:    api.To(slices.Concat(now.Scopes, scopes)),
		})
	}
	return clientSecret, err
}

func (d *Cluster) tokenClientSecret() (string, error) {
	path := filepath.Join(d.Path, tokenClient+".secret")
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		text = []byte(secret.NewClientSecret())
		err = atomicfile.WritePrivate(path, text)
	}
	return string(text), err
}

// testUser returns a user of the seed file or of an earlier call, or creates one.
func (d *Cluster) testUser(ctx context.Context, operator *client.Client, name string) (api.User, error) {
	if _, isSeeded := d.SeedPasswords[iam.Fold(name)]; isSeeded {
		return operator.User(ctx, name)
	}

	const mark = "Created by keystone dev token"
	email := name
	if !strings.Contains(email, "@") {
		email += "@example.org"
	}
	if iam.CheckEmail(email) != nil { // not every username makes an address
		email = ""
	}

	_, err := operator.CreateUser(ctx, api.CreateUserRequest{
		Username:      name,
		Password:      d.testPassword(),
		Email:         email,
		IsVerified:    email != "",
		ProfileChange: api.ProfileChange{Bio: new(mark)},
	})
	if unlessExists(err) != nil {
		return api.User{}, err
	}

	user, err := operator.User(ctx, name)
	if err == nil && user.Bio != mark {
		err = fmt.Errorf("this command works only with test users that it has created or that come from the seed file, and %q is not one of them. "+
			"To create a test user, pass a new name to --user", name)
	}
	return user, err
}

func (d *Cluster) prepareTestUser(ctx context.Context, operator *client.Client, t testToken) error {
	user, err := d.testUser(ctx, operator, t.user)
	if err != nil {
		return err
	}

	if user, err = describeTestUser(ctx, operator, user, t); err != nil {
		return err
	}

	if user.IsOutsider {
		if err := admitOutsiders(ctx, operator); err != nil {
			return err
		}
		t.roles = append(t.roles, outsiderRole)
	}

	for _, scope := range t.ownScopes() { // one role for each scope, so that other test users don't get the scope
		role, err := roleForScope(ctx, operator, scope)
		if err != nil {
			return err
		}
		t.roles = append(t.roles, role)
	}
	return giveRolesAndGroups(ctx, operator, user, t)
}

// roleForScope returns a role that grants the scope. Its name has a hash if the scope's own name is not valid for a role, as with
// api://orders/read, or leads to the role of another scope.
func roleForScope(ctx context.Context, operator *client.Client, scope string) (string, error) {
	readable := "test-" + strings.NewReplacer(":", "-", "*", "all").Replace(scope)
	hashed := fmt.Sprintf("test-%.8x", sha256.Sum256([]byte(scope)))
	for _, name := range []string{readable, hashed} {
		if iam.CheckRoleName(name) != nil {
			continue
		}
		if _, err := operator.CreateRole(ctx, api.RoleRequest{Name: name, Scopes: []string{scope}}); unlessExists(err) != nil {
			return "", err
		}

		role, err := operator.Role(ctx, name)
		if err != nil || slices.Contains(role.Scopes, scope) {
			return role.Name, err
		}
	}
	return "", fmt.Errorf("the role %s has lost the scope %s: delete the role, and try again", hashed, scope)
}

func giveRolesAndGroups(ctx context.Context, operator *client.Client, user api.User, t testToken) error {
	missing := iam.Without(t.roles, user.Roles)
	for _, role := range missing {
		if _, err := operator.CreateRole(ctx, api.RoleRequest{Name: role}); unlessExists(err) != nil {
			return err
		}
	}

	if len(missing) > 0 {
		if _, err := operator.SetRoles(ctx, user.ID, slices.Concat(user.Roles, missing)); err != nil {
			return err
		}
	}

	for _, group := range t.groups {
		if _, err := operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(group)}); unlessExists(err) != nil {
			return err
		}
		if _, err := operator.ChangeMembers(ctx, group, api.MembersRequest{Add: []string{user.ID}}); err != nil {
			return err
		}
	}
	return nil
}
