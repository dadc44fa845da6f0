//go:build system

package radius_test

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"flag"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

var (
	duration  = flag.Duration("each", 2*time.Second, "of one measurement of PAP, which is taken three times")
	signIns   = flag.Int("sign-ins", 250, "by PEAP, in each of three measurements")
	abandoned = flag.Int("abandoned", 100_000, "conversations")
)

func must[V any](value V, err error) func(*testing.B) V {
	return func(b *testing.B) V {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
		return value
	}
}

// server is one of the two, with the process whose processor time counts.
type server struct {
	address string
	pid     int
}

const freeRADIUSConfig = `
libdir = %[1]s
run_dir = %[2]s
max_requests = 1000000
cleanup_delay = 2
log {
	destination = stderr
}
security {
	status_server = yes
}
thread pool {
	start_servers = 5
	max_servers = 32
	min_spare_servers = 3
	max_spare_servers = 10
}
client device {
	ipaddr = 127.0.0.1
	secret = %[3]s
}
modules {
	files {
		filename = %[2]s/users
	}
	pap {
	}
	mschap {
	}
	eap {
		default_eap_type = peap
		max_sessions = 16384
		tls-config common {
			private_key_file = %[2]s/key.pem
			certificate_file = %[2]s/cert.pem
			tls_max_version = "1.2"
			ecdh_curve = ""
		}
		peap {
			tls = common
			default_eap_type = mschapv2
			virtual_server = default
		}
		mschapv2 {
		}
	}
}
server default {
	listen {
		type = auth
		ipaddr = 127.0.0.1
		port = %[4]s
	}
	authorize {
		eap {
			ok = return
		}
		files
		pap
	}
	authenticate {
		Auth-Type PAP {
			pap
		}
		Auth-Type MS-CHAP {
			mschap
		}
		eap
	}
}
`

func newCertificate(b *testing.B) tls.Certificate {
	key := must(rsa.GenerateKey(rand.Reader, 2048))(b)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		DNSNames:     []string{"radius.test"},
		NotAfter:     time.Now().Add(time.Hour),
	}

	return tls.Certificate{
		Certificate: [][]byte{must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(b)},
		PrivateKey:  key,
	}
}

func freeRADIUSUser(name, password string) string {
	return fmt.Sprintf("%s Cleartext-Password := %q\n", name, password)
}

func startFreeRADIUS(b *testing.B, d testradius.Device, users string, certificate tls.Certificate) server {
	program, folder := need.Program(b, "freeradius"), b.TempDir()
	module := must(exec.Command(need.Program(b, "radius-files"), "rlm_eap.so").Output())(b)
	probe := must(net.ListenPacket("udp", "127.0.0.1:0"))(b)
	address := probe.LocalAddr().String()
	probe.Close()

	for name, content := range map[string]string{
		"radiusd.conf": fmt.Sprintf(freeRADIUSConfig, filepath.Dir(string(module)), folder, d.Secret, address[strings.IndexByte(address, ':')+1:]),
		"users":        users,
		"cert.pem":     string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]})),
		"key.pem":      string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(certificate.PrivateKey))(b)})),
	} {
		testradius.WriteFile(b, folder, name, content)
	}

	cmd := exec.Command(program, "-f", "-d", folder, "-n", "radiusd", "-l", "stdout")
	var output strings.Builder
	cmd.Stdout, cmd.Stderr = &output, &output
	must(0, cmd.Start())(b)
	b.Cleanup(func() {
		cmd.Process.Kill()
		if cmd.Wait(); b.Failed() {
			b.Log(output.String())
		}
	})

	if answer := d.Radclient(address, "status", "Message-Authenticator=0x00"); !strings.Contains(answer, "Received Access-Accept") {
		b.Fatal("FreeRADIUS doesn't answer")
	}
	return server{address, cmd.Process.Pid}
}

