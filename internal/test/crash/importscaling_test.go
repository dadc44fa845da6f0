package crash_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// BenchmarkImportScaling imports 5,000 and 50,000 people, and fails if the larger import costs the leader more than 12 times the
// processor time.
func BenchmarkImportScaling(b *testing.B) {
	const few, many, mostRatio = 5_000, 50_000, 12
	for _, from := range []struct {
		name   string
		create func(b *testing.B, people int) string
	}{{"csv", shuffledFile}, {"postgresql", shuffledDatabase}} {
		b.Run(from.name, func(b *testing.B) {
			for b.Loop() {
				small := leaderSeconds(b, from.create(b, few), few)
				large := leaderSeconds(b, from.create(b, many), many)
				b.ReportMetric(small, "cpu-s/5k")
				b.ReportMetric(large, "cpu-s/50k")
				b.ReportMetric(large/small, "x-cpu")
				if large/small > mostRatio {
					b.Errorf("%.2f s and %.2f s, which is %.1f times as much: the target is at most %d", small, large, large/small, mostRatio)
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

// leaderSeconds imports into a new cluster, and returns the processor time that this took at the leader.
func leaderSeconds(b *testing.B, from string, people int) float64 {
	b.Helper()
	f := startFleet(b, shipped)
	defer f.stop()
	leader := f.leader()
	before := processorSeconds(b, f.pid(leader))
	c := f.run("import", "--from", from, "--data", f.folder(leader))
	if err := <-c.done; err != nil || !strings.Contains(c.out.String(), fmt.Sprintf("Can sign in: %d of %[1]d", people)) {
		b.Fatalf("keystone import: %v\n%s%s", err, c.out.String(), c.err.String())
	}
	return processorSeconds(b, f.pid(leader)) - before
}

// processorSeconds adds utime and stime of proc_pid_stat(5).
func processorSeconds(b *testing.B, pid int) float64 {
	b.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		b.Fatal(err)
	}
	const ticksPerSecond = 100
	var user, system float64
	fields := strings.Fields(string(text))
	if _, err := fmt.Sscan(fields[13]+" "+fields[14], &user, &system); err != nil {
		b.Fatal(err)
	}
	return (user + system) / ticksPerSecond
}
