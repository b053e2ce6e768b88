#!/bin/bash
# Checks the sizes that pools choose under mosix-run --wide. wide_tools.t has the programs that the Debian root lacks.
# everyday: Python's outer pools of processes grow under --wide; a family counts the same CPUs, also on unequal nodes
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 4
cpus=$(lab sh n1 nproc)

here() { lab sh -u alice n1 "$@"; }
has_width() { assert_eq "$(here mosix-run --wide "${@:2}" printenv MOSIX_WIDE)" "$1" "width with ${*:2}"; }

counts() {
	local each=$(($(here mosixctl nproc) / 8))
	wait_for 10 has_width $((4 * each))
	has_width $((2 * each)) -r 2-3
	has_width $each mosix-run --wide -r n2
	has_width $((4 * each)) -q
	assert_match "$(here mosix-run -v --wide -m 100T true 2>&1)" 'get the size 1\b'
	has_width 1 -q --cpus 1
	lab sh n4 mosixctl block
	wait_for 10 has_width $((3 * each))
	lab sh n4 mosixctl unblock
}
try "the width follows --on, --memory, the queue and the nodes that take guests" counts

refusals() {
	assert_status 125 here mosix-run --wide --home true
	assert_status 125 here mosix-run --wide -r nowhere true
	assert_status 125 here env MOSIX_WIDE=0 mosix-run --wide true
	assert_match "$(here mosix-run --wide --restore file 2>&1)" 'takes no --wide'
	assert_status 126 here env MOSIX_CONTROL=/none mosix-run --wide true
}
try "wrong uses are refused" refusals

python_pools() {
	local n=$((cpus + 1))
	assert_eq "$(family <<-SH
		program cargo <<<'echo \${CARGO_BUILD_JOBS-None}'
		cat >sizes.py <<'PY'
		import concurrent.futures as f, multiprocessing as m, multiprocessing.pool, os
		def size(pool):
		    with pool: return len(pool._pool)
		def sizes():
		    return size(m.Pool()), f.ProcessPoolExecutor()._max_workers, os.popen("cargo").read().strip()
		if __name__ == "__main__":
		    print(*sizes(), m.cpu_count(), size(m.Pool(processes=1)), size(m.pool.ThreadPool()))
		    assert f.ThreadPoolExecutor()._max_workers == min($cpus + 4, 32)
		    for method in "fork", "forkserver", "spawn":
		        with f.ProcessPoolExecutor(1, m.get_context(method)) as pool: print(*pool.submit(sizes).result())
		PY
		MOSIX_WIDE=$n mosix-run --wide python3 sizes.py | uniq
	SH
	)" "$n $n $n $n 1 $cpus"$'\n'"$cpus $cpus None"
}
try "Python's pools of processes grow; threads and the pools of workers do not" python_pools

one_count() {
	local n=$((cpus + 1))
	assert_eq "$(family <<-SH | sort | uniq -c | xargs
		cat >count.py <<'PY'
		import multiprocessing as m, os, sys
		def counts():
		    return {m.cpu_count(), os.cpu_count(), os.process_cpu_count(), os.sysconf("SC_NPROCESSORS_ONLN")}
		if __name__ == "__main__":
		    print(*counts(), flush=True)
		    for method in sys.argv[1:]:
		        with m.get_context(method).Pool(1) as pool:
		            print(*pool.apply(counts) | {pool.apply(os.cpu_count)}, flush=True)
		            pool.apply(os.system, ["python3 count.py"])
		PY
		program far <<<'where; PYTHONPATH=/nowhere python3 count.py'
		MOSIX_WIDE=$n mosix-run --wide --on n2 --send far bash -c '
			python3 count.py fork forkserver spawn; PARALLEL_SEQ=1 python3 count.py; far; exit'
	SH
	)" "9 $n 1 away"
}
try "each Python of the job counts the same CPUs, however it asks and whoever has started it" one_count

defaults() {
	assert_eq "$(family <<-'SH'
		program go <<<'echo "go has $GOFLAGS"'
		printf '%s\n' 'export PYTHONPATH ?= src' 'GOFLAGS ?= -tags=mine' 'all: ; @echo $(GOFLAGS); go; go generate; python3 -m mine' >Makefile
		mkdir src; echo 'import os; print(os.environ["PYTHONPATH"], os.cpu_count())' >src/mine.py
		MOSIX_WIDE=7 mosix-run --wide python3 -c 'import os; os.system("make")'
		diff <(mosix-run --spread env) <(mosix-run --wide env) | grep '^[<>]' | grep -v '^> MOSIX_WIDE' || true
	SH
	)" $'-tags=mine\ngo has -p=7\ngo has \nsrc 7'
}
try "the job has no variables of other programs, so the defaults of a makefile hold" defaults

