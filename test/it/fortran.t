#!/bin/bash
# Checks jobs that use gfortran's INQUIRE, which does not recognise an open file under other device or inode numbers.
# everyday: such a job moves freely; without a tether balancing leaves it, and moves and restores warn
# campaign: a static runtime; a drain; a checkpoint of release 0.4.0
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced
needs_fail_points
. "${0%/*}/stages.sh"
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/fortran.t*"'

# These stand for libgfortran, a library that uses it, and one that has it linked in.
libraries=$job_base/work/stages
lab sh -u alice n1 env -C "$libraries" sh -ec '
	echo "void _gfortran_st_inquire(void) {}" >runtime.c
	echo "void _gfortran_st_inquire(void); void ask(void) { _gfortran_st_inquire(); }" >user.c
	echo "GFORTRAN_8 { global: *; };" >versions
	gcc -shared -fPIC -Wl,--version-script=versions -o runtime.so runtime.c
	gcc -shared -fPIC -s -o user.so user.c "$PWD/runtime.so"
	gcc -shared -fPIC -fvisibility=hidden -o static.so user.c runtime.c'
load() { echo "import ctypes; ctypes.CDLL('$libraries/$1.so')"; }
write='unit = open("records", "w")'
reason='Process [0-9]+ writes /.*/records: .*INQUIRE.*balancing leaves the job.*--renumber-files'
warning='the job writes /.*/records, .*INQUIRE'

has_reason() { assert_match "$(here mosixctl explain --json "$job")" '"reason": "inquires"'; }
is_free() { fails grep INQUIRE <<<"$(here mosixctl explain "$job" || true)"; }
move() { wait_for 60 here sh -c "mosixctl migrate $job $1 2>told" >&2 && here cat told; }

stays() { # LIBRARY
	start '--no-tether -n n1' "$(load runtime); $write" \
		"unit.close(); $(load "$1"); read = open('records'); scratch = open('gone', 'w'); os.remove('gone')" \
		"scratch.close(); $write" pass
	is_free
	go_on 1
	is_free
	go_on 2
	explains "$reason"
	wait_for 30 has_reason
	assert_match "$(move n2)" "$warning"
	ends_with 3 ''
}
try "balancing leaves a job that uses INQUIRE while it writes a named file, and migrate warns" stays user

restored() { # NOTES
	trap 'lab sh n1 rm -rf /run/mosix-fail' EXIT
	test_number node/finds-databases "$1" n1
	start '--no-tether -n n1' "$(load user); $write" pass
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 1 ''
	here mosix-run -n n1 --restore saved 2>"$test_tmp/said"
	fails grep INQUIRE "$test_tmp/said"
	assert_match "$(here mosix-run -n n2 --restore saved 2>&1)" "$warning"
}
try "a restore warns only under other numbers" restored 1

allowed() {
	start '--no-tether -n n2 --renumber-files' "$(load user); $write" pass
	is_free
	assert_match "$(move n1)" "$warning"
	ends_with 1 ''
}
try "with --renumber-files only the warning remains" allowed

spread() {
	assert_eq "$(family <<-SH
		cat >p.py <<-'PY'
		import os
		if os.fork(): exit(os.waitstatus_to_exitcode(os.wait()[1]))
		$(load user); $write
		while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		PY
		mosix-run --spread --on n2 python3 p.py
	SH
	)" ''
}
try "with a tether, such a process is split off without a warning" spread

moves_freely() {
	start '-n n1' "$(load user); $write" pass
	is_free
	fails grep INQUIRE <<<"$(move n2)"
	ends_with 1 ''
}
try "... and such a job moves without one" moves_freely

campaign || exit 0

try "a runtime that is linked in counts" stays static
try "a restore looks for such files itself if the checkpoint has no notes" restored 0

drained() {
	start '--no-tether -n n1' "$(load user); $write" pass
	wait_for 30 has_reason
	trap 'lab sh n1 mosixctl undrain' EXIT
	lab sh n1 mosixctl drain -W
	wait_for 30 grep -E "the job has moved to n.\. $warning" "$test_tmp/err"
	ends_with 1 ''
}
try "a drain moves the job, and mosix-run warns" drained
