//go:build clusters

package main

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

// tryArguments runs a command line up to the point at which the command would begin its work.
func tryArguments(args ...string) error {
	root := rootCommand()
	cmd, _, err := root.Find(args)
	if err != nil {
		return err
	}

	cmd.Args, cmd.PreRunE = cobra.ArbitraryArgs, nil
	cmd.RunE = func(*cobra.Command, []string) error { return nil }
	root.SetArgs(args)
	root.SetOut(io.Discard)
	return root.Execute()
}

func TestEveryFlagAndArgumentRefusesAnEmptyValue(t *testing.T) {
	root := rootCommand()
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		if root.PersistentPreRunE(cmd, []string{"a", ""}) == nil {
			t.Errorf("%s accepts an empty argument", cmd.CommandPath())
		}
		if cmd != root && (cmd.PersistentPreRun != nil || cmd.PersistentPreRunE != nil) {
			t.Errorf("%s replaces the root's check of empty values", cmd.CommandPath())
		}

		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			alone := &cobra.Command{Use: cmd.Use} // or an earlier flag would be refused in its place
			alone.Flags().AddFlag(flag)
			isRefused := alone.Flags().Set(flag.Name, "") != nil || root.PersistentPreRunE(alone, nil) != nil
			if !isRefused && !cli.MayBeEmpty(cmd, flag.Name) {
				t.Errorf("%s accepts an empty --%s", cmd.CommandPath(), flag.Name)
			}
		})

		for _, below := range cmd.Commands() {
			check(below)
		}
	}
	check(root)
}

func TestEmptyValuesOfFlags(t *testing.T) {
	for line, isRefused := range map[string]bool{
		"session end ada --session=":                         true,
		"user list --url=":                                   true,
		"user list --data=":                                  true,
		"serve --join=":                                      true,
		"client create app --allowed-group=":                 true,
		"client update app --allowed-role= --allowed-role=a": true,
		"client update app --allowed-ip=10.0.0.0/8,":         true,
		"client update app --clear=":                         true,
		"client update app --clear=url":                      true,
		"client update app --clear=no-such-flag":             true,
		"provider update google --organization=":             true,
		"provider create microsoft --tenant=":                true,
		"webhook update hook --event=":                       true,
		"site retire --profile=":                             true,
		"user roles ada --add=a --for=":                      true,
		"client update app --clear=allowed-group,allowed-ip": false,
		"client update app --workload-issuer=":               true,
		"client update app --scope=":                         true,
		"group update Backend --role=":                       true,
		"group update Backend --provider=":                   true,
		"site update ship7 --client=":                        true,
		"user update ada --group=":                           true,
		"user roles ada --set=":                              true,
		"client update app --sudo-group=":                    false,
		"provider update corp --clear=user-filter":           false,
		"group update Backend --clear=parent,role,provider":  false,
		"site update ship7 --profile=":                       false,
		"user create --username=ada --role= --group=":        false,
		"user update ada --email= --phone=":                  false,
		"user list --search=":                                false,
	} {
		if err := tryArguments(strings.Fields(line)...); (err != nil) != isRefused {
			t.Errorf("keystone %s: %v", line, err)
		}
	}
}

func TestOnlyClearEmptiesAListInAnUpdate(t *testing.T) {
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			isList := flag.Value.Type() == "stringSlice" || flag.Value.Type() == "stringArray"
			if cmd.Name() == "update" && isList && cli.MayBeEmpty(cmd, flag.Name) {
				t.Errorf("%s accepts an empty --%s", cmd.CommandPath(), flag.Name)
			}
		})

		for _, below := range cmd.Commands() {
			check(below)
		}
	}
	check(rootCommand())

	for _, line := range []string{
		"client update app --clear=scope,requestable-scope,default-scope,service-role,logout-uri,web-origin,open-path",
		"client update app --clear=android-app,apple-app,passkey-origin,ssid,workload-issuer",
		"group update Backend --clear=role,parent,managed-by",
		"role update clerk --clear=scope",
		"site update ship7 --clear=group,role,client,admin-group",
		"site profile update ships --clear=group,role,client,admin-group",
		"user update ada --clear=group",
	} {
		if err := tryArguments(strings.Fields(line)...); err != nil {
			t.Errorf("keystone %s: %v", line, err)
		}
	}
}
