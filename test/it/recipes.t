#!/bin/bash
# Follows doc/manual/recipes.md word by word, with Debian's programs installed only on n1.
# campaign: make, ninja, cargo, pools of Python and R, Snakemake, Jupyter and a night's queue work, and use other nodes
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
page=recipes.md
# shellcheck source=test/it/reader.sh
. "${0%/*}/reader.sh"
pools=$("$test_dir/../lab/mkparallel" pools) && recipes=$("$test_dir/../lab/mkrecipes") || exit 1
on_exit 'lab down'
lab_need 3 --writable-usr --cpu 100 --mem 2G

as_alice() { lab sh -u alice n1 bash -e "$@"; }

prepare() {
	tar -C "$recipes" -c usr etc/alternatives etc/ssl | lab sh -x n1 tar -C / -xP
	tar -C "$pools" -c usr etc/alternatives etc/R | lab sh -x n1 sh -c 'tar -C / -xP && ldconfig'
	lab sh -u alice n1 python3 - project 12 20 <"$test_dir/../payload/mkproject"
	as_alice -c 'mkdir -p study/samples crates'
}
try_or_end "the programs and a C project are on n1" prepare

with_make() {
	as_alice -c 'cp -a project plain; make -s -C plain'
	follow_away make
	as_alice -c 'diff -r plain project'
}
try "mosix-make builds what make builds" with_make

with_ninja() {
	as_alice <<-'SH'
		cd project
		printf '%s\n' "project('p', 'c')" "executable('program', '$(echo *.c)'.split(), link_args: '-lm')" >meson.build
		CC='ccache gcc' meson setup --buildtype release build
	SH
	follow_away ninja
	as_alice -c 'plain/prog >wanted; project/build/program | cmp - wanted'
}
try "ninja, with ccache" with_ninja

# shellcheck disable=SC2016
with_cargo() {
	as_alice <<-'SH'
		cd crates
		printf '[workspace]\nresolver = "2"\n' >Cargo.toml
		for i in {1..8}; do cargo new -q --vcs none "crate$i"; done
	SH
	follow_away cargo
	assert_eq "$(as_alice <<<'for p in crates/target/release/crate?; do $p; done' | grep -c Hello)" 8
}
try "cargo" with_cargo

try "a pool of Python" follow_away "Python pools"
try "a pool of R" follow_away "R pools"

# shellcheck disable=SC2016
with_snakemake() {
	as_alice <<<'for i in {1..6}; do seq "$i" 250000 >"study/samples/$i"; done'
	follow_away Snakemake
	as_alice -c 'xzcat study/packed/* | cmp - <(cat study/samples/*)'
}
try "Snakemake" with_snakemake

use_kernel() { lab sh -u alice n1 python3 - "$1" <"$test_dir/../payload/notebook.py"; }

with_jupyter() {
	follow Jupyter
	use_kernel mosix
}
try "a Jupyter kernel moves with its variables, and can be interrupted and restarted" with_jupyter
try "a pool in a Jupyter kernel" follow_away "Pools in Jupyter"
try "that kernel can be interrupted and restarted too" use_kernel wide

# shellcheck disable=SC2016
at_night() {
	as_alice -c 'cat >study/simulate; chmod +x study/simulate' <<-'SH'
		#!/bin/sh
		[ "$1" != 3 ] || ! mkdir failed-once || exit 1
		seq 200000 | xz >/dev/null && echo "$1"
	SH
	follow_away "A night's queue"
	assert_eq "$(as_alice -c 'cat study/summary')" "$(seq 6)"
	as_alice -c 'grep failed-once study/logs/3.out'
}
try "a night's queue, in which one line fails once" at_night
try "no section with commands was left out" followed_all
