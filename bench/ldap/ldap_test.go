//go:build system

package ldap_test

import (
	"bufio"
	"crypto/sha1"
	"crypto/tls"
	"encoding/base64"
	"flag"
	"fmt"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

var (
	people   = flag.Int("people", 100_000, "in the larger directory")
	duration = flag.Duration("each", 2*time.Second, "of one measurement, which is taken three times")
)

const connections = 64

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

type keystone struct {
	testldap.Server
	node *testcluster.Node
	app  testldap.App
}

func startKeystone(b *testing.B, people int) keystone {
	c := testcluster.StartWith(b, 1, testcluster.WithProtocols)
	n := c.Nodes[0]
	app := testldap.NewApp(b, n.Operator(), "bench", api.ClientOptions{})
	n.Stop()
	check(b, fill.Folder(b.Context(), n.Dir, people, 0))
	n.Start()
	c.WaitReady()
	return keystone{testldap.Of(n), n, app}
}

// startSlapd has one person for each password.
func startSlapd(b *testing.B, app testldap.App, passwords []string) testldap.Server {
	var ldif strings.Builder
	fmt.Fprintf(&ldif, "dn: %[1]s\nobjectClass: dcObject\nobjectClass: organization\no: bench\ndc: bench\n\n"+
		"dn: ou=people,%[1]s\nobjectClass: organizationalUnit\nou: people\n\n", app.Base())

	for n, password := range passwords {
		sum := sha1.Sum([]byte(password + "salt"))
		hash := base64.StdEncoding.EncodeToString(append(sum[:], "salt"...))
		name := fill.Username(n + 1)
		fmt.Fprintf(&ldif, "dn: %s\nobjectClass: top\nobjectClass: person\nobjectClass: organizationalPerson\nobjectClass: inetOrgPerson\n"+
			"uid: %[2]s\ncn: %[2]s\nsn: %[2]s\ndisplayName: %[2]s\nmail: %[2]s@example.org\nuserPassword: {SSHA}%s\n\n", app.Person(name), name, hash)
	}
	return testldap.StartSlapd(b, app, ldif.String())
}

// The load is sent as prepared bytes, and responses are only skimmed. go-ldap would take more processor time than either server.

func element(tag byte, parts ...[]byte) []byte {
	content := slices.Concat(parts...)
	return append([]byte{tag, 0x82, byte(len(content) >> 8 & 0xff), byte(len(content) & 0xff)}, content...)
}

func text(s string) []byte { return element(4, []byte(s)) }

func request(parts ...[]byte) []byte { return element(0x30, []byte{2, 1, 1}, slices.Concat(parts...)) }

func bind(name, password string) []byte {
	return request(element(0x60, []byte{2, 1, 3}, text(name), element(0x80, []byte(password))))
}

func search(app testldap.App, attribute, value string) []byte {
	options := []byte{10, 1, 2, 10, 1, 0, 2, 1, 0, 2, 1, 0, 1, 1, 0}
	wanted := element(0x30, text("uid"), text("cn"), text("sn"), text("mail"), text("displayName"), text("entryUUID"))
	return element(0x63, text("ou=people,"+app.Base()), options, element(0xa3, text(attribute), text(value)), wanted)
}

type connection struct {
	*tls.Conn
	in *bufio.Reader
}

func dial(b *testing.B, s testldap.Server, app testldap.App) connection {
	_ = s.Dial(b).Close() // waits for the server
	conn, err := (&tls.Dialer{Config: s.TLS}).DialContext(b.Context(), "tcp", s.Address)
	check(b, err)
	c := connection{conn.(*tls.Conn), bufio.NewReaderSize(conn, 16<<10)}
	_, _, err = c.ask(bind(app.Service(), app.Secret))
	check(b, err)
	return c
}

// header returns the sizes of an element's header and of its content.
func header(data []byte) (size, length int) {
	if data[1] < 0x80 {
		return 2, int(data[1])
	}
	size = 2 + int(data[1]&0x7f)
	for _, digit := range data[2:size] {
		length = length<<8 | int(digit)
	}
	return size, length
}

// ask returns the number of entries, and the last message until the next call.
func (c connection) ask(request []byte) (entries int, last []byte, err error) {
	if _, err = c.Write(request); err != nil {
		return 0, nil, err
	}

	for ; ; entries++ {
		if last, err = c.in.Peek(6); err != nil {
			return 0, nil, err
		}

		size, length := header(last)
		if last, err = c.in.Peek(size + length); err != nil {
			return 0, nil, err
		}

		_, _ = c.in.Discard(len(last)) // which is buffered
		if op := last[size+3:]; op[0] != 0x64 {
			if size, _ = header(op); op[size+2] != 0 {
				err = fmt.Errorf("result %d", op[size+2])
			}
			return entries, last, err
		}
	}
}

// load is requests for one server, each of which must return so many entries.
type load struct {
	server   testldap.Server
	app      testldap.App
	requests [][]byte
	entries  int
}

func (l load) rate(b *testing.B) float64 {
	var all []connection
	for range connections {
		all = append(all, dial(b, l.server, l.app))
	}

	var sent atomic.Int64
	var running sync.WaitGroup
	began := time.Now()
	for _, c := range all {
		running.Go(func() {
			defer c.Close()

			for time.Since(began) < *duration {
				if entries, _, err := c.ask(l.requests[int(sent.Add(1))%len(l.requests)]); err != nil || entries != l.entries {
					b.Errorf("%d entries, %v", entries, err)
					return
				}
			}
		})
	}

	running.Wait()
	return float64(sent.Load()) / time.Since(began).Seconds()
}

func searches(s testldap.Server, app testldap.App, people int) load {
	l := load{server: s, app: app, entries: 1}
	for n := range people {
		l.requests = append(l.requests, request(search(app, "uid", fill.Username(n*7919%people+1))))
	}
	return l
}

func readEverybody(b *testing.B, s testldap.Server, app testldap.App) float64 {
	c, page, began, read := dial(b, s, app), ldap.NewControlPaging(1000), time.Now(), 0
	defer c.Close()

	for more := true; more; more = len(page.Cookie) > 0 {
		entries, last, err := c.ask(request(search(app, "objectClass", "inetOrgPerson"), element(0xa0, page.Encode().Bytes())))
		check(b, err)
		answer, err := ldap.DecodeControl(ber.DecodePacket(last).Children[2].Children[0])
		check(b, err)
		read, page.Cookie = read+entries, answer.(*ldap.ControlPaging).Cookie
	}

	if read < *people {
		b.Fatalf("read %d people", read)
	}
	return float64(read) / time.Since(began).Seconds()
}

// heapGrowth returns by how many megabytes the heap of this process, which has the node, grows at most during a function.
func heapGrowth(during func()) float64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	heap := func() float64 {
		metrics.Read(sample)
		return float64(sample[0].Value.Uint64()) / 1e6
	}

	runtime.GC()
	before, peak := heap(), 0.0
	var done atomic.Bool
	var watching sync.WaitGroup
	watching.Go(func() {
		for ; !done.Load(); time.Sleep(5 * time.Millisecond) {
			peak = max(peak, heap())
		}
	})
	defer done.Store(true)

	during()
	done.Store(true)
	watching.Wait()
	return peak - before
}

