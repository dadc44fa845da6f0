package refusals_test

import (
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/ops/refusals"
)

func add(r *refusals.Record, clientID, reason string, count int) {
	for i := range count {
		r.Add(api.RecordedCheck{
			Time:      time.Unix(int64(i), 0),
			RequestID: clientID + "-" + reason + "-" + strconv.Itoa(i),
			ClientID:  clientID,
			Reason:    reason,
		})
	}
}

func keeps(r *refusals.Record, requestID string) bool {
	return len(r.Find("n1", api.RefusalQuery{RequestID: requestID}).Checks) == 1
}

func TestFloodReplacesOnlyItself(t *testing.T) {
	var r refusals.Record
	add(&r, "quiet", "expired", 1000)
	add(&r, "noisy", "revoked", 3)
	for _, reason := range []string{"malformed", "wrong_signature", "unknown_key", "no_token"} {
		add(&r, "noisy", reason, 10_000)
	}

	for id, want := range map[string]bool{
		"quiet-expired-0":      true,
		"noisy-revoked-0":      true,
		"noisy-malformed-0":    false,
		"noisy-malformed-9999": true,
		"noisy-no_token-9999":  true,
	} {
		if keeps(&r, id) != want {
			t.Errorf("%s is kept: %v", id, !want)
		}
	}

	found := r.Find("n1", api.RefusalQuery{ClientID: "noisy", Reason: "malformed", Limit: 2})
	if len(found.Checks) != 2 || found.Checks[0].RequestID != "noisy-malformed-9999" {
		t.Errorf("the latest checks: %+v", found.Checks)
	}
	if want := []api.RefusalCount{{ClientID: "noisy", Reason: "malformed", Count: 10_000}}; !reflect.DeepEqual(found.Counts, want) {
		t.Errorf("the counts: %+v", found.Counts)
	}
}

func TestRecordIsBounded(t *testing.T) {
	var r refusals.Record
	for i := range 2 * refusals.Capacity {
		add(&r, strconv.Itoa(i), "expired", 1)
	}

	kept := r.Find("n1", api.RefusalQuery{Limit: 2 * refusals.Capacity}).Checks
	if len(kept) != refusals.Capacity || keeps(&r, "0-expired-0") || !keeps(&r, "8191-expired-0") {
		t.Errorf("%d checks are kept, or not the latest", len(kept))
	}

	r.Add(api.RecordedCheck{RequestID: "long", Explanation: "a" + strings.Repeat("ä", 5000)})
	text := r.Find("n1", api.RefusalQuery{RequestID: "long"}).Checks[0].Explanation
	if len(text) > 1100 || !utf8.ValidString(text) {
		t.Errorf("the explanation has %d bytes, or is not UTF-8", len(text))
	}
}

func TestReportsAreMerged(t *testing.T) {
	var one, two refusals.Record
	add(&one, "shop", "expired", 2)
	add(&two, "shop", "expired", 3)
	add(&two, "", "malformed", 1)

	q := api.RefusalQuery{Limit: 2}
	all := refusals.Merge(q, []string{"n1", "n2", "n3"}, []refusals.Report{one.Find("n1", q), two.Find("n2", q)})

	counts := []api.RefusalCount{{ClientID: "shop", Reason: "expired", Count: 5}, {Reason: "malformed", Count: 1}}
	if !reflect.DeepEqual(all.Counts, counts) || !reflect.DeepEqual(all.SilentNodes, []string{"n3"}) {
		t.Errorf("counts %+v, silent %v", all.Counts, all.SilentNodes)
	}
	if len(all.Checks) != 2 || all.Checks[0].Node != "n2" || all.Checks[0].RequestID != "shop-expired-2" {
		t.Errorf("checks %+v", all.Checks)
	}
}
