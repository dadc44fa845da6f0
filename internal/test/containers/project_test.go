//go:build containers

package containers

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// project is a copy of Keystone's Compose files. Its image, containers, volumes and networks all have its name.
type project struct {
	terminal
	page
	name string
}

func newProject(t *testing.T, pagePath string) project {
	engine := os.Getenv("CHECK_DOCKER_HOST")
	if engine == "" {
		t.Skip("CHECK_DOCKER_HOST names no Docker engine")
	}

	source, err := filepath.Abs(repository)
	if err != nil {
		t.Fatal(err)
	}

	name := uniqueName()
	p := project{page: readPage(t, pagePath).withProcedures(t, "with Docker Compose"), name: name}
	p.folder = t.TempDir()
	p.env = []string{"DOCKER_HOST=" + engine, "SOURCE=" + source, "PUBLISH_ON=127.0.0.1", "no_proxy=*"}
	p.profile = `unset DOCKER_CONTEXT DATABASE_URL ${!COMPOSE_*} ${!KEYSTONE_*}
		export COMPOSE_PROJECT_NAME=` + name + `
		source ~/.bashrc`
	p.placeholders = []string{
		"~/.bashrc", filepath.Join(p.folder, "bashrc"),
		"keystone:VERSION", "keystone:" + name,
		"keystone_", name + "_",
		"keystone-data", name,
		"--name keystone", "--name " + name,
		"docker exec keystone", "docker exec " + name,
	}

	p.writeFile(t, "bashrc", "")
	p.writeFile(t, "volumes", "")
	p.run(t, `mkdir deploy
		cp "$SOURCE"/{docker-compose.yml,Dockerfile,LICENSE} .
		cp -R "$SOURCE"/deploy/compose deploy
		"$SOURCE"/deploy/stamp.sh $COMPOSE_PROJECT_NAME .`)

	t.Cleanup(func() { p.remove(t) })
	p.loadImage(t)
	return p
}

// loadImage renames the image before it loads it, or it would take the tag of the caller's own image.
func (p project) loadImage(t *testing.T) {
	manifest := p.run(t, "mkdir image; tar -xf '"+imageFile()+"' -C image; cat image/manifest.json")
	var images []map[string]any
	if err := json.Unmarshal([]byte(manifest), &images); err != nil || len(images) != 1 {
		t.Fatalf("the manifest is %s: %v", manifest, err)
	}

	images[0]["RepoTags"] = []string{"keystone:" + p.name}
	renamed, err := json.Marshal(images)
	if err != nil {
		t.Fatal(err)
	}

	p.run(t, "rm -f image/manifest.json image/repositories")
	p.writeFile(t, "image/manifest.json", string(renamed))
	p.run(t, "tar -c -C image . | docker load; rm -rf image")
}

// remove goes by the project's name, so it also works after a step has left .env broken.
func (p project) remove(t *testing.T) {
	if t.Failed() {
		logs, _ := p.try("docker compose ps --all; docker compose logs --tail 10")
		t.Log(logs)
	}

	_, err := p.try(`docker ps -aq --filter name=$COMPOSE_PROJECT_NAME | xargs -r docker rm --force --volumes
		docker volume ls -q --filter name=$COMPOSE_PROJECT_NAME | xargs -r docker volume rm
		sort -u volumes | xargs -r docker volume rm --force
		docker network ls -q --filter name=$COMPOSE_PROJECT_NAME | xargs -r docker network rm
		docker images --format '{{.Repository}}:{{.Tag}}' 'keystone:VERSION*' | xargs -r docker rmi`)
	if err != nil {
		t.Errorf("%s is left behind: %v", p.name, err)
	}
}

// follow runs the page's block that contains the words.
func (p project) follow(t *testing.T, words string) string {
	t.Helper()
	p.recordVolumes(t)
	return p.run(t, p.block(t, words))
}

// recordVolumes lets remove find the volumes for /tmp, which have random names and outlive "docker compose down".
func (p project) recordVolumes(t *testing.T) {
	_, err := p.try(`docker ps -aq --filter name=$COMPOSE_PROJECT_NAME |
		xargs -r docker inspect --format '{{range .Mounts}}{{println .Name}}{{end}}' >> volumes`)
	if err != nil {
		t.Fatal(err)
	}
}

// await repeats a step until it succeeds.
func (p project) await(t *testing.T, step string) {
	t.Helper()
	testwait.Poll(t, step, func() error {
		_, err := p.try(step)
		return err
	})
}

// writeFile creates a file that every user of a container can read.
func (p project) writeFile(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(p.folder, name)
	if err := os.WriteFile(path, []byte(strings.NewReplacer(p.placeholders...).Replace(text)), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
}
