//go:build system && unix

package main

import "github.com/keystone-auth/keystone/internal/test/testradius"

// repeatOldPassword is a phone that tries the NAS and Wi-Fi more often than the lockout allows.
func (s *story) repeatOldPassword(p *storyPerson, args []string) {
	for range 3 {
		if s.bindAtNAS(p.name, args[0]) == nil || s.joinWiFi(p.name, args[0]) == nil {
			s.Fatalf("the old password of %s still works", p.name)
		}
	}
}

// repeatCodeAtVPN connects once, and then sends the same entry more often than the lockout allows.
func (s *story) repeatCodeAtVPN(p *storyPerson, _ []string) {
	vpn := testradius.Device{T: s, Address: "127.0.0.2", Secret: s.ts.Getenv("VPN_SECRET")}
	entry := p.password + s.readAppCode(p)
	for repetition := range 7 {
		if accepted := vpn.PAP(s.ts.Getenv("RADIUS"), p.name, entry).Code() == testradius.Accept; accepted != (repetition == 0) {
			s.Fatalf("repetition %d is accepted: %t", repetition, accepted)
		}
	}
}

// tryInVain enters the right password as often as a wrong one would lock the account.
func (s *story) tryInVain(p *storyPerson, _ []string) {
	for range 5 {
		if _, err := s.requestTokens(p); err == nil {
			s.Fatalf("%s can still sign in", p.name)
		}
	}
}
