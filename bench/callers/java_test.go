//go:build system

package callers_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

// BenchmarkCallerCacheJava measures the rows caller-cache-java and caller-cache-spring in one JVM.
func BenchmarkCallerCacheJava(b *testing.B) {
	classPath := compileSpringApp(b)
	s := newBed(b)
	spring := s.startApp(need.Program(b, "java"), "-cp", classPath, "example.App")
	checks := func(cached bool) func() float64 {
		return func() (rate float64) {
			url := fmt.Sprintf("%s/rate?cached=%t&millis=%d", spring.url, cached, scale(time.Second).Milliseconds())
			request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, url, strings.NewReader(strings.Join(spring.tokens, "\n")))
			s.must(err)
			response, err := spring.web.Do(request)
			s.must(err)
			defer response.Body.Close()

			s.must(json.NewDecoder(response.Body).Decode(&rate))
			return rate
		}
	}
	for range scale(15) { // a baseline that the JVM has not compiled yet would flatter the cache
		checks(false)()
	}

	checks(true)()
	row := testbench.AtLeast(50, "caller-cache-java", "rate of token checks in one Java thread that caches the results (cache lease)", "an introspection request for every check")
	s.compare(row, "checks/s", checks(true), checks(false))
	s.compareRoutes(spring, "Spring", 0.8, "the same route with a constant introspector")
}

// compileSpringApp builds the SDK and testdata/App.java, and returns the class path.
func compileSpringApp(b *testing.B) string {
	const sdk = "../../sdk/java/"
	need.Program(b, "mvn")
	classes := b.TempDir()
	classPath := classes + ":" + sdk + "target/classes:" + sdk + "target/dependency/*"
	for _, command := range [][]string{
		{sdk + "maven.sh", "compile", "dependency:copy-dependencies"},
		{need.Program(b, "javac"), "-J-XX:TieredStopAtLevel=1", "-parameters", "-cp", classPath, "-d", classes, "testdata/App.java"},
	} {
		if said, err := exec.CommandContext(b.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
			b.Fatalf("%s: %v\n%s", command[0], err, said)
		}
	}
	return classPath
}
