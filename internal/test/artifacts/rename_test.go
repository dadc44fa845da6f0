//go:build artifacts

package artifacts_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	releases "github.com/keystone-auth/keystone/internal/test/release"
)

// inCopyOfMachine runs the script $2 in a throwaway overlay of this machine, without a network. The folder $1 is its /mnt.
// Offline, systemctl enables and disables units, but starts and stops nothing.
const inCopyOfMachine = `cd "$1"
mkdir -p layers && mount -t tmpfs tmpfs layers && mkdir layers/upper layers/work layers/root
mount -t overlay overlay -o lowerdir=/,upperdir=layers/upper,workdir=layers/work layers/root
mount --bind . layers/root/mnt && mount --rbind /dev layers/root/dev && mount -t proc proc layers/root/proc
mount -t tmpfs tmpfs layers/root/run && mkdir -p layers/root/run/systemd/system
TMPDIR=/tmp SYSTEMD_OFFLINE=1 chroot layers/root sh -exc "cd /mnt; $2"`

const (
	useOldPackage = `
		mkdir -p /var/lib/keystone
		echo kept | tee /etc/keystone/secret /var/lib/keystone/state.db
		systemctl enable keystone`
	checkNothingIsLost = `
		grep kept /etc/keystone/secret
		grep kept /var/lib/keystone/state.db
		systemctl is-enabled keystone
		keystone version | grep -F " $NEW_VERSION "`
)

// TestPackageTakesOverFromItsOldName includes a rollback. It also fails if the package loses a file of 0.5.0: see Replaces in deploy/package.sh.
func TestPackageTakesOverFromItsOldName(t *testing.T) {
	all := releases.All()
	old := all[slices.IndexFunc(all, func(r releases.Release) bool { return r.Version == "0.5.0" })]
	folder := t.TempDir()
	t.Setenv("COMPLETER", old.Program(t))
	t.Setenv("NFPM", filepath.Join(*dist, "..", "nfpm"))
	t.Setenv("NEW_VERSION", *release)
	tool(t, old.Source(t)+"/deploy/package.sh", old.Version, folder+"/old", "", "/bin/true") // the old program never runs
	tool(t, "sh", "-ec", `cp "$1/keystone_$2_$(dpkg --print-architecture).deb" "$3/new.deb"; cp "$1/keystone-$2-1.$(uname -m).rpm" "$3/new.rpm"`,
		"sh", *dist, strings.ReplaceAll(*release, "-", "~"), folder)

	for name, script := range map[string]string{
		"deb": `dpkg --install old/*.deb` + useOldPackage + `
			apt-get install --yes --no-install-recommends ./new.deb
			if dpkg --listfiles keystone; then exit 1; fi
			apt-get --simulate dist-upgrade >plan
			if grep -E '^(Inst|Remv) keystone' plan; then exit 1; fi
			dpkg --purge keystone` + checkNothingIsLost + `
			dpkg --purge keystone-auth
			dpkg --install old/*.deb
			systemctl enable keystone
			dpkg --install new.deb`,
		"deb on a minimal system": `echo 'path-exclude=/usr/share/doc/*' >/etc/dpkg/dpkg.cfg.d/minimal
			dpkg --install old/*.deb` + useOldPackage + `
			dpkg --install new.deb
			apt-get --simulate dist-upgrade >plan
			if grep -E '^(Inst|Remv) keystone' plan; then exit 1; fi
			dpkg --purge keystone`,
		"rpm": `rpm --install --nodeps old/*.rpm` + useOldPackage + `
			rpm --upgrade --nodeps new.rpm
			test "$(rpm --query --all --queryformat '%{NAME}' 'keystone*')" = keystone-auth`,
	} {
		t.Run(name, func(t *testing.T) {
			tool(t, "unshare", "--mount", "--net", "sh", "-ec", inCopyOfMachine, "sh", folder, script+checkNothingIsLost)
		})
	}
}
