#!/bin/bash
# Checks that process attributes (priorities, limits, scores, capabilities, …) are the same after a move or a remote
# start, even if the other node's mosixd runs with different attributes.
# wide: priorities, limits, scores and capabilities of processes survive a move
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced

service=/run/systemd/system/mosixd.service.d/attributes.conf
as_usual() { lab sh n2 sh -c "rm -f $service; systemctl daemon-reload; systemctl restart mosixd"; }
on_exit 'as_usual >/dev/null 2>&1'
prepare() {
	payload_install
	lab sh n2 mkdir -p "${service%/*}"
	lab push n2 - $service <<-'END'
		[Service]
		OOMScoreAdjust=100
		Nice=5
		CPUSchedulingPolicy=batch
		IOSchedulingClass=best-effort
		IOSchedulingPriority=7
		TimerSlackNSec=1ms
		CoredumpFilter=0x1
		UMask=0077
		IgnoreSIGPIPE=yes
	END
	lab sh n2 sh -c 'systemctl daemon-reload; systemctl restart mosixd'
	wait_for 20 lab sh n1 mosixctl nodes
}
try_or_end "mosixd of n2 runs with unusual process attributes" prepare

# first FILE, second FILE: print the program's output from before and from after "go"
first() { awk '/^all$/ { exit } { print }' "$1"; }
second() { sed '1,/^all$/d' "$1"; }
shown() { lab sh n1 grep -q '^all$' "$job_base/work/$1/out"; }

keeps_attributes() { # [own]
	set -- "${1:-}"
	job_dir "same$1"
	job_start "same$1" -n n1 -- "$job_base/payload/attributes.py $1"
	wait_for 20 shown "same$1"
	job_move "same$1" n2
	lab sh -u "$job_user" n1 touch "work/same$1/go"
	job_wait "same$1" 20
	lab pull n1 "$job_base/work/same$1/out" "$test_tmp/out$1"
	diff <(first "$test_tmp/out$1"; echo all) <(second "$test_tmp/out$1")
}
try "a job that moves to n2 keeps its attributes" keeps_attributes
try "a job keeps the attributes that it has changed itself" keeps_attributes own

starts_with_home_attributes() {
	job_dir there
	lab sh -u "$job_user" n1 touch work/there/go
	job_start there -n n2 -- "$job_base/payload/attributes.py"
	job_wait there 20
	lab pull n1 "$job_base/work/there/out" "$test_tmp/there"
	diff <(first "$test_tmp/out") <(first "$test_tmp/there")
}
try "a job that starts on n2 has the same attributes as at home" starts_with_home_attributes

personality() {
	job_dir old
	job_start old -- "setarch linux32 sleep 1000"
	wait_for 10 fails lab sh n1 mosixctl migrate "$(job_id old)" n2
	assert_match "$(lab sh n1 mosixctl explain "$(job_id old)" 2>&1)" 'runs under linux32 or setarch'
	lab sh n1 mosixctl kill "$(job_id old)"
	wait_for 10 job_ended old
}
try "a job under setarch cannot move, and explain says why" personality