// compare takes turns, and reports the ratios.
func compare(b *testing.B, row limits.Row, ours, theirs func(*testing.B) float64) {
	b.Run(row.Name, func(b *testing.B) {
		var rates, others, ratios []float64
		for range 3 {
			rate, other := ours(b), theirs(b)
			rates, others, ratios = append(rates, rate), append(others, other), append(ratios, rate/other)
		}
		testbench.Record(b, row, ratios, testbench.Sprintf("%.0f per second (baseline: %.0f)", bench.SpreadOf(rates).Median, bench.SpreadOf(others).Median))
	})
}

func BenchmarkLDAP(b *testing.B) {
	k := startKeystone(b, *people)
	slapd, name := startSlapd(b, k.app, slices.Repeat([]string{fill.Password}, *people)), k.app.Person(fill.Username(1))
	binds := func(s testldap.Server, password string) load {
		first := dial(b, s, k.app)
		defer first.Close()
		_, _, err := first.ask(bind(name, password)) // so that the password is remembered
		check(b, err)
		return load{server: s, app: k.app, requests: [][]byte{bind(name, password)}}
	}

	ours := searches(k.Server, k.app, *people)
	compare(b, testbench.AtLeast(1, "ldap-search", "LDAP searches by `uid` among 100,000 people, on one node", "OpenLDAP"), ours.rate, searches(slapd, k.app, *people).rate)
	b.Run("ldap-log", func(b *testing.B) {
		row := limits.Row{Name: "ldap-log", What: "Raft log entries written during 10,000 LDAP binds of one user", Target: 2}
		testbench.Record(b, row, []float64{logEntriesOfBinds(b, k, bind(name, fill.Password))}, "")
	})

	compare(b, testbench.AtLeast(1, "ldap-bind-device", "rate of repeated LDAP binds with a device password", "OpenLDAP with salted SHA-1 password hashes"),
		binds(k.Server, k.app.DevicePassword(b, k.node.Operator(), fill.Username(1))).rate, binds(slapd, fill.Password).rate)

	compare(b, testbench.AtLeast(1, "ldap-bind-remembered", "rate of repeated LDAP binds with a recently verified account password", "OpenLDAP with salted SHA-1 password hashes"),
		binds(k.Server, fill.Password).rate, binds(slapd, fill.Password).rate)

	b.Run("ldap-everybody-memory", func(b *testing.B) {
		row := limits.Row{
			Name:   "ldap-everybody-memory",
			What:   "extra memory during a paged LDAP search that returns all 100,000 users",
			Unit:   "MB",
			Target: 50,
		}

		testbench.Record(b, row, []float64{heapGrowth(func() { readEverybody(b, k.Server, k.app) })}, "")
	})

	compare(b, testbench.AtLeast(0.7, "ldap-everybody", "entries per second in a paged LDAP search that returns all 100,000 users", "OpenLDAP"),
		func(b *testing.B) float64 { return readEverybody(b, k.Server, k.app) }, func(b *testing.B) float64 { return readEverybody(b, slapd, k.app) })

	small := startKeystone(b, *people/10)
	compare(b, testbench.AtLeast(0.9, "ldap-search-large", "rate of LDAP searches among 100,000 users", "Keystone with 10,000 users"),
		ours.rate, searches(small.Server, small.app, *people/10).rate)
}

func logEntriesOfBinds(b *testing.B, k keystone, bind []byte) float64 {
	c, store := dial(b, k.Server, k.app), k.node.Running().Store()
	defer c.Close()

	before, err := store.Meta()
	for n := 0; n < 10_000 && err == nil; n++ {
		_, _, err = c.ask(bind)
	}

	check(b, err)
	after, err := store.Meta()
	check(b, err)
	return float64(after.Index - before.Index)
}
