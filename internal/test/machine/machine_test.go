//go:build machine && linux

// Package machine_test installs the Debian package in a virtual machine with real systemd, for `make check-machine`.
package machine_test

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/release"
)

var (
	image    = flag.String("image", "", "folder that guest.sh has filled")
	deb      = flag.String("package", "", "the Debian package to test")
	baseline = flag.String("baseline", "", "the release to upgrade from")
)

const shellFunctions = `cd /root
password=Correct-Horse-7-Battery shared=https://auth.ship.example local=http://127.0.0.1:8000
sign_in() { curl -sS --fail -m 30 -o /dev/null --cacert ca.crt "$1/api/v1/auth/token" --json "{\"username\": \"$2\", \"password\": \"$password\"}"; }
eventually() { for try in $(seq 40); do "$@" && return; sleep 2; done; false; }
await_boot() { systemctl is-system-running --wait || systemctl --failed; }
never_restarted() { systemctl is-active keystone && test "$(systemctl show -P NRestarts keystone)" = 0; }
set_address() { echo "ip link set eth0 up && ip address add $1 dev eth0" > /etc/network.sh; }
`

// TestMachine uses one guest for everything, because a boot is slow. Commands follow "systemctl" without a pause on purpose.
func TestMachine(t *testing.T) {
	t.Setenv("REQUIRE_TOOLS", "1")
	g := newGuest(t, packages(t))
	g.boot(time.Now())
	// An emulated processor needs cheap hashes and longer leases.
	g.run(`
		tar -xf /dev/vdb && touch ca.crt
		printf '[Unit]\nBefore=network-online.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh /etc/network.sh\n' > /etc/systemd/system/eth0.service
		set_address 10.0.2.15/24 && systemctl add-wants network-online.target eth0.service && systemctl start eth0
		printf 'force-unsafe-io\npath-exclude=/usr/share/doc/*\n' > /etc/dpkg/dpkg.cfg.d/quick
		mkdir /etc/systemd/system/keystone.service.d
		printf '[Service]\nEnvironment=KEYSTONE_ARGON2_MEMORY_KIB=1024 KEYSTONE_ARGON2_PASSES=1 KEYSTONE_HASH_NICENESS=0 KEYSTONE_LEASE=3s\n' > /etc/systemd/system/keystone.service.d/slow.conf`)
	upgrade(g)
	loseNetworkAndVolume(g)
	installAfresh(g)

	g.reboot()
	g.run(`
		await_boot && never_restarted
		eventually sign_in $shared ada`)

	g.run(`
		echo $password | keystone admin create --username grace --password-file - && sign_in $shared grace
		set_address 10.0.2.16/24 && sync
		keystone user lock-down grace`)
	g.cutPower()
	g.boot(time.Now())
	g.run(`
		await_boot && never_restarted
		eventually sign_in $shared ada
		sign_in $shared grace 2>&1 | grep 'error: 40'
		keystone cluster status | grep 10.0.2.16:7400`)

	g.cutPower()
	g.boot(time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC))
	g.run(`
		await_boot && never_restarted && date
		keystone health 2>&1 | grep clock
		! ip address | grep 10.0.2.10/`)
	g.run(fmt.Sprintf(`
		date --set @%d
		eventually sign_in $shared ada
		never_restarted
		dpkg --remove keystone-auth && test -s /var/lib/keystone/state.db
		! ip address | grep 10.0.2.10/`, time.Now().Unix()))
}

// packages returns a folder with the package under test, and with that of the baseline as its own scripts build it.
func packages(t *testing.T) string {
	folder := t.TempDir()
	onHost(t, "cp", *deb, folder+"/new.deb")
	for _, r := range release.All() {
		if r.Version == *baseline {
			program, built := r.Program(t), t.TempDir()
			t.Setenv("COMPLETER", program)
			onHost(t, r.Source(t)+"/deploy/package.sh", r.Version, built, "amd64", program)
			onHost(t, "cp", built+"/keystone_"+r.Version+"_amd64.deb", folder+"/old.deb")
			return folder
		}
	}
	t.Fatalf("there is no release %q", *baseline)
	return ""
}

func upgrade(g *guest) {
	g.run(`
		dpkg --install old.deb
		keystone init --public-url $shared > /dev/null
		systemctl enable --now keystone && keystone health --wait 2m
		echo $password | keystone admin create --username ada --email ada@example.org --password-file -
		dpkg --install new.deb && sign_in $local ada
		dpkg --purge keystone && systemctl is-enabled keystone
		test /proc/$(systemctl show -P MainPID keystone)/exe -ef /usr/bin/keystone && never_restarted
		! systemctl is-active keystone-address`)
}

func loseNetworkAndVolume(g *guest) {
	g.run(`
		ip link set eth0 down && ip address flush eth0
		systemctl restart keystone && sign_in $local ada && never_restarted
		systemctl stop keystone && sh /etc/network.sh && rm -r /var/lib/keystone/*
		! systemctl start keystone
		systemctl disable --now keystone && journalctl -u keystone -o cat | grep '^keystone: .*volume missing'
		rm -r /etc/keystone/* /var/lib/keystone /var/lib/private/keystone`)
}

// installAfresh slows keepalived's checks down, because each one keeps an emulated processor busy for seconds.
func installAfresh(g *guest) {
	g.run(`
		keystone init --public-url $shared --tls auto --shared-address 10.0.2.10/24
		sed -i 's/interval 2/interval 20/; s/timeout 6/timeout 60/' /etc/keystone/keepalived.conf
		systemctl enable --now keystone && echo $password | keystone admin create --username ada --password-file -
		keystone authority export > ca.crt
		eventually sign_in $shared ada
		keystone listener enable ldaps radius
		for port in 443 636 1812 1813; do eventually sh -c "ss -Hlntup sport = $port | grep keystone"; done
		systemctl restart keystone && eventually sign_in $shared ada`)
}
