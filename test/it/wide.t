#!/bin/bash
# Checks the sizes that pools choose under mosix-run --wide. wide_tools.t has the programs that the Debian root lacks.
# everyday: --wide counts the usable CPUs; Python's pools of processes grow, but not its threads or nested pools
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
		printf '%s\n' 'export PYTHONPATH ?= src' 'GOFLAGS ?= -tags=mine' 'all: ; @echo $(GOFLAGS); go; python3 -m mine' >Makefile
		mkdir src; echo 'import os; print(os.environ["PYTHONPATH"], os.cpu_count())' >src/mine.py
		MOSIX_WIDE=7 mosix-run --wide python3 -c 'import os; os.system("make")'
		diff <(mosix-run --spread env) <(mosix-run --wide env) | grep '^[<>]' | grep -v '^> MOSIX_WIDE' || true
	SH
	)" $'-tags=mine\ngo has -p=7\nsrc 7'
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
