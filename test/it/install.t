#!/bin/bash
# Installs MOSIX on machines with a fresh Debian 13 by running the commands under "Install it" in README.md.
# campaign: installation on a fresh Debian 13 as README.md describes it; lintian; updatedb
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
top=$(realpath "$test_dir/../..")

fresh_nodes() {
	local root n
	root=$("$test_dir/../lab/mkfresh" criu fuse3 openssh-server plocate lintian)
	lab up 2 --root "$root" --writable-usr --reuse
	for n in n1 n2; do
		lab sh $n rm -r /etc/mosix
		lab push $n "$root/var/lib/apt/lists" /var/lib/apt/lists
		lab push $n "$root/var/cache/apt/archives" /var/cache/apt/archives
	done
	(cd "$top" && git -c safe.directory="$top" ls-files -co --exclude-standard | tar -c -T -) |
		lab sh n1 sh -c 'mkdir -p mosix && tar -x -C mosix'
}

# typed N: prints the Nth block of commands under "Install it"
typed() {
	awk -v wanted="$1" '/^## / { here = $0 == "## Install it" } !here { next }
		/^```/ { block += !inside; inside = !inside; next } inside && block == wanted' "$top/README.md"
}

type_in() { # NODE N
	typed "$2" >"$test_tmp/typed"
	[ -s "$test_tmp/typed" ]
	lab sh "$1" env DEBIAN_FRONTEND=noninteractive bash -exc "cd mosix; $(sed 's/^apt-get [a-z-]*/& -y/' "$test_tmp/typed")" 2>&1
}

package_made() { type_in n1 1; }

package_installed() {
	lab sh n1 sh -c 'tar -c mosix_*.deb' | lab sh n2 sh -c 'mkdir -p mosix && tar -x'
	assert_match "$(type_in n1 2)" 'Next, .*mosixctl init'
	type_in n2 2
	lab sh n2 criu --version
}

# Sets up ssh for root between the machines, as their administrator would have it.
with_ssh() {
	lab sh n1 apt-get install -qy openssh-server
	lab sh n2 apt-get install -qy openssh-server
	lab sh n1 sh -c 'install -d -m 700 .ssh && cd .ssh && ssh-keygen -q -t ed25519 -N "" -f id_ed25519 &&
		cp id_ed25519.pub authorized_keys && echo "n1,10.77.0.1 $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
		systemctl start ssh'
	lab pull n1 /root/.ssh "$test_tmp/ssh"
	lab push n2 "$test_tmp/ssh" /root/.ssh
}

cluster_made() {
	with_ssh
	lab sh n1 mosixctl init
	lab sh n2 mosixctl join n1
	wait_for 30 lab sh n1 mosix-run -n n2 true
	wait_for 30 lab sh n1 test -d /mfs/n2/etc
}

# Debian's own settings keep updatedb out of /mfs.
not_searched() {
	lab sh n2 touch /srv/only-here
	lab sh n1 sh -ec 'apt-get install -qy plocate; touch /srv/only-at-home; ls /mfs/n2/srv/only-here; updatedb
		[ "$(locate /srv/only-)" = /srv/only-at-home ]'
}

lintian_is_clean() {
	lab sh n1 apt-get install -qy --no-install-recommends lintian
	assert_eq "$(lab sh n1 lintian --allow-root --profile debian --fail-on error,warning,info --display-info mosix_*.changes)" ""
}

# needed NAME FUNCTION: like try, but ends the file if a step has failed
needed() {
	try "$@"
	[ "$steps_failed" = 0 ] || exit 1
}

needed "machines with a fresh Debian 13 boot" fresh_nodes
needed "the package builds as README.md describes" package_made
needed "the package installs with criu and all libraries, and prints the next steps" package_installed
try "mosixctl init and join make a cluster" cluster_made
try "updatedb does not search /mfs" not_searched
try "lintian reports nothing" lintian_is_clean
