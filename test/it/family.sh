# shellcheck shell=bash
# family.sh - shared by the tests of mosix-run --spread

# family: runs the bash script on standard input on n1, as alice or $FAMILY_USER in an empty directory, and prints all
# its output. The script and its jobs have these commands:
#	await FILE    waits until FILE exists
#	where         prints "home" or "away", by the file system that is the caller's "/"
# "program NAME [INTERPRETER]" makes a further one from its standard input.
family() {
	# shellcheck disable=SC2016
	lab sh -u "${FAMILY_USER:-alice}" n1 timeout "${FAMILY_SECONDS:-120}" bash -ec 'cd "$(mktemp -d -p ~)"
		trap "kill \$(jobs -p) 2>/dev/null || true; rm -rf $PWD" EXIT
		mkdir .bin; PATH=$PWD/.bin:$PATH
		program() { { echo "#!${2:-/bin/bash}"; cat; } >".bin/$1"; chmod +x ".bin/$1"; }
		program await <<<"until [ -e \"\$1\" ]; do sleep 0.02; done"
		program where <<<"grep -q \" / fuse\" /proc/mounts && echo away || echo home"
		eval "$0"' "$(cat)" 2>&1 </dev/null || echo "the script has ended with status $?"
}

# shellcheck disable=SC2016
cpus_of_n2() {
	lab sh n2 sh -ec 'mkdir -p /run/systemd/system/mosixd.service.d
		printf "[Service]\nCPUAffinity=%s\n" "$1" >/run/systemd/system/mosixd.service.d/cpus.conf
		systemctl daemon-reload; systemctl restart mosixd' sh "$1"
}
n2_counts() { [ "$(lab sh -u alice n1 mosix-run -n n2 nproc)" = "$1" ]; }
# shellcheck disable=SC2016
all_take_children() { lab sh -u alice n1 sh -c '[ "$(mosix-run --wide printenv MOSIX_WIDE)" = $(($(mosixctl nproc) / 2)) ]'; }

# with_small_n2: gives the jobs on n2 one CPU, until the test file ends
with_small_n2() {
	requires "needs two CPUs" test "$(lab sh n1 nproc)" -gt 1
	on_exit "cpus_of_n2 ''"
	cpus_of_n2 "$(lab sh n2 python3 -c 'import os; print(min(os.sched_getaffinity(0)))')"
	wait_for 30 n2_counts 1
	wait_for 30 all_take_children
}
