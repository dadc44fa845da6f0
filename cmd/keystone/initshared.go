package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
)

// onlyAddsSharedAddress tells whether the node has its configuration, and no flag asks for a change to that file.
func (s *firstSteps) onlyAddsSharedAddress(flags *pflag.FlagSet) bool {
	only := flags.Changed("shared-address")
	flags.Visit(func(flag *pflag.Flag) { only = only && (flag.Name == "shared-address" || flag.Name == "config") })
	_, err := os.Stat(s.config)
	return only && err == nil
}

// addSharedAddress writes keepalived's configuration beside that of a node, which may be running.
func (s *firstSteps) addSharedAddress(out io.Writer) error {
	c, err := config.Load(new(pflag.FlagSet), append(os.Environ(), config.FileVariable+"="+s.config))
	if err != nil {
		return err
	}
	if s.http = c.Node.HTTP; !isWildcard(s.http) {
		return fmt.Errorf("the API listens only on %s, so it would not answer at the shared address. In %s, set keystone_http to a port such as \":443\". "+
			"If the node has no TLS yet, also set keystone_tls to auto. Then restart the node, and run this command again", s.http, s.config)
	}
	if s.data, err = filepath.Abs(c.Node.DataDir); err != nil {
		return err
	}
	if err := s.prepareKeepalived(); err != nil {
		return err
	}
	file := machine.KeepalivedFile(s.config)
	if err := newFile(file, 0o644, s.keepalived); err != nil {
		return fmt.Errorf("keepalived's configuration cannot be created: %w", err)
	}
	fmt.Fprintf(out, "Created %s. The node's own configuration is unchanged.\n\n", file)
	s.tellKeepalived(out)
	if s.config == config.PackagedFile {
		fmt.Fprint(out, "Start the shared address:\n\n  systemctl start keystone-address\n\n")
	}
	fmt.Fprintf(out, "Do the same on the other machines. Then point the host name of the public URL to %s.\n", s.shared.Prefix.Addr())
	return nil
}
