//go:build system

package crash_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// BenchmarkImportScaling imports 5,000 and 50,000 people, and fails if the larger import costs the leader more than 11 times the
// allocations.
func BenchmarkImportScaling(b *testing.B) {
	const few, many, mostRatio = 5_000, 50_000, 11
	for _, from := range []struct {
		name   string
		create func(b *testing.B, people int) string
	}{{"csv", shuffledFile}, {"postgresql", shuffledDatabase}} {
		b.Run(from.name, func(b *testing.B) {
			for b.Loop() {
				small := leaderAllocations(b, from.create(b, few), few)
				large := leaderAllocations(b, from.create(b, many), many)
				b.ReportMetric(small, "allocations/5k")
				b.ReportMetric(large, "allocations/50k")
				b.ReportMetric(large/small, "x-allocations")

				if large/small > mostRatio {
					b.Errorf("%.0f and %.0f allocations, which is %.1f times as much: the target is at most %d", small, large, large/small, mostRatio)
				}
			}
		})
	}
}

// shuffledFile has people in random order, with two groups each.
func shuffledFile(b *testing.B, people int) (path string) {
	b.Helper()
	text := bytes.NewBufferString("username,email,groups,password_hash\n")
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(people) {
		fmt.Fprintf(text, "person%d,person%[1]d@example.com,Team %d;Site %d,$2b$10$%053[1]d\n", i, i%50, i%7)
	}

	path = filepath.Join(b.TempDir(), "people.csv")
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		b.Fatal(err)
	}
	return path
}

// shuffledDatabase has people with two roles each. Their IDs in the cluster are hashes of the keys, and so in random order.
func shuffledDatabase(b *testing.B, people int) (url string) {
	b.Helper()
	url = testpostgres.Database(b)
	execute(b, url, fmt.Sprintf(`
		CREATE TABLE users (id int PRIMARY KEY, username text, email text, password_hash text);
		CREATE TABLE roles (id int PRIMARY KEY, name text);
		CREATE TABLE user_roles (user_id int, role_id int, PRIMARY KEY (user_id, role_id));
		INSERT INTO users SELECT n, md5(n::text), md5(n::text) || '@example.com', '$2b$10$' || lpad(n::text, 53, '0') FROM generate_series(1, %d) n;
		INSERT INTO roles SELECT n, 'role' || n FROM generate_series(0, 56) n;
		INSERT INTO user_roles SELECT id, unnest(ARRAY[mod(id, 50), 50 + mod(id, 7)]) FROM users`, people))
	return url
}

// leaderAllocations imports into a new cluster, and returns how many objects the leader allocated.
func leaderAllocations(b *testing.B, from string, people int) float64 {
	b.Helper()
	f := startFleet(b, shipped)
	defer f.stop()

	leader := f.leader()
	before := countAllocations(b, f.Nodes[leader].HTTP)
	c := f.run("import", "--from", from, "--data", f.folder(leader))
	if err := <-c.done; err != nil || !strings.Contains(c.out.String(), fmt.Sprintf("Can sign in: %d of %[1]d", people)) {
		b.Fatalf("keystone import: %v\n%s%s", err, c.out.String(), c.err.String())
	}
	return countAllocations(b, f.Nodes[leader].HTTP) - before
}

// countAllocations asks a node how many objects it has allocated since its start.
func countAllocations(b *testing.B, url string) (count float64) {
	b.Helper()
	answer, err := http.Get(url + "/metrics")
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()

	metrics, _ := io.ReadAll(answer.Body)
	_, value, _ := strings.Cut(string(metrics), "\ngo_memstats_mallocs_total ")
	if _, err := fmt.Sscan(value, &count); err != nil {
		b.Fatal(err)
	}
	return count
}
