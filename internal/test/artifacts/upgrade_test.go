//go:build artifacts

package artifacts_test

import (
	"path/filepath"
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
	runNodeOnce = `ip link set lo up
		run_node() {
			$1 serve --data /var/lib/keystone &
			$1 health --wait 1m --data /var/lib/keystone
			$1 upgrade finish --yes --data /var/lib/keystone
			kill $! && wait $!
		}`
	checkNothingIsLost = `
		grep kept /etc/keystone/secret
		grep kept /var/lib/keystone/state.db
		systemctl is-enabled keystone
		keystone version | grep -F " $NEW_VERSION "`
)

// packagesOf builds the packages of a release into a folder that is named after it.
func packagesOf(t *testing.T, version, folder, program string) {
	tool(t, releases.Named(version).Source(t)+"/deploy/package.sh", version, folder+"/"+version, "", program)
}

// TestPackagesReplaceEachOther: an older package must run, or fail and change nothing. The package of 0.5.0 had another name.
func TestPackagesReplaceEachOther(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("NFPM", filepath.Join(*dist, "..", "nfpm"))
	t.Setenv("NEW_VERSION", *release)
	t.Setenv("LAST", releases.Last().Version)
	t.Setenv("COMPLETER", releases.Last().Program(t))
	packagesOf(t, "0.5.0", folder, "/bin/true") // this program never runs
	// A script that calls the real program saves the time to compress it.
	writeFile(t, folder+"/launcher", "#!/bin/sh\nexec /mnt/previous \"$@\"\n", 0o755)
	packagesOf(t, releases.Last().Version, folder, folder+"/launcher")
	tool(t, "sh", "-ec", `cp "$COMPLETER" "$3/previous"; cp "$1/keystone_$2_$(dpkg --print-architecture).deb" "$3/new.deb"; cp "$1/keystone-$2-1.$(uname -m).rpm" "$3/new.rpm"`,
		"sh", *dist, strings.ReplaceAll(*release, "-", "~"), folder)

	for name, script := range map[string]string{
		"deb": `dpkg --install 0.5.0/*.deb` + useOldPackage + `
			if dpkg --install new.deb; then exit 1; fi
			dpkg --remove keystone
			apt-get install --yes --no-install-recommends ./new.deb
			systemctl enable keystone
			if apt-get install --yes --no-install-recommends ./0.5.0/*.deb; then exit 1; fi
			apt-get --simulate dist-upgrade >plan
			if grep -E '^(Inst|Remv) keystone' plan; then exit 1; fi
			dpkg --purge keystone`,
		"deb downgrade": runNodeOnce + `
			dpkg --install new.deb
			run_node /mnt/previous
			dpkg --install $LAST/*.deb
			cmp launcher /usr/bin/keystone
			dpkg --install new.deb
			run_node keystone
			if dpkg --install $LAST/*.deb; then exit 1; fi
			mv /var/lib/keystone /var/lib/moved
			echo 'keystone_data: "/var/lib/moved"' >/etc/keystone/keystone.yaml
			if dpkg --install $LAST/*.deb; then exit 1; fi
			rm /etc/keystone/keystone.yaml
			mv /var/lib/moved /var/lib/keystone
			dpkg --status keystone-auth | grep 'ok installed'
			keystone upgrade undo --data /var/lib/keystone >steps
			grep '^ *mv ' steps | sh -e
			dpkg --install $LAST/*.deb
			grep '^ *keystone ' steps | sh -e
			run_node keystone
			dpkg --install new.deb` + useOldPackage,
		"rpm": `rpm --install --nodeps 0.5.0/*.rpm` + useOldPackage + `
			rpm --upgrade --nodeps new.rpm
			systemctl enable keystone
			if rpm --upgrade --nodeps $LAST/*.rpm; then exit 1; fi
			test "$(rpm --query --all --queryformat '%{NAME}' 'keystone*')" = keystone-auth`,
	} {
		t.Run(name, func(t *testing.T) {
			tool(t, "unshare", "--mount", "--net", "--pid", "--fork", "sh", "-ec", inCopyOfMachine, "sh", folder, script+checkNothingIsLost)
		})
	}
}
