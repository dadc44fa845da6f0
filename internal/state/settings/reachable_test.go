package settings

import (
	"errors"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestNoChangeKeepsOutThePublicURLOrItsOwnRequest(t *testing.T) {
	with := func(url, hosts string) iam.Settings {
		return iam.Settings{URL: url, Web: iam.WebSettings{AllowedHosts: hosts}}
	}

	const public, moved = "https://auth.example.com:8443/auth", "https://login.example.org"
	open, limited, broken := with(public, ""), with(public, "auth.example.com"), with(public, "other.example")
	for name, c := range map[string]struct {
		was, now             iam.Settings
		requestHost, refused string
	}{
		"both hosts are listed":      {open, with(public, ".example.com,10.0.0.7"), "10.0.0.7:8000", ""},
		"the request is kept out":    {open, limited, "10.0.0.7:8000", "ALLOWED_HOSTS"},
		"the operator's socket":      {open, limited, "", ""},
		"the URL is kept out":        {open, broken, "", "ALLOWED_HOSTS"},
		"there is no URL":            {with("", ""), with("", "other.example"), "", ""},
		"all hosts":                  {limited, with(public, "*"), "10.0.0.7", ""},
		"the limit is lifted":        {broken, open, "other.example", ""},
		"a move to a refused host":   {limited, with(moved, "auth.example.com"), "", "KEYSTONE_PUBLIC_URL"},
		"a move with the new host":   {limited, with(moved, "auth.example.com,login.example.org"), "auth.example.com", ""},
		"a change of other settings": {broken, broken, "other.example", ""},
	} {
		refused := ""
		if refusal, is := errors.AsType[*iam.Error](CheckReachable(c.was, c.now, c.requestHost)); is {
			refused = refusal.Fields[0].Field
		}
		if refused != c.refused {
			t.Errorf("%s: refused %q, want %q", name, refused, c.refused)
		}
	}
}
