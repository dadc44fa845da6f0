//go:build containers

package containers

import (
	"regexp"
	"strings"
	"testing"
)

func TestDockerTrial(t *testing.T) {
	p := newProject(t, composePage)
	p.run(t, strings.Replace(p.block(t, "dev --listen"), "--rm", "--detach --name keystone", 1))
	p.await(t, "docker logs "+p.name+" | grep Ctrl-C")
	p.run(t, "curl -sSf http://localhost:8090")

	out := p.run(t, "docker logs "+p.name)
	if hostAdvice.MatchString(out) {
		t.Fatalf("this advice does not suit a container:\n%s", out)
	}

	advised := regexp.MustCompile(`(?m)^  (docker exec|TOKEN=|curl).*`).FindAllString(out, -1)
	p.expect(t, strings.Join(advised, "\n"), `"active":true`)
}

func TestDockerSingleNodeMakesDailyBackups(t *testing.T) {
	p := newProject(t, composePage)
	p.follow(t, "--name keystone")
	p.await(t, "docker exec keystone /keystone backup list /data/node-backups | grep -F .ksb")
}

func TestDockerOtherUserCopiesBackup(t *testing.T) {
	p := newProject(t, composePage)
	p.run(t, strings.Replace(p.block(t, "--name keystone"), "-v keystone-data:/data", "--user 1000 --tmpfs /data:uid=1000", 1))
	p.run(t, "docker exec keystone /keystone backup copy - > keystone.ksb; test -s keystone.ksb")
}

func TestDockerBuildsFromPrivateProgram(t *testing.T) {
	p := newProject(t, composePage)
	p.run(t, `mkdir -p bin/linux-amd64
		docker cp "$(docker create --name keystone keystone:VERSION)":/keystone bin/linux-amd64
		chmod -R go-rwx .
		docker tag keystone:VERSION keystone:VERSION-shipped`)

	p.follow(t, "--target prebuilt")
	p.expect(t, "docker run --rm keystone:VERSION version", *release)
	p.expect(t, "deploy/compose/cli.sh version", *release)
}
