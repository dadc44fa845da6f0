package httpapi_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestExplanationShowsWhereAHeaderIsCut(t *testing.T) {
	s := newStack(t)
	browser := s.behindProxy()
	explain := func() string {
		question := call{method: "GET", path: v1 + "/admin/clients/wiki/access/explain?user=alice"}
		return string(s.do(s.operator, question).body)
	}
	if said := explain(); strings.Contains(said, "warnings") {
		t.Fatalf("with short headers: %s", said)
	}

	const groups = 15
	for i := range groups {
		name := fmt.Sprintf("%02d%s", i, strings.Repeat("ü", 45)) // which grows when it is encoded
		s.operate(post("/admin/groups", `{"name":"`+name+`"}`))
		s.operate(patch("/admin/groups/"+name+"/members", `{"add":["alice"]}`))
	}
	s.operate(patch("/admin/clients/wiki", `{"claims":{"desk":{"from":"groups"}}}`))

	visit := httptest.NewRequest(http.MethodGet, wikiPage, nil)
	visit.AddCookie(siteCookie(browser, wikiPage))
	page := httptest.NewRecorder()
	s.proxy("")(page, visit)
	sent := strings.Count(page.Body.String(), ",") // the last value is the mark

	want := fmt.Sprintf("X-Auth-Claim-Desk has only %d of %d values", sent, groups)
	if said := explain(); !strings.Contains(said, want) {
		t.Errorf("want %q in %s", want, said)
	}
}
