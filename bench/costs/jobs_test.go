//go:build clusters

package costs_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// A job is something whose cost is measured. Its prepare is not measured, and returns the work that is.
type job struct {
	name    string
	prepare func(*attempt) (work, error)
}

// work returns the size of its answer, and the processor time of the command line, if it ran that.
type work func() (size int, own time.Duration, err error)

// jobs returns everything that is measured, the reads first.
func jobs() []job {
	all := []job{
		ldapSearch("(uid=user-000001)"),
		ldapSearch("(cn=*ast123*)"),
		ldapSearch("(&(objectClass=groupOfNames)(cn=team-0001))"),
		ldapSearch("(objectClass=inetOrgPerson)"),
		{"SCIM: a directory reads all users", readAllByScim},
	}

	for _, line := range readingCommands {
		all = append(all, command(line))
	}
	for _, r := range allRows() {
		all = append(all, request(r))
	}
	for _, line := range changingCommands {
		all = append(all, command(line))
	}
	return all
}

// The commands that read or change much. The others make a few requests that have rows. A command that needs the file
// of another has that command before it, and "&&" between them. Only the last is measured.
var (
	readingCommands = []string{
		"user list --all",
		"group list",
		"group members Staff",
		"role list",
		"client list",
		"session list",
		"access report shop --csv",
		"access report --scope read:profile --csv",
		"analytics",
		"audit export",
		"audit verify",
		"doctor",
		"dump",
		"support-bundle support-$n.zip",
		"backup create $n.ksb --passphrase-file passphrase",
		"user verify-addresses example.org --dry-run",
	}
	changingCommands = []string{
		"dump && apply -f output",
		"import --from people.csv",
	}
)

func request(r row) job {
	return job{r.name(), func(a *attempt) (work, error) {
		prepared, err := a.prepare(r)
		return func() (int, time.Duration, error) {
			answer, err := a.send(prepared)
			return len(answer), 0, err
		}, err
	}}
}

func command(line string) job {
	before, measured, hasTwo := strings.Cut(line, " && ")
	if !hasTwo {
		before, measured = "", line
	}

	return job{"keystone " + measured, func(a *attempt) (work, error) {
		if before != "" {
			var output bytes.Buffer
			if _, err := a.run(before, &output); err != nil {
				return nil, err
			}
			a.check(os.WriteFile(filepath.Join(a.Folder, "output"), output.Bytes(), 0o600))
		}

		return func() (int, time.Duration, error) {
			var output bytes.Buffer
			own, err := a.run(measured, &output)
			return output.Len(), own, err
		}, nil
	}}
}

// run runs the command line as the operator, and returns its processor time.
func (a *attempt) run(line string, output io.Writer) (time.Duration, error) {
	var messages strings.Builder
	cmd := exec.CommandContext(a.b.Context(), a.Program, strings.Fields(a.expand(line))...)
	cmd.Dir = a.Folder
	cmd.Env = []string{"HOME=" + a.Folder, "KEYSTONE_DATA=" + a.node.Data}
	cmd.Stdout, cmd.Stderr = output, &messages

	err := cmd.Run()
	_, hasExited := errors.AsType[*exec.ExitError](err)
	hasFindings := hasExited && line == "doctor" // such as that there is only one node
	if err != nil && !hasFindings {
		return 0, fmt.Errorf("%w: %.300s", err, messages.String())
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

func ldapSearch(filter string) job {
	return job{"LDAP: " + filter, func(a *attempt) (work, error) {
		app := testldap.App{Name: "nas", Secret: a.facts["ldap_secret"]}
		server := testldap.Server{Address: a.node.LDAPS, TLS: &tls.Config{RootCAs: a.Roots, ServerName: "127.0.0.1"}}
		conn := server.Bound(a.b, app.Service(), app.Secret)

		return func() (int, time.Duration, error) {
			defer conn.Close()

			search := &ldap.SearchRequest{BaseDN: app.Base(), Scope: ldap.ScopeWholeSubtree, Filter: filter}
			found, err := conn.SearchWithPaging(search, 500)
			if err != nil || len(found.Entries) == 0 {
				return 0, 0, errors.Join(errors.New("the search found nothing"), err)
			}
			return 0, 0, nil
		}, nil
	}}
}

func readAllByScim(a *attempt) (work, error) {
	return func() (size int, _ time.Duration, _ error) {
		for read := 0; read < a.people; {
			next, err := a.prepare(row{route: "GET /scim/v2/Users", query: fmt.Sprint("count=1000&startIndex=", read+1)})
			if err != nil {
				return 0, 0, err
			}

			answer, err := a.send(next)
			if err != nil {
				return 0, 0, err
			}

			var page struct{ ItemsPerPage int }
			if err := json.Unmarshal(answer, &page); err != nil || page.ItemsPerPage == 0 {
				return 0, 0, errors.Join(fmt.Errorf("the list ends after %d users", read), err)
			}

			read += page.ItemsPerPage
			size += len(answer)
		}
		return size, 0, nil
	}, nil
}
