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
