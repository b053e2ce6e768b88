# shellcheck shell=bash
# common.sh - helpers for all benchmarks. Benchmarks print figures and never pass or fail, because a shared machine is
# too noisy. Compare the ratios within one run.
set -euo pipefail
bench_dir=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
lab_command=$(realpath "$bench_dir/../lab/lab")
export LAB_NAME=${LAB_NAME:-bench}
export PATH=/usr/sbin:/usr/bin:/sbin:/bin # a version manager's python3 may take 0.3 s to start
lab() { "$lab_command" "$@"; }
say() { echo "$*" >&2; }

# await SECONDS COMMAND...: retries until COMMAND succeeds; on timeout, ends the benchmark with a message
await() {
	local end=$((SECONDS + $1))
	shift
	until "$@"; do
		[ "$SECONDS" -lt "$end" ] || { say "${0##*/}: timed out waiting for: $*" && exit 1; }
		sleep 0.05
	done
}

# bench_lab N [OPTION...]: starts or reuses a lab; ends it on exit unless it was already up or KEEP is set
bench_lab() {
	lab ls >/dev/null 2>&1 || [ -n "${KEEP:-}" ] || trap 'lab down >/dev/null' EXIT
	lab up "$@" --reuse >&2
}

# requests: prints how many requests n1's file server has answered
requests() {
	sleep 2 # the counters lag
	lab sh n1 mosixctl metrics | awk '/^mosix_mfs_requests_total/ && !/"ping"/ { sum += $2 } END { print sum + 0 }'
}

# bench_tool NODE NAME [LIBRARY...]: compiles NAME.c of this folder into /root/NAME on NODE
bench_tool() {
	local n=$1 tool=$2
	lab push "$n" "$bench_dir/$tool.c" "/root/$tool.c"
	lab sh "$n" gcc -O2 -D_GNU_SOURCE -pthread -o "/root/$tool" "/root/$tool.c" "${@:3}"
}

# bench_install LAYER NODE...: installs the programs of test/lab/mktools; the lab needs --writable-usr
bench_install() {
	local node
	for node in "${@:2}"; do
		lab sh "$node" test -x /usr/bin/git || tar -C "$1" -c usr etc/ld.so.cache | lab sh "$node" tar -C / -xP
	done
}

# bench_ssh FROM TO: lets root on FROM ssh to TO without a prompt
bench_ssh() {
	lab sh "$2" sh -c 'mkdir -p /run/sshd && rm -f /run/nologin && ssh-keygen -A >/dev/null && (pgrep -x sshd >/dev/null || /usr/sbin/sshd)'
	lab sh "$1" sh -c '[ -e /root/.ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519'
	lab sh "$1" cat /root/.ssh/id_ed25519.pub |
		lab sh "$2" sh -c 'mkdir -p -m 700 /root/.ssh && cat >/root/.ssh/authorized_keys && chmod 600 /root/.ssh/authorized_keys'
	lab sh "$1" ssh -o StrictHostKeyChecking=accept-new -o LogLevel=ERROR "$2" true
}