// BenchmarkRADIUS runs Keystone in this process. Phones are separate processes, so their time doesn't count.
func BenchmarkRADIUS(b *testing.B) {
	c, ctx := testcluster.Start(b, 1), b.Context()
	c.CreateUser("ada")
	operator := c.Nodes[0].Operator()
	device := testradius.Device{
		T:       b,
		Address: "127.0.0.1",
		Secret: must(operator.CreateClient(ctx, api.CreateClientRequest{
			ClientID:      "wifi",
			Name:          "Wi-Fi",
			AllowedIPs:    []string{"127.0.0.1/32"},
			ClientOptions: api.ClientOptions{Protocol: api.To("radius"), RADIUS: api.To(&api.RADIUSOptions{NoDisconnect: true})},
		}))(b).ClientSecret,
	}
	password := must(operator.CreateDevicePassword(ctx, "ada", api.DevicePasswordRequest{
		Name:     "Phone",
		ClientID: "wifi",
	}))(b).Password
	certificate := newCertificate(b)
	s := radius.New(radius.Config{
		Backend: c.Nodes[0].Running().RADIUSBackend(),
		EAP:     &tls.Config{Certificates: []tls.Certificate{certificate}},
		Log:     slog.Default(),
	})
	conn := must(net.ListenUDP("udp", &net.UDPAddr{IP: net.IP{127, 0, 0, 1}}))(b)
	go s.ServePacket(conn)
	defer s.Shutdown(context.Background())
	keystone, free := server{conn.LocalAddr().String(), os.Getpid()}, startFreeRADIUS(b, device, freeRADIUSUser("ada", password), certificate)

	compare := func(row limits.Row, format string, measure func(server, *testing.B, testradius.Device, string) float64) {
		b.Run(row.Name, func(b *testing.B) {
			device.T = b
			var ours, theirs, ratios []float64
			for range 3 {
				our, their := measure(keystone, b, device, password), measure(free, b, device, password)
				ours, theirs, ratios = append(ours, our), append(theirs, their), append(ratios, our/their)
			}
			testbench.Record(b, row, ratios, fmt.Sprintf(format, bench.SpreadOf(ours).Median, bench.SpreadOf(theirs).Median))
		})
	}
	compare(testbench.AtLeast(1, "radius-pap", "rate of repeated RADIUS PAP requests with a device password", "FreeRADIUS with the password in a text file"), "%.0f per second (baseline: %.0f)", server.papRate)
	compare(limits.Row{
		Name:    "radius-peap",
		What:    "processor time of a RADIUS sign-in with PEAP",
		Against: "FreeRADIUS",
		Unit:    "×",
		Target:  1,
	}, "%.2f ms (baseline: %.2f)", server.peapTime)
	b.Run("radius-abandoned", func(b *testing.B) {
		device.T = b
		before := memoryInUse()
		keystone.abandon(device)
		row := limits.Row{
			Name:   "radius-abandoned",
			What:   "extra memory after 100,000 unfinished RADIUS (EAP) sign-ins",
			Unit:   "MB",
			Target: 50,
		}
		testbench.Record(b, row, []float64{(memoryInUse() - before) / 1e6}, "")
	})
}

func (s server) papRate(b *testing.B, d testradius.Device, password string) float64 {
	var accepted atomic.Int64
	var senders sync.WaitGroup
	end := time.Now().Add(*duration)
	for range 32 {
		conn := must(net.Dial("udp", s.address))(b)
		senders.Go(func() {
			defer conn.Close()

			for reply := make([]byte, 4096); time.Now().Before(end); {
				conn.Write(d.Packet(testradius.Request, password, testradius.Attribute(1, "ada")))
				conn.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
				if _, err := conn.Read(reply); err == nil && reply[0] == testradius.Accept {
					accepted.Add(1)
				}
			}
		})
	}

	if senders.Wait(); accepted.Load() == 0 {
		b.Fatal("nothing was accepted")
	}
	return float64(accepted.Load()) / duration.Seconds()
}

// peapTime returns the milliseconds of processor time for one sign-in. Each phone signs in 50 times, without resuming a session.
func (s server) peapTime(b *testing.B, d testradius.Device, password string) float64 {
	const each = 50
	milliseconds := func() float64 {
		fields := strings.Fields(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.pid)))(b)))
		return 10 * (must(strconv.ParseFloat(fields[13], 64))(b) + must(strconv.ParseFloat(fields[14], 64))(b))
	}

	phone := testradius.Phone{Method: "PEAP", Name: "ada", Password: password}
	var phones []*exec.Cmd
	for range max(1, *signIns/each) {
		phones = append(phones, d.EAPCommand(s.address, phone, "-r", strconv.Itoa(each-1)))
	}

	before := milliseconds()
	for _, cmd := range phones {
		must(0, cmd.Start())(b)
	}

	for _, cmd := range phones {
		must(0, cmd.Wait())(b)
	}
	return (milliseconds() - before) / float64(each*len(phones))
}

// abandon begins conversations. Every tenth goes on into the TLS handshake, which keeps the table of tunnels full.
func (s server) abandon(d testradius.Device) {
	ours, theirs := net.Pipe()
	go tls.Client(ours, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}).Handshake()
	hello := make([]byte, 2000)
	size, _ := theirs.Read(hello)
	theirs.Close()
	respond := func(id byte, state []byte, body ...byte) testradius.Packet {
		message := append([]byte{2, id, byte((4 + len(body)) >> 8), byte(4 + len(body))}, body...)
		return d.Send(s.address, d.Packet(testradius.Request, "", testradius.Attribute(79, message), testradius.Attribute(24, state)), nil)
	}
	for n := range *abandoned {
		reply := respond(0, nil, 1, 'x')
		if n%10 == 0 {
			reply = respond(reply.Value(79)[1], reply.Value(24), append([]byte{25, 0}, hello[:size]...)...)
		}
		if reply.Code() != testradius.Challenge {
			d.T.Fatalf("code %d", reply.Code())
		}
	}
}

func memoryInUse() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapInuse + m.StackInuse)
}
