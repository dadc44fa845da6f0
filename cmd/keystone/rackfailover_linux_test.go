//go:build system

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

// loseEachMachine pulls the cable of one machine after the other, so that no connection is closed, as in a power cut.
func loseEachMachine(r *rack) {
	web := r.signInToWiki().HTTP
	for i, m := range r.machines {
		other := r.machines[(i+1)%len(r.machines)]
		role := strings.TrimSpace(m.run("health"))
		wasHolder := m.hasSharedAddress()
		pages := r.readWikiDuring(web, func() {
			m.setCable("down")
			other.awaitOutput("cluster status", `has the shared address`)
			r.awaitSignIn()
		})

		r.t.Logf("%d pages without %q (had the shared address: %t)", pages, role, wasHolder)
		m.setCable("up")
		m.run("health --wait 2m")
		r.awaitOneHolder()
	}
}

func (m *rackMachine) setCable(state string) {
	m.network.Must("link", "set", m.network.Cable("a", m.number), state)
}

func (m *rackMachine) hasSharedAddress() bool {
	return strings.Contains(m.output("ip", "address"), m.shared+"/")
}

// readWikiDuring asks for ten pages a second, without waiting for slow ones. Each must arrive.
func (r *rack) readWikiDuring(web *http.Client, event func()) (pages int) {
	ctx, stop := context.WithCancel(r.t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer stop()

	readers.Go(func() {
		for pace := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-pace {
			pages++
			readers.Go(func() {
				if err := readWiki(web); err != nil {
					r.t.Errorf("a page fails: %v", err)
				}
			})
		}
	})

	event()
	stop()
	readers.Wait()
	return pages
}

func readWiki(web *http.Client) error {
	answer, err := web.Get("https://" + wikiHost)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	page, err := io.ReadAll(answer.Body)
	if string(page) != "Hello, ada" {
		return fmt.Errorf("%s: %.100s", answer.Status, page)
	}
	return err
}
