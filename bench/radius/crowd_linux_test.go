//go:build system

package radius_test

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testradius"
)

var crowd = flag.Int("crowd", 20_000, "people who sign in")

func BenchmarkCrowdBesideFreeRADIUS(b *testing.B) {
	c := testbench.Start(b, 1, testbench.FixedMemory)
	device := testradius.Device{T: b, Address: "127.0.0.1", Secret: c.CreateApplication(api.CreateClientRequest{
		ClientID:      "vpn",
		AllowedIPs:    []string{"127.0.0.1/32"},
		ClientOptions: api.ClientOptions{Protocol: api.To("radius")},
	})}

	passwords := c.Fill(*crowd, "vpn")
	var users strings.Builder
	for i, password := range passwords {
		users.WriteString(freeRADIUSUser(fill.Username(i+1), password))
	}

	free := startFreeRADIUS(b, device, users.String(), newCertificate(b))
	peak, ours, theirs := c.WatchMemory(), papCrowd(b, device, c.Nodes[0].RADIUS, passwords), papCrowd(b, device, free.address, passwords)
	c.FirstSignIns(b, *crowd, func() { ours.Send(b, *crowd) })
	theirs.Send(b, *crowd)
	what := testbench.Sprintf("RADIUS sign-ins (PAP) of %d people, on one node", *crowd)
	c.CompareCrowds(b, testbench.AtLeast(0.55, "crowd-pap", what, "FreeRADIUS"), ours, theirs)
	testbench.Run(b, testbench.MemoryRow("crowd-pap-memory", "the RADIUS sign-ins"), []float64{peak()}, "")
}

// papCrowd keeps 32 requests open. Like a device, it repeats a request that gets no answer, and it logs how often that happened.
func papCrowd(b *testing.B, d testradius.Device, address string, passwords []string) *testbench.Crowd {
	var repeated atomic.Int64
	b.Cleanup(func() { b.Logf("%d requests to %s were repeated", repeated.Load(), address) })
	var senders []testbench.Sender
	for range 32 {
		conn, reply, id := must(net.Dial("udp", address))(b), make([]byte, 4096), byte(0)
		b.Cleanup(func() { conn.Close() })
		senders = append(senders, func(person int) (err error) {
			var request testradius.Packet
			for request == nil || request[1] == id { // FreeRADIUS drops a request with the identifier of one that it is still finishing
				request = d.Packet(testradius.Request, passwords[person], testradius.Attribute(1, fill.Username(person+1)))
			}

			id = request[1]
			for range 100 {
				if err = exchangePAP(conn, request, reply); !errors.Is(err, os.ErrDeadlineExceeded) {
					break
				}
				repeated.Add(1)
			}
			return err
		})
	}
	return testbench.NewCrowd(len(passwords), senders)
}

func exchangePAP(conn net.Conn, request, reply []byte) error {
	conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if _, err := conn.Write(request); err != nil {
		return err
	}

	for {
		switch _, err := conn.Read(reply); {
		case err != nil:
			return err
		case reply[0] != testradius.Accept:
			return fmt.Errorf("the answer has the code %d", reply[0])
		case reply[1] == request[1]: // or else it answers an earlier request that was repeated
			return nil
		}
	}
}
