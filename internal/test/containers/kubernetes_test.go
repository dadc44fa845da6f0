//go:build containers

package containers

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const kubeDamagedFolder = "damaged-20990101T000000.000Z"

// kubeReader follows docs/start/kubernetes.md, and the sections on Kubernetes in docs/run.
type kubeReader struct {
	terminal
	page page
}

// TestKubernetesPage needs a cluster that has, or can pull, the page's busybox and this release's image.
// CHECK_KUBE_REPOSITORY names the image's repository if that is not "keystone".
func TestKubernetesPage(t *testing.T) {
	r := newKubeReader(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"start", r.start},
		{"back up", r.backUp},
		{"upgrade", r.upgrade},
		{"lost changes", r.endLostChanges},
		{"one volume is lost", r.replaceVolume},
		{"two volumes are lost", r.recoverLastPod},
		{"restore", r.restore},
	} {
		if !t.Run(step.name, step.run) {
			t.Fatal(r.run(t, "kubectl get pods,pvc; kubectl logs --prefix --selector app.kubernetes.io/name=keystone"))
		}
	}
}

// newKubeReader creates a namespace, and a kubeconfig that leads only there. The caller's kubeconfig does not change.
func newKubeReader(t *testing.T) kubeReader {
	if os.Getenv("CHECK_KUBE_CONTEXT") == "" {
		t.Skip("set CHECK_KUBE_CONTEXT to the context of a cluster for tests")
	}
	root, err := filepath.Abs(repository)
	if err != nil {
		t.Fatal(err)
	}

	term := terminal{
		folder: t.TempDir(),
		env:    []string{"CHECKOUT=" + root, "PATH=" + root + "/bin:" + os.Getenv("PATH")},
		// Helm's variables would override the kubeconfig.
		profile: `unset HELM_NAMESPACE "${!HELM_KUBE@}"`,
		placeholders: []string{
			"registry.example.com/keystone", cmp.Or(os.Getenv("CHECK_KUBE_REPOSITORY"), "keystone") + ", tag: " + *release,
			"damaged-TIME", kubeDamagedFolder,
		},
	}
	term.run(t, `cp -R "$CHECKOUT/deploy" .`)
	term.run(t, `umask 077; kubectl config view --context "$CHECK_KUBE_CONTEXT" --minify --flatten > kubeconfig`)
	term.env = append(term.env, "KUBECONFIG="+filepath.Join(term.folder, "kubeconfig"))

	namespace := uniqueName()
	term.run(t, "kubectl config set-context --current --namespace "+namespace)
	term.run(t, "kubectl create namespace "+namespace)
	t.Cleanup(func() {
		if _, err := term.try("kubectl delete namespace " + namespace); err != nil {
			t.Error(err)
		}
	})

	return kubeReader{terminal: term, page: readPage(t, "docs/start/kubernetes.md").withProcedures(t, "on Kubernetes")}
}

// follow runs the page's block that contains the words.
func (r kubeReader) follow(t *testing.T, words string) {
	t.Helper()
	r.run(t, r.page.block(t, words))
}

// await repeats a command until it succeeds, or the step's time is over.
func (r kubeReader) await(t *testing.T, command string) {
	t.Helper()
	r.run(t, "until "+command+"; do sleep 1; done")
}

// wantOnAllNodes checks that each node votes, and that its answer to a command has the text.
func (r kubeReader) wantOnAllNodes(t *testing.T, command, want string) {
	t.Helper()
	for _, pod := range []string{"keystone-0", "keystone-1", "keystone-2"} {
		keystone := "kubectl exec " + pod + " -- /keystone "
		r.expect(t, keystone+"health --wait 2m\n"+keystone+command, want)
	}
}

func (r kubeReader) start(t *testing.T) {
	r.run(t, "cat > values.yaml <<'END'\n"+r.page.block(t, "KEYSTONE_PUBLIC_URL")+"END")
	r.follow(t, "keystone secret new")
	r.follow(t, "client create")
	r.run(t, "kubectl create --dry-run=server -f - <<'END'\n"+r.page.block(t, "kind: Ingress")+"END")
	r.follow(t, "KEYSTONE_TRUSTED_PROXIES")
	r.follow(t, "cluster status")
	r.wantOnAllNodes(t, "client list", "wiki")

	r.follow(t, "kubectl debug")
	const get = "kubectl exec keystone-1 -c files -- wget -qO- http://keystone:8000"
	r.expect(t, get+"/.well-known/openid-configuration", `"issuer":"https://auth.example.com"`)
	r.expect(t, "! "+get+"/metrics", "401")
}

