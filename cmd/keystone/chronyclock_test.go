//go:build clusters

package main

import (
	"encoding/binary"
	"errors"
	"log"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/otlp"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/serve"
	"github.com/keystone-auth/keystone/internal/iam"
)

// serveByChrony is keystone serve with the clock that "chronyd -x" would have set. A namespace can't have a date of its own.
func serveByChrony() {
	if os.Args[1] != "--config" { // a helper process of the node
		main()
		return
	}

	var offset atomic.Int64
	measure := func() error {
		conn, err := net.Dial("udp", "127.0.0.1:"+chronyPort)
		if err != nil {
			return err
		}
		defer conn.Close()

		measured, _, err := askChrony(conn)
		if err == nil && (measured-time.Duration(offset.Load())).Abs() > slowestNTPAnswer {
			offset.Store(int64(measured))
		}
		return err
	}

	ticks := time.Tick(200 * time.Millisecond)
	for measure() != nil {
		<-ticks
	}

	go func() {
		for range ticks {
			_ = measure() // without chronyd, the clock keeps running
		}
	}()

	cmd := serve.Command(otlp.Connect)
	cmd.Version = version
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := config.Load(cmd.Flags(), os.Environ())
		if err != nil {
			return err
		}

		c.Node.Now = func() iam.Time { return iam.Now().Add(time.Duration(offset.Load())) }
		return serve.RunNode(cmd, c, otlp.Connect)
	}
	if err := cmd.Execute(); err != nil {
		log.Fatal(err)
	}
}

// chronyPort is where the tests read the clock of a machine.
const chronyPort = "1123"

const slowestNTPAnswer = 50 * time.Millisecond

// askChrony returns how far an NTP server is ahead of the real clock, and whether it calls itself synchronized.
func askChrony(conn net.Conn) (offset time.Duration, synchronized bool, err error) {
	asked := time.Now()
	packet := make([]byte, 48)
	packet[0] = 0b00_100_011
	_ = conn.SetDeadline(asked.Add(slowestNTPAnswer))
	_, unsent := conn.Write(packet)
	_, unread := conn.Read(packet)

	if time.Since(asked) > slowestNTPAnswer {
		return 0, false, os.ErrDeadlineExceeded
	}

	seconds := int32(binary.BigEndian.Uint32(packet[40:]) - uint32(asked.Unix()+2_208_988_800))
	shown := time.Unix(asked.Unix()+int64(seconds), int64(binary.BigEndian.Uint32(packet[44:]))*1e9>>32)
	return shown.Sub(asked), packet[0]>>6 != 3, errors.Join(unsent, unread)
}
