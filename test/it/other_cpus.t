#!/bin/bash
# Checks where jobs start if the nodes' CPUs have different instructions. The nodes only pretend: n2 lacks one of home's
# instructions, n3 has a further one, and n4 is like home.
# everyday: no kind of start picks a lesser CPU, and no compiler a greater one, unless asked to; a SIGILL is explained
. "${0%/*}/lib.sh"
. "${0%/*}/family.sh"
lab_need 4
needs_fail_points

restart() {
	lab sh "$1" systemctl restart mosixd
	wait_for 20 lab sh n1 mosix-run -n "$1" true
}
# mosixd reads the CPU when it starts.
pretend() { # NODE FAIL-POINT
	on_exit "lab sh $1 rm -rf /run/mosix-fail; restart $1 >/dev/null"
	test_number "$2" 1 "$1"
	restart "$1"
}
unequal() {
	pretend n2 node/fewer-instructions
	pretend n3 node/more-instructions
}
try_or_end "the nodes differ" unequal
on_exit 'end_jobs_of alice; each_node_up mosixctl unblock >/dev/null; lab sh n1 mosixctl undrain >/dev/null'

alice() { lab sh -u alice n1 "$@"; }
is_blocked() { lab sh n1 mosixctl nodes | grep -E "\b$1\b.*no guests"; }
# only NODE: blocks the other nodes but home
only() {
	local n
	for n in n2 n3 n4; do
		if [ $n = "$1" ]; then
			lab sh $n mosixctl unblock
			wait_for 10 fails is_blocked $n
		else
			lab sh $n mosixctl block
			wait_for 10 is_blocked $n
		fi
	done
}

# Each of these prints how many of six concurrent programs have run away from home.
away() { { echo 'program far <<<"where; sleep 1"'; echo "$1"; } | family | tee "$test_tmp/ran" | awk '
	/^away$/ { away++ } !/^(away|home)$/ { bad = 1; print } END { if (NR == 6 && !bad) print away + 0 }'; }
by_run() { away "for i in 1 2 3 4 5 6; do mosix-run -b $* far & done; wait"; }
by_batch() { away "yes far | head -n 6 | mosix-batch -j 6 $*"; }
by_spread() { away "mosix-run --spread --send far $* sh -c 'seq 6 | xargs -P 6 -n 1 far'"; }
leaves() { assert_between "$("$@")" 1 6 "programs away by $*"; }
stays() { assert_eq "$("$@")" 0 "programs away by $*"; }

lesser_cpu() {
	local way
	only n2
	for way in by_run by_batch by_spread; do stays $way; done
}
try "jobs, batches and families keep off a lesser CPU" lesser_cpu

named() {
	wait_for 10 leaves by_batch --nodes all
	wait_for 10 leaves by_spread --on all
}
try "… unless their user names nodes" named

queue_waits() {
	local holder job
	holder=$(alice mosix-run -q -d -o /dev/null -n n1 --cpus "$(lab sh n1 nproc)" sleep 1000)
	wait_for 10 alice sh -c "mosixctl ps | grep -E '$holder .*running'"
	job=$(alice mosix-run -q -d -o /dev/null true)
	assert_match "$(alice timeout 100 mosix-run -q -v --on all true 2>&1)" n2 "a later job that takes any CPU"
	assert_match "$(alice mosixctl explain "$job")" 'avoids n2, because its CPU has other instructions'
	alice mosixctl kill "$holder"
	alice timeout 100 mosixctl wait "$job"
}
try "a job of the queue waits for home's instructions, and explain says so" queue_waits

# The job's --after stands for any long wait, such as one across an upgrade.
drained_later() {
	local first job
	first=$(alice mosix-run -q -d -o /dev/null -n n2 sh -c 'until rm ~/closed; do sleep 0.2; done')
	job=$(alice mosix-run -q -d -o /dev/null --after "$first" true)
	lab sh n1 mosixctl drain
	alice sh -c ': >~/closed'
	assert_match "$(alice timeout 100 mosixctl wait --json "$job")" '"node": 2'
	lab sh n1 mosixctl undrain
}
try "… but not if the nodes that have them are closed meanwhile" drained_later

drained() {
	lab sh n1 mosixctl drain
	assert_match "$(alice mosix-run -v true 2>&1; echo "status $?")" 'n2.*status 0'
	lab sh n1 mosixctl undrain
	lab sh n1 sh -c 'printf "[balance]\nany_cpu = yes\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	wait_for 10 leaves by_run
	lab sh n1 sh -c ': >/etc/mosix/mosixd.conf; systemctl reload mosixd'
}
try "a drained home takes the lesser CPU if there is no other, and any_cpu lifts the rule" drained

sigill() {
	local dies='ulimit -c 0; kill -ILL $$' explained='illegal instruction.* n2 lacks .* popcnt'
	assert_match "$(alice mosix-run -n n2 sh -c "$dies" 2>&1)" "$explained"
	assert_match "$(alice mosix-run -n n2 sh -c 'sh -c "$0"; exit' "$dies" 2>&1)" "$explained" "below a script"
	assert_eq "$(alice mosix-run -h sh -c "$dies" 2>&1)" "" "at home"
}
try "a SIGILL on the lesser CPU is explained" sigill

greater_cpu() {
	only n3
	wait_for 10 leaves by_run
	stays by_spread
	only n4
	wait_for 10 leaves by_spread
}
try "a greater CPU gets jobs, but no compilers" greater_cpu
