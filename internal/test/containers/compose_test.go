//go:build containers

package containers

import (
	"regexp"
	"strings"
	"testing"
)

const (
	composePage  = "docs/start/containers.md"
	composeBench = " bench introspect --exempt --tokens 20 --users 1 --rate 20 --rounds 1 --duration 1s --warmup 0s --max-errors 0"
	composeCurl  = "curl -sSf --resolve auth.example.com:443:127.0.0.1 https://auth.example.com/.well-known/openid-configuration"
)

// hostAdvice matches commands that fail or do harm if they are pasted outside the container that printed them.
var hostAdvice = regexp.MustCompile(`\bmv |rm -r|systemctl|keystone serve|kill -(9|HUP)`)

func TestComposeSetup(t *testing.T) {
	p := newProject(t, composePage)
	p.run(t, "docker run --rm keystone:VERSION secret new > keystone.secret")
	p.follow(t, "< keystone.secret")
	p.start(t)

	p.loadTestWithoutProxy(t)
	p.connectApplication(t)
	p.turnOnHTTPS(t)
	p.runCommands(t)
	p.useOwnCertificate(t)
}

func (p project) start(t *testing.T) {
	p.follow(t, "alias keystone")
	p.follow(t, "admin create")
}

// loadTestWithoutProxy looks at the container of a running load test. With a URL, it needs this machine's network.
func (p project) loadTestWithoutProxy(t *testing.T) {
	const showNetwork = ` &
		until container=$(docker ps -q --filter name=$COMPOSE_PROJECT_NAME-cli) && [ "$container" ]; do
			kill -0 $!
			sleep 0.1
		done
		docker inspect --format 'network {{.HostConfig.NetworkMode}}' $container
		wait $!`

	p.expect(t, "keystone"+composeBench+showNetwork, "network "+p.name+"_default\n")
	p.expect(t, "keystone"+composeBench+" --data /data --url http://127.0.0.1:8002"+showNetwork, "network host\n")
}

// connectApplication lets Keystone's image play the application, because the engine may have no other image.
func (p project) connectApplication(t *testing.T) {
	p.follow(t, "applications.yml")
	p.run(t, "mkdir app; cd app\n"+p.block(t, "client create"))
	p.expect(t, "cat app/keystone.env", "OIDC_ISSUER=http://keystone.localhost:8000\n")
	p.run(t, "curl -sSf --resolve keystone.localhost:8000:127.0.0.1 http://keystone.localhost:8000/health/ready")

	p.writeFile(t, "app/compose.yml", strings.Replace(p.block(t, "env_file"), "build: .", "image: keystone:VERSION", 1))
	p.runInApplication(t, "app health --url http://keystone.localhost:8000")
}

func (p project) runInApplication(t *testing.T, arguments string) {
	p.run(t, "cd app; docker compose -p $COMPOSE_PROJECT_NAME-app run --rm "+arguments)
}

func (p project) turnOnHTTPS(t *testing.T) {
	p.run(t, readPage(t, "docs/reference/ldap-and-radius.md").block(t, "ldap-radius.yml"))
	p.follow(t, "https.yml")

	p.expect(t, composeCurl+" --cacert keystone-ca.crt", `"issuer":"https://auth.example.com"`)
	p.run(t, "chmod 644 keystone-ca.crt")
	p.runInApplication(t, `-v "$PWD/../keystone-ca.crt:/ca.crt" app health --url https://auth.example.com --ca /ca.crt`)
	p.expect(t, "docker compose port node-2 636", ":10636")
}

func (p project) runCommands(t *testing.T) {
	p.run(t, "mkdir -p 'my files/report'")
	p.writeFile(t, "my files/people.csv", "username,email\ngrace,grace@example.org\n")

	// The verdict must not depend on the speed of this machine.
	const lightLoad = "--people 10 --checks 20 --users 2 --up-to 1 --duration 2s --warmup 0s --max-p99 10s --report"
	loadTest := strings.Replace(p.block(t, "bench size"), "--report", "--ldap-binds 5 "+lightLoad, 1)
	p.run(t, "cd 'my files'\n"+loadTest+p.block(t, "links.csv")+"test -s report/report.html; test -s links.csv")
	p.run(t, `folder=$(mktemp -d /tmp/keystone-copy.XXXXXX)
		keystone backup create "$folder/copy.ksb" --plain
		test -s "$folder/copy.ksb"
		rm -rf "$folder"`)
	p.run(t, "docker compose exec -T node-2 /keystone"+composeBench)

	p.run(t, "mkdir -m 755 apply")
	p.writeFile(t, "apply/cluster.yaml", "roles: [{name: sales}]\n")
	p.follow(t, "apply.yml")
	p.await(t, "keystone role show sales")
}

