#!/bin/bash
# Checks that a child which runs several busy processes comes home and spreads in turn (doc/families.md).
# wide: make and pools below a child; shared input and output; signals; moves and checkpoints of such a family
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3 --cpu 50
unbalanced

# gives WANTED: runs the script on standard input with "family". There "spread SCRIPT" runs a family whose children go to
# n2 and n3, and in which a program whose name begins with "far" always leaves. "part" computes until its process has left
# the job whose first process is $TOP, and "come-home" pulls its job.
gives() {
	assert_eq "$(cat <(cat <<-'SH'
		spread() { mosix-run --spread --on n2,n3 --send 'far*' "${@:2}" bash -c "$1; exit"; }
		part() { local i; while [[ $(<"/proc/.job/$TOP/comm") == far ]] 2>/dev/null; do for ((i = 0; i < 20000; i++)); do :; done; done; }
		export -f part
		program come-home <<<'mosixctl ps >/dev/null'
		program far2 <<<'eval "$1"'
	SH
	) - | family)" "$1"
}

with_make() {
	gives $'away\naway\naway\naway\n3' <<-'SH'
		printf 'all: a b c\na b c:\n\t@bash -c "part; :"; far2 where\n' >Makefile
		program far <<<'where; TOP=$$ make -j3 SHELL=bash; exit 3'
		spread 'far; echo $?'
	SH
}
try "the programs of make leave a script that has left" with_make

with_pool() { # METHOD [SCRIPT]
	gives $'away\n[0, 1, 4, 9] True\nend' <<-SH
		program far-script <<<'far; exit'
		program far /usr/bin/python3 <<'END'
		import multiprocessing, os
		def square(n):
		    while "far" in open(f"/proc/{os.getppid()}/comm").read(): sum(range(3000000))
		    return n * n
		if __name__ == "__main__":
		    os.system("where")
		    with multiprocessing.get_context("$1").Pool(2) as pool:
		        print(pool.map(square, range(4), 1), pool.map(abs, range(50), 1) == list(range(50)))
		END
		spread '{ ${2:-far}; echo end; } >log'; cat log
	SH
}
try "forked workers leave a child, which writes a shared file" with_pool fork
try "so do spawned ones" with_pool spawn
try "so do the forks of a Python that the child has started" with_pool fork far-script

shared_streams() {
	gives $'1\n2 away\n3\n4\n5' <<-'SH'
		program far <<<'TOP=$$; come-home; far2 "read x; echo \$x \$(where)"; (part; read x; echo $x); read x; echo $x'
		spread 'seq 5 | { read x; echo $x; far; cat; } >log'; cat log
	SH
}
try "three generations share an input and an output" shared_streams

signals() {
	gives $'away\nfrom below\n143\n0' <<-'SH'
		program far <<<'come-home; far2 "where; kill -USR1 $1; echo \$\$ >pid; : >ready; exec sleep 99" 2>&1 & wait $!; echo $?'
		spread 'trap ": >got" USR1; far $$ & await ready; await got; echo from below; kill $(<pid); wait $!; echo $?'
	SH
}
try "signals pass between the first and the third" signals

dead_means_dead() {
	gives $'137\nfree' <<-'SH'
		program far <<<'come-home; far2 "exec 9>lock; flock 9; : >ready; while :; do :; done" & await ready
			exec 8<lock; { kill -KILL $!; wait $!; } 2>/dev/null; echo $?; flock -n 8 && echo free'
		spread far
	SH
}
try "a child that its host has killed and waited for holds no lock" dead_means_dead

tree() {
	gives 143 <<-'SH'
		program far <<<'TOP=$$; come-home; (sleep 99 & echo $! >pid; part; : >ready; wait $!; echo $?) & await ready; kill $(<pid); wait'
		spread far
	SH
}
try "a process leaves a host with its descendant, which signals still reach" tree

stays_then_moves() {
	gives $'deputies must stay at home\naway' <<-'SH'
		program far <<<'come-home; echo $$ >pid; far2 ": >ready; await go"; : >alone; until [ -e moved ]; do sleep 0.1; done; where'
		spread 'far & await ready; mosixctl migrate $(<pid) n2 2>&1 | grep -o "deputies.*home"; : >go; await alone
			mosixctl migrate $(<pid) n2 >/dev/null; : >moved; wait'
	SH
}
try "it moves again only when its children have ended" stays_then_moves

# Three processes leave another family meanwhile.
locked() {
	gives $'stays\nleaves' <<-'SH'
		program far <<<'TOP=$$; come-home; : >$1.ready; await go; for i in $2; do (part; : >$1.left); done'
		job=$(spread 'far locked 1' -d 2>/dev/null); await locked.ready; mosixctl lock "$job" >/dev/null
		: >go; spread 'far other "1 2 3"'; [ -e locked.left ] || echo stays
		mosixctl unlock "$job" >/dev/null; mosixctl wait "$job" >/dev/null; [ ! -e locked.left ] || echo leaves
	SH
}
try "no process leaves it while the parent job is locked" locked

saved() {
	gives $'3\naway 5 6\naway 5 6' <<-'SH'
		program far3 <<<': >ready; until [ -e go ]; do sleep 0.2; done; where; exit 5'
		program far <<<'come-home; far2 "come-home; far3; echo \$?; exit 6"; echo $?'
		job=$(spread 'said=$(far); echo $said >result' -d 2>/dev/null)
		await ready; mosixctl checkpoint "$job" saved >/dev/null; ls saved.child-* | wc -l
		: >go; mosixctl wait "$job" >/dev/null; cat result; rm result
		mosix-run --restore saved 2>errors || cat errors; cat result
	SH
}
try "four generations are saved and restored" saved
