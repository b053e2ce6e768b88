#!/bin/bash
# Runs the tools that mosix-run --wide knows, with a width above the CPUs of a node.
# campaign: joblib, dask, pytest, R, cargo, cmake, ctest, meson and go obey --wide; their threads and inner pools do not
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
layer=$("$test_dir/../lab/mkparallel" everyday) || exit 1
lab_need 2 --layer "$layer"
cpus=$(lab sh n1 nproc)
n=$((cpus + 3))

# gives WORDS: runs the script on standard input, which has these commands:
#	wide COMMAND...  runs it with the width $n, and keeps its processes at home
#	meet             waits until $n of its kind run, and appends the size that its pool would have to the file "sizes"
gives() {
	assert_eq "$(family <<-SH | paste -sd ' '
		export n=$n
		wide() { MOSIX_WIDE=$n mosix-run --wide --on home "\$@"; }
		mkdir met
		program meet /usr/bin/python3 <<PY
		import concurrent.futures as f, os, tempfile, time
		os.chdir("\$PWD")
		tempfile.mkdtemp(dir="met")
		while len(os.listdir("met")) < $n: time.sleep(0.05)
		with open("sizes", "a") as file: print(f.ProcessPoolExecutor()._max_workers, file=file)
		PY
		$(cat)
	SH
	)" "$1"
}

with_joblib() {
	gives "{'1'} $((n - 1)) True {$n} 2 $cpus" <<-'SH'
		wide python3 -c 'import os, psutil; from joblib import Parallel, cpu_count, delayed
		task = delayed(lambda: os.system("meet") or os.environ["OMP_NUM_THREADS"])
		print(set(Parallel(n_jobs=-1)([task()] * int(os.environ["n"]))), Parallel(-2)._effective_n_jobs())
		print(Parallel(-1, prefer="threads")._effective_n_jobs() <= len(os.sched_getaffinity(0)))
		print({cpu_count(), psutil.cpu_count(), *Parallel(2)([delayed(cpu_count)(), delayed(psutil.cpu_count)()])})
		os.environ["LOKY_MAX_CPU_COUNT"] = "2"
		print(Parallel(-1)._effective_n_jobs())'
		uniq sizes
	SH
}
try "joblib" with_joblib

with_dask() {
	gives "$n {1} True" <<-'SH'
		cat >sizes.py <<'PY'
		import dask.system, distributed as d
		d.utils.get_ip.__defaults__ = ("127.0.0.1", 9)  # by default it asks for the route to a public address
		if __name__ == "__main__":
		    with d.LocalCluster(host="127.0.0.1", dashboard_address=None) as cluster:
		        workers = cluster.scheduler.workers.values()
		        print(len(workers), {w.nthreads for w in workers})
		        print(all(w.memory_limit >= d.system.MEMORY_LIMIT // dask.system.CPU_COUNT - 1 for w in workers))
		PY
		wide python3 sizes.py
	SH
}
try "dask" with_dask

with_pytest() {
	gives "$cpus" <<-'SH'
		seq -f 'def test_%g(): import os; assert not os.system("meet")' $n >test_all.py
		wide python3 -m pytest -n auto >log || cat log
		uniq sizes
	SH
}
try "pytest -n auto" with_pytest

with_r() {
	gives "$n $n $n 2 $n $n TRUE 2 $n $n TRUE $n 1 2 $n away $n TRUE $cpus" <<-'SH'
		cat >sizes.R <<'R'
		library(parallel)
		say <- function(...) writeLines(paste(...))
		inner <- function(...) {
		    future::plan(future::multicore)
		    paste(getOption("mc.cores", 2), parallel::detectCores(), parallelly::availableCores(),
		        future::nbrOfWorkers() < as.integer(Sys.getenv("n")))
		}
		say(length(unique(mclapply(1:1000, function(i) Sys.getpid()))), detectCores(), parallelly::availableCores())
		say(unique(mclapply(1:2, inner)))
		invisible(mclapply(seq_len(detectCores()), function(i) system("meet")))
		workers <- makeCluster(1)
		say(clusterCall(workers, inner))
		stopCluster(workers)
		R
		wide Rscript --vanilla sizes.R
		wide Rscript -e 'library(future); plan(multisession); writeLines(paste(nbrOfWorkers()))'
		MC_CORES=1 wide Rscript -e 'writeLines(paste(parallelly::availableCores()))'
		wide parallel -q Rscript -e ::: 'library(parallel); writeLines(paste(getOption("mc.cores", 2), detectCores()))'
		echo 'writeLines(paste(parallel::detectCores(), Sys.getenv("R_TESTS") == ""))' >count.R
		program far <<<'where; Rscript count.R'
		MOSIX_WIDE=$n mosix-run --wide --on n2 --send far bash -c 'far; exit'
		uniq sizes
	SH
}
try "R" with_r

with_cargo() {
	gives "$n" <<-'SH'
		cargo init -q --vcs none --lib --name crate1
		echo 'fn main() { println!("{}", std::env::var("NUM_JOBS").unwrap()); }' >build.rs
		wide cargo check -q --offline
		cat target/debug/build/*/output
	SH
}
try "cargo" with_cargo

with_cmake() {
	gives "$cpus" <<-'SH'
		printf '%s\n' 'cmake_minimum_required(VERSION 3.20)' 'project(p NONE)' 'enable_testing()' >CMakeLists.txt
		for i in $(seq $n); do printf '%s\n' "add_custom_target(t$i ALL meet)" "add_test(t$i meet)"; done >>CMakeLists.txt
		cmake -B build >log
		wide cmake --build build >log
		rm -r met/*
		wide ctest --test-dir build >log
		uniq sizes
	SH
}
try "cmake --build and ctest" with_cmake

with_meson() {
	gives "$cpus" <<-'SH'
		{ echo "project('p')" && seq -f "test('t%g', find_program('meet'), timeout: 0)" $n; } >meson.build
		meson setup build >log
		wide meson test -C build >log
		uniq sizes
	SH
}
try "meson test" with_meson

with_go() {
	gives "$n -tags=mine" <<-'SH'
		export GOCACHE=$PWD/.cache GOPROXY=off GOTOOLCHAIN=local
		printf 'module parts\ngo 1.24\n' >go.mod
		for part in $(seq -f part%g $n); do mkdir $part && echo "package $part" >$part/empty.go; done
		program tool <<<'[[ $* != *empty.go* ]] || meet; exec "$@"'
		wide go build -toolexec tool ./...
		wc -l <sizes
		printf '%s\n' 'GOFLAGS ?= -tags=mine' 'all: ; @echo $(GOFLAGS) >flags' >part1/Makefile
		printf '%s\n' 'package part1' '//go:generate make' >part1/make.go
		wide go generate -C part1 && cat part1/flags
	SH
}
try "go build; a makefile below go keeps its GOFLAGS" with_go

r_away() {
	with_small_n2
	gives "away $cpus" <<-'SH'
		echo 'writeLines(paste(parallelly::availableCores()))' >count.R
		program far <<<'where; Rscript count.R'
		mosix-run --spread --on n2 --send far bash -c 'far; exit'
	SH
}
try "without --wide, R counts the CPUs of home on a smaller node" r_away