// useOwnCertificate opens its throwaway key to everybody, so that the test needs no sudo.
func (p project) useOwnCertificate(t *testing.T) {
	p.run(t, `mkdir tls
		openssl req -x509 -newkey rsa:2048 -nodes -keyout tls/tls.key -out tls/tls.crt \
			-subj /CN=auth.example.com -addext subjectAltName=DNS:auth.example.com`)
	p.run(t, strings.Replace(p.block(t, "certificate.yml"), "sudo chown -R 65532", "chmod -R a+rX", 1))

	p.run(t, composeCurl+" --cacert tls/tls.crt")
	p.run(t, "keystone"+composeBench)
}

func TestComposeProcedures(t *testing.T) {
	p := newProject(t, composePage)
	p.start(t)
	p.writeFile(t, "phrase", "a long phrase for the recovery kit\n")
	p.follow(t, "recovery-kit create")
	p.follow(t, "node-1 /keystone backup copy")
	p.keepCopiesWhileNodeIsDown(t)

	p.upgradeAndGoBack(t)

	p.follow(t, "--force node-2")
	p.wantDataOnAllNodes(t)

	wantContainerAdvice(t, p.follow(t, "cluster recover"))
	p.wantDataOnAllNodes(t)

	restore := p.block(t, "restore - < keystone.ksb")
	p.run(t, "docker compose down --volumes")
	p.run(t, "export KEYSTONE_BACKUP_PASSPHRASE=$(cat phrase)\n"+restore)
	p.wantDataOnAllNodes(t)
}

func (p project) keepCopiesWhileNodeIsDown(t *testing.T) {
	p.run(t, `cp keystone.ksb before-upgrade.ksb
		sha256sum keystone.kit keystone.ksb before-upgrade.ksb > sums
		docker compose stop node-1`)

	for _, words := range []string{"recovery-kit create", "node-1 /keystone backup copy", "upgrade undo"} {
		// A reader's shell goes on after an error.
		if _, err := p.try("set +e\n" + p.block(t, words)); err == nil {
			t.Errorf("the commands with %q succeed while node-1 is down", words)
		}
		p.run(t, "sha256sum --check sums")
	}

	p.run(t, "rm before-upgrade.ksb; docker compose up --detach --wait")
}

// upgrade tests the page, not compatibility. The next release is the same image under another tag.
func (p project) upgrade(t *testing.T) {
	p.run(t, `docker tag keystone:VERSION keystone:VERSION-next; "$SOURCE"/deploy/stamp.sh $COMPOSE_PROJECT_NAME-next .`)
	p.follow(t, "--no-deps")
	if out := p.run(t, "docker compose ps"); strings.Count(out, p.name+"-next") != 3 {
		t.Fatalf("not all nodes have the new image:\n%s", out)
	}
}

// upgradeAndGoBack itself saves the backup that a leader saves before a new command version.
func (p project) upgradeAndGoBack(t *testing.T) {
	p.upgrade(t)

	p.run(t, `saved=before-upgrade-$(date -u +%Y%m%dT%H%M%SZ)
		install -D -m 644 keystone.ksb $saved/backup.ksb
		docker compose cp $saved node-1:/data`)
	p.follow(t, "upgrade undo")
	wantContainerAdvice(t, p.run(t, "cat undo.txt"))

	p.follow(t, "volume rm keystone_node-1")
	p.run(t, `"$SOURCE"/deploy/stamp.sh $COMPOSE_PROJECT_NAME .`)
	wantContainerAdvice(t, p.follow(t, "< before-upgrade.ksb"))
	p.wantDataOnAllNodes(t)
}

func (p project) wantDataOnAllNodes(t *testing.T) {
	t.Helper()
	p.run(t, `for node in node-1 node-2 node-3; do
		docker compose exec -T $node /keystone health --wait 1m
		docker compose exec -T $node /keystone user show ada
	done`)
}

func wantContainerAdvice(t *testing.T, out string) {
	t.Helper()
	if hostAdvice.MatchString(out) || !strings.Contains(out, "-with-docker-compose") {
		t.Errorf("this advice does not suit a container:\n%s", out)
	}
}
