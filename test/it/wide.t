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

# Prints the lines that make a go which shows its arguments and its GOFLAGS.
mock_go() {
	cat <<-'SH'
		mkdir -p pkg/tool
		cc -xc -o .bin/go - <<'C'
		#include <stdio.h>
		#include <stdlib.h>
		int main(int count, char **words) { while (*++words) printf("%s ", *words); puts(getenv("GOFLAGS") ?: "none"); }
		C
	SH
}

defaults() {
	assert_eq "$({ mock_go; cat; } <<-'SH' | family
		printf '%s\n' 'export PYTHONPATH ?= src' 'GOFLAGS ?= -tags=mine' 'all: ; @echo $(GOFLAGS); go test -p 2; go -C test run x; go build -C=x; go env; python3 -m mine' >Makefile
		mkdir src; echo 'import os; print(os.environ["PYTHONPATH"], os.cpu_count())' >src/mine.py
		MOSIX_WIDE=7 mosix-run --wide python3 -c 'import os; os.system("make")'
		diff <(mosix-run --spread env) <(mosix-run --wide env) | grep '^[<>]' | grep -v '^> MOSIX_WIDE' || true
		rmdir pkg/tool; mosix-run --wide sh -c 'go test; exit'
	SH
	)" $'-tags=mine\ntest -p=7 -p 2 none\n-C test run -p=7 x none\nbuild -C=x -p=7 none\nenv none\nsrc 7\ntest none'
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
	assert_eq "$({ mock_go; cat; } <<-'SH' | family
		export MOSIX_WIDE=7 HOME=$PWD/home
		program cargo <<<'printf %s, "$CARGO_BUILD_JOBS"'
		program cmake <<<'printf %s, "$CMAKE_BUILD_PARALLEL_LEVEL"'
		show() { mosix-run --wide sh -c 'cargo; cmake; go build; exit'; }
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
	)" $'7,7,build -p=7 none\n2,,build -v\n,,build none'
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

# counter: prints a program for the shell that makes "count". That is static, and no name tells what it does.
counter() {
	cat <<-'SH'
		cat >count.c <<'C'
		#define _GNU_SOURCE
		#include <pthread.h>
		#include <stdio.h>
		#include <unistd.h>
		static void *count(void *first) {
			cpu_set_t own, other;
			if (sched_getaffinity(0, sizeof(own), &own) || pthread_getaffinity_np(*(pthread_t *)first, sizeof(other), &other)) _exit(1);
			printf("%d,%d,%ld,%ld\n", CPU_COUNT(&own), CPU_COUNT(&other), sysconf(_SC_NPROCESSORS_ONLN), sysconf(_SC_NPROCESSORS_CONF));
			return NULL;
		}
		int main(void) { pthread_t first = pthread_self(), t; return pthread_create(&t, NULL, count, &first) || pthread_join(t, NULL); }
		C
		cc -static -pthread -o .bin/count count.c
	SH
}

unequal_nodes() {
	local all
	all=$cpus,$cpus,$(lab sh n1 getconf _NPROCESSORS_ONLN),$(lab sh n1 getconf _NPROCESSORS_CONF)
	with_small_n2
	assert_eq "$(family <<-SH | xargs
		$(counter)
		mosix-run --spread --on n2 --send count bash -c 'count; exit'
		program far <<<'count; env -i /usr/bin/nproc; taskset -c 1000 true 2>/dev/null || where'
		mosix-run --spread --on n2 --send far bash -c 'far; exit'
		cat >forks.py <<'PY'
		import multiprocessing as m, os
		def is_away(): return " / fuse" in open("/proc/mounts").read()
		def count(_):
		    while not is_away(): sum(range(1000000))
		    cpus = os.sched_getaffinity(0)
		    os.sched_setaffinity(0, cpus)
		    print(len(cpus), "away" if is_away() else "home", flush=True)
		    os.sched_setaffinity(0, {max(cpus)})
		    print(len(os.sched_getaffinity(0)), "away" if is_away() else "home", flush=True)
		with m.get_context("fork").Pool(1) as pool: pool.map(count, [0])
		PY
		mosix-run --spread --on n2 python3 forks.py
	SH
	)" "$all $all $cpus away $cpus away 1 home"
}
try "any program counts home's CPUs on a smaller node, and comes home for a CPU that it lacks there" unequal_nodes

larger_node() {
	local last
	requires "needs two CPUs" test "$cpus" -gt 1
	last=$(lab sh n1 python3 -c 'import os; print(max(os.sched_getaffinity(0)))')
	assert_eq "$(family <<-SH | xargs
		program far <<<'nproc; taskset -c $last sh -c "taskset -cp \$\$ | sed s/.*://"; grep -c system/cpu /proc/mounts; where'
		taskset -c $last mosix-run --spread --on n3 --send far bash -c 'far; exit'
	SH
	)" "1 $last 0 away"
}
try "on a larger node it has the set of CPUs that its family has at home; equal files stay as they are" larger_node