func (r kubeReader) backUp(t *testing.T) {
	r.run(t, "openssl rand -base64 24 > phrase")
	const withKit, withoutKit = "recovery-kit create", "new.ksb --kit keystone.kit"
	r.follow(t, withKit)
	r.follow(t, withoutKit)
	r.run(t, "sha256sum keystone.kit keystone.ksb > sums")

	for _, cut := range []struct{ words, command string }{
		{withKit, "recovery-kit"},
		{withKit, "backup"},
		{withoutKit, "backup"},
	} {
		cutShort := `kubectl() {
			command kubectl "$@" > whole
			if [[ $* = *"/keystone ` + cut.command + `"* ]]; then head -c -100 whole; else cat whole; fi
		}
		set +e
		`
		if _, err := r.try(cutShort + r.page.block(t, cut.words)); err == nil {
			t.Errorf("with %q, the cut output of %s goes unnoticed", cut.words, cut.command)
		}
		r.run(t, "sha256sum --check sums")
	}
}

func (r kubeReader) upgrade(t *testing.T) {
	const upgrade, apply = "--reuse-values --wait", "apply.file"
	r.run(t, "echo 'groups: [{name: Staff}]' > cluster.yaml")

	// With an image that runs no node, the pod stays down until it is deleted.
	r.run(t, "kubectl set image pod/keystone-0 keystone=busybox:1.37")
	r.run(t, "kubectl wait --for jsonpath='{.status.readyReplicas}'=2 statefulset/keystone --timeout 2m")
	for _, words := range []string{upgrade, apply} {
		if _, err := r.try(r.page.block(t, words)); err == nil {
			t.Errorf("the commands with %s succeed while a pod is down", words)
		}
	}
	r.expect(t, "helm status keystone", "REVISION: 1\n")
	r.run(t, "kubectl delete pod keystone-0; kubectl rollout status statefulset/keystone")

	r.follow(t, upgrade)
	r.follow(t, apply)
	r.wantOnAllNodes(t, "group list", "Staff")
}

func (r kubeReader) endLostChanges(t *testing.T) {
	const isReported = "[[ $(kubectl exec keystone-1 -- /keystone doctor) = *changes_lost* ]]"
	r.follow(t, "kubectl debug")
	r.run(t, `kubectl exec keystone-1 -c files -- sh -ec '
		mkdir /data/damaged-TIME
		echo rolled back > /data/damaged-TIME/lost-changes'`)
	r.await(t, isReported)

	r.follow(t, "tar -cz")
	r.expect(t, "cat damaged-TIME/lost-changes", "rolled back")

	r.follow(t, "rm -r")
	r.await(t, "! "+isReported)
}

func (r kubeReader) replaceVolume(t *testing.T) {
	r.follow(t, "kubectl delete pvc/data-keystone-2")
	r.wantOnAllNodes(t, "group list", "Staff")
}

func (r kubeReader) recoverLastPod(t *testing.T) {
	r.run(t, "kubectl exec keystone-1 -- /keystone group create Latecomers")
	r.run(t, "kubectl delete pvc/data-keystone-{0,2} pod/keystone-{0,2}")

	r.expect(t, r.page.block(t, "recover --inspect"), "last index")
	r.follow(t, "recover --yes")
	r.wantOnAllNodes(t, "group list", "Latecomers")
}

func (r kubeReader) restore(t *testing.T) {
	r.follow(t, "helm uninstall")
	r.follow(t, "restore=true")
	r.wantOnAllNodes(t, "user list", "ada@example.org")

	if strings.Contains(r.run(t, "kubectl exec keystone-0 -- /keystone group list"), "Latecomers") {
		t.Error("the cluster has a group that is newer than the backup")
	}
}
