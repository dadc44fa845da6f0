package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestSampleBeginsAtFiveMinutes(t *testing.T) {
	for _, c := range []struct {
		people int
		each   time.Duration
		want   string
	}{
		{1500, 200 * time.Millisecond, "1,500 people takes about 5 minutes"},
		{1501, 200 * time.Millisecond, "a sample of 300, which takes about 60 seconds"},
		{MaxPeople, time.Millisecond, "28 hours. The test uses a sample of 10,000"},
	} {
		target := peopleToPrepare(Plan{People: c.people, Tokens: 10_000}, c.each)
		if got := describePreparation(c.people, target, c.each); !strings.Contains(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestMemoryInTheVerdict(t *testing.T) {
	const million = 1_000_000
	held := Step{Factor: 1}
	slowLogins := Step{Factor: 1, Misses: []Miss{{Operation: opLogin}}}
	slowChecks := Step{Factor: 1, Misses: []Miss{{Operation: opIntrospect}}, Nodes: &NodeUsage{CPU: 1}}
	for _, c := range []struct {
		signedIn, memoryMiB int
		step                Step
		headline, finding   string
	}{
		{300, 512, held, "not enough: memory (calculated)", "KEYSTONE_MEMORY_MIB=20352"},
		{300, 20352, held, "enough", "enough (calculated)"},
		{300, 512, slowLogins, "not enough: password hashing", "KEYSTONE_MEMORY_MIB=20352"},
		{300, 512, slowChecks, "not enough: memory (calculated)", "KEYSTONE_MEMORY_MIB=20352"},
		{300, 512, Step{Factor: 1, Misses: slowChecks.Misses, LostNode: "http://a"}, "unknown: node failure", "KEYSTONE_MEMORY_MIB=20352"},
		{million, 512, slowChecks, "not enough: memory (calculated)", "none in the token cache"},
		{million, 20352, slowChecks, "not enough: processors", "all signed in"},
		{300, 0, held, "unknown: memory", "KEYSTONE_METRICS_TOKEN"},
		{million, 0, held, "enough", "KEYSTONE_METRICS_TOKEN"},
	} {
		r := Report{People: &People{Active: million, SignedIn: c.signedIn, Cache: calculateCacheFit(million, c.memoryMiB)}}
		r.conclude(Demand{Checks: 1}, []Step{c.step}, runningNodes(3))
		if z := r.Sizing; z.Headline() != c.headline || !strings.Contains(fmt.Sprint(z.Findings()), c.finding) {
			t.Errorf("%d people and %d MiB: %s, %v; want %s, %s", c.signedIn, c.memoryMiB, z.Headline(), z.Findings(), c.headline, c.finding)
		}
	}
}

func TestOnlyMissesOfAFullCacheCount(t *testing.T) {
	for used, want := range map[float64]string{10: Enough, 90: NotEnough} {
		reading := func(misses float64) []scrape {
			return []scrape{{values: map[string]float64{metricCacheCapacity: 100, metricCacheBytes: used, metricCacheMisses: misses}}}
		}
		c := calculateCacheFit(1000, 512)
		c.measure(reading(1000), reading(1500), 1000)
		if c.Verdict != want || c.Calculated || (want == NotEnough && c.AdvisedMiB != 1280) {
			t.Errorf("%v %% full: %+v", used, c)
		}
	}
}

func TestStepWithoutAnswersHasNoLatency(t *testing.T) {
	step := Step{Factor: 1, Round: Round{Operations: []Operation{{Name: opLogin, Errors: 9}}}, Misses: []Miss{{Operation: opLogin}}}
	var r Report
	r.conclude(Demand{Logins: 1, MaxP99: time.Second, MaxLoginP99: time.Second}, []Step{step}, runningNodes(3))
	if page, err := r.HTML(); err != nil || strings.Contains(string(page), ">0 µs") || !strings.Contains(string(page), "<td>–</td>") {
		t.Errorf("%s, %v", page, err)
	}
}
