package iam

import "testing"

func TestAcceptsFewerPasswords(t *testing.T) {
	for _, c := range []struct {
		old, next      string
		ldap, byRADIUS bool
	}{
		{"", "default", false, false},
		{"default", "", false, true},
		{"", "device", true, true},
		{"device", "", false, false},
		{"device", "alone", false, false},
		{"alone", "default", true, true},
		{"device", "with-code", true, true},
		{"with-code", "alone", true, true},
		{"with-code", "with-code", false, false},
	} {
		for protocol, want := range map[string]bool{ProtocolLDAP: c.ldap, ProtocolRADIUS: c.byRADIUS} {
			old, next := Client{Passwords: c.old}, Client{Passwords: c.next}
			if old.Protocol, next.Protocol = protocol, protocol; AcceptsFewerPasswords(&old, &next) != want {
				t.Errorf("%s from %q to %q: want %t", protocol, c.old, c.next, want)
			}
		}
	}
}