own_python() {
	assert_eq "$(family <<-'SH' | xargs
		export MOSIX_WIDE=7
		size='import concurrent.futures as f; print(f.ProcessPoolExecutor()._max_workers)'
		PYTHON_CPU_COUNT=3 mosix-run --wide python3 -c "$size"
		[ "$(nproc)" = 1 ] && echo 1 || mosix-run --wide taskset 1 python3 -c "$size"
		echo 'print("mine")' >sitecustomize.py
		PYTHONPATH=$PWD mosix-run --wide python3 -c "$size"
		PARALLEL_SEQ=1 mosix-run --wide python3 -c "$size"
		mosix-run --wide env PARALLEL_SEQ=1 python3 -c "$size"
	SH
	)" "3 1 mine 7 7 $cpus"
}
try "the user's count of CPUs wins, and the user's sitecustomize runs" own_python

own_settings() {
	assert_eq "$(family <<-'SH'
		export MOSIX_WIDE=7 HOME=$PWD/home
		program cargo <<<'printf %s, "$CARGO_BUILD_JOBS"'
		program cmake <<<'printf %s, "$CMAKE_BUILD_PARALLEL_LEVEL"'
		program go <<<'echo "$GOFLAGS"'
		show() { mosix-run --wide sh -c 'cargo; cmake; go'; }
		mkdir -p .cargo home/.config/go project && cd project
		printf '[build]\n# jobs = 2\n' >../.cargo/config.toml
		mkfifo ../.cargo/config
		show
		CARGO_BUILD_JOBS=2 MAKEFLAGS=-j2 GOFLAGS=-v show
		echo 'jobs = 2' >>../.cargo/config.toml
		echo '{"buildPresets": [{"jobs": 2}]}' >CMakePresets.json
		echo GOFLAGS=-v >~/.config/go/env
		show
	SH
	)" $'7,7,-p=7\n2,,-v\n,,'
}
try "the user's variables and files of settings win" own_settings

without_hooks() {
	assert_eq "$(family <<-'SH' | xargs
		MOSIX_WIDE=7 mosix-run --wide bash -c 'for option in -I -E -S; do python3 $option -c "import os; print(os.cpu_count())"; done'
	SH
	)" "7 7 7"
}
try "a Python that loads none of our files counts the same CPUs" without_hooks

# BOLT lays out an optimized Python in this way.
two_segments() {
	assert_eq "$(family <<-'SH'
		cat >python.c <<'C'
		#include <stdio.h>
		#include <unistd.h>
		int Py_IsInitialized(void) { return 1; }
		__attribute__((section(".hot"))) int main(void) { printf("%ld\n", sysconf(_SC_NPROCESSORS_ONLN)); }
		C
		cc -rdynamic -no-pie -Wl,--section-start=.hot=0x2000000 -o python python.c
		MOSIX_WIDE=999 mosix-run --wide bash -c './python; exit'
	SH
	)" 999
}
try "so does one whose code lies in two segments" two_segments

cpus_of_n2() {
	lab sh n2 sh -ec 'mkdir -p /run/systemd/system/mosixd.service.d
		printf "[Service]\nCPUAffinity=%s\n" "$1" >/run/systemd/system/mosixd.service.d/cpus.conf
		systemctl daemon-reload; systemctl restart mosixd' sh "$1"
}
n2_counts() { [ "$(here mosix-run -n n2 nproc)" = "$1" ]; }
# Any single number is a list of one CPU.
one_cpu_online() { lab sh n2 bash -c 'nsenter -m -t "$(pgrep -ox far)" mount -n --bind /sys/devices/system/cpu/{kernel_max,online}'; }

unequal_nodes() {
	local online
	online=$(lab sh n1 getconf _NPROCESSORS_ONLN)
	requires "needs two CPUs" test "$cpus" -gt 1
	on_exit "cpus_of_n2 ''"
	cpus_of_n2 "$(lab sh n2 python3 -c 'import os; print(min(os.sched_getaffinity(0)))')"
	wait_for 30 n2_counts 1
	wait_for 30 has_width $(($(here mosixctl nproc) / 2))
	wait_for 60 one_cpu_online &
	assert_eq "$(family <<-'SH' | xargs
		cat >count.py <<'PY'
		import os
		cpus = os.sched_getaffinity(0)
		os.sched_setaffinity(0, {max(cpus)})
		print(len(cpus), os.cpu_count())
		PY
		program far <<'FAR'
		until grep -q cpu/online /proc/mounts; do sleep 0.02; done
		where; env -i /usr/bin/nproc; (ulimit -n 100; getconf _NPROCESSORS_ONLN); python3 count.py
		FAR
		mosix-run --spread --on n2 --send far bash -c 'far; exit'
		cat >forks.py <<'PY'
		import multiprocessing as m, os
		def count(_):
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(1000000))
		    return len(os.sched_getaffinity(0))
		with m.get_context("fork").Pool(1) as pool: print(*pool.map(count, [0]))
		PY
		mosix-run --spread --on n2 python3 forks.py
	SH
	)" "away $cpus $online $cpus $online $cpus"
}
try "a child on a node with other CPUs counts those of home" unequal_nodes