home_has_cpus() {
	on_exit "lab sh n1 systemctl restart mosixd"
	lab sh n1 bash -ec 'echo "$1" >/run/cpus; chmod 444 /run/cpus; cd /sys/devices/system/cpu
		for list in online possible; do nsenter -m -t "$(systemctl show -P MainPID mosixd)" mount -n --bind /run/cpus "$PWD/$list"; done' sh "$1"
	on_exit "lab sh n1 bash -c 'nsenter -m -t \$(systemctl show -P MainPID mosixd) umount -n /sys/devices/system/cpu/{online,possible}'"
}

files_of_home() {
	home_has_cpus 0-298,300
	assert_eq "$(family <<-'SH' | xargs
		program counts <<'FAR'
		getconf _NPROCESSORS_ONLN; getconf _NPROCESSORS_CONF; grep -c ^processor /proc/cpuinfo; grep -c '^cpu[0-9]' /proc/stat
		lscpu -p | grep -vc '^#'; where
		FAR
		program far <<<'counts; LIBMOUNT_FORCE_MOUNT2=always unshare -rpfn --mount-proc mount -rt sysfs sys /sys && echo sandbox
			find /sys/devices/system/cpu -name version -o -name class 2>/dev/null | cat'
		mosix-run --spread --on n3 --send far bash -c 'far; exit'
		cat >forks.py <<'PY'
		import os
		if os.fork() == 0:
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(1000000))
		    os.system("counts")
		    held = [open(name) for name in ("/proc/cpuinfo", "/sys/devices/system/cpu/online")]
		    os.system("ipcrm -q $(ipcmk -Q | tr -dc 0-9); where; grep -c -e cpuinfo -e 'system/cpu ' /proc/mounts")
		else:
		    os.wait()
		PY
		mosix-run --spread --on n3 python3 forks.py
	SH
	)" "300 300 300 300 300 away sandbox 300 300 300 300 300 away home 0"
}
try "the kernel's files show a child the CPUs of home, from its start or its move until it comes home" files_of_home

# counts_on_tour OPTIONS NODE...: prints what a job counts at its start, and after its move to each node
counts_on_tour() {
	family <<-SH | xargs
		$(counter)
		mosix-run -J tour $1 bash -c 'for i in start ${*:2}; do until rm \$i 2>/dev/null; do sleep 0.02; done; unshare -rpf count; touch seen; done' &
		for node in start ${*:2}; do
			[ \$node = start ] || mosixctl migrate \$! \$node >/dev/null
			touch \$node
			until rm seen 2>/dev/null; do sleep 0.02; done
		done
		wait
	SH
}

ordinary_jobs() {
	local own small
	own=$(lab sh n2 getconf _NPROCESSORS_ONLN),$(lab sh n2 getconf _NPROCESSORS_CONF)
	small=1,1,$own
	with_small_n2
	home_has_cpus 0-7
	assert_eq "$(counts_on_tour '' n2 n3 n1 | tr ' ' '\n' | uniq -c | xargs)" "4 $cpus,$cpus,8,8" "a job of home"
	assert_match "$(counts_on_tour '-n n2' n3 n1 n2)" "^$small $small ${small%,*},[0-9]+ $small\$" "a job that starts on n2"
}
try "an ordinary job counts the CPUs of home, or of the node on which its user has started it, wherever it moves" ordinary_jobs

holds_cpu_file() {
	home_has_cpus 0-7
	assert_match "$(family <<-'SH'
		mosix-run -n n1 bash -c 'await moved; exec 3</sys/devices/system/cpu/cpu5/online; : >opened; await end' &
		until mosixctl migrate $! n3 >/dev/null 2>&1; do kill -0 $!; done; : >moved; await opened
		mosixctl checkpoint $! saved 2>&1 || true; : >end; wait
	SH
	)" 'cpu5/online.*may lack'
}
try "a job is not saved with a file of a CPU that its node only shows" holds_cpu_file

binds_threads() {
	assert_eq "$(family <<-'SH' | xargs
		cc -xc -fopenmp -o .bin/places - <<'C'
		#include <omp.h>
		#include <stdio.h>
		int main(void) { printf("%d\n", omp_get_num_places()); }
		C
		program far <<<'OMP_PLACES=sockets places; where'
		mosix-run --spread --on n3 --send far bash -c 'far; exit'
	SH
	)" "1 away"
}
try "OpenMP finds its places in those files" binds_threads

# Allocators size their arrays by the possible CPUs, and index them by sched_getcpu().
numbers_fit() {
	local all
	requires "needs two CPUs" test "$cpus" -gt 1
	all=$(lab sh n3 sh -c 'getconf _NPROCESSORS_CONF; cat /sys/devices/system/cpu/possible' | xargs)
	home_has_cpus 0
	assert_eq "$(family <<-'SH' | xargs
		program far <<'FAR'
		cd /sys/devices/system/cpu
		getconf _NPROCESSORS_ONLN; lscpu -p | grep -vc '^#'; getconf _NPROCESSORS_CONF; cat possible; ls -d cpu1; where
		FAR
		mosix-run --spread --on n3 --send far bash -c 'far; exit'
	SH
	)" "1 1 $all cpu1 away"
}
try "the possible CPUs include those of a larger node" numbers_fit
