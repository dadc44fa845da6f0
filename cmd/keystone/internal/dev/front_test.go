//go:build clusters

package dev

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/keystone-auth/keystone/client"
)

func TestFrontReachesTheLastNode(t *testing.T) {
	notReady := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }
	last := httptest.NewServer(http.HandlerFunc(notReady))
	defer last.Close()

	c, err := client.New(last.URL)
	if err != nil {
		t.Fatal(err)
	}

	const nobody = "127.0.0.1:0"
	address := last.Listener.Addr().String()
	f := front{nodes: []frontNode{{nobody, c}, {address, c}, {nobody, c}}}

	conn := f.dial()
	if conn == nil {
		t.Fatal("the browser gets no connection")
	}
	defer conn.Close()

	if reached := conn.RemoteAddr().String(); reached != address {
		t.Errorf("the browser reaches %s, and the last node is %s", reached, address)
	}
}
