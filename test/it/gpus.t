#!/bin/bash
# Checks mosix-run --gpus with invented cards and dummy devices.
# wide: a job waits for GPUs and gets exactly those, and the commands show them
# campaign: no card is granted twice while daemons are killed and links are cut; SEED=N repeats a run
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 3
. "$test_dir/queue.sh"
. "$test_dir/gpus/gpus.sh"
needs_fail_points

step() { try "$1" afresh_and "$2"; }
on_exit 'afresh; for node in n1 n2 n3; do invent $node nothing; done'

list='cd /dev; echo nvidia* kfd* dri/* | tr " " "\n" | grep -v "[*]" | xargs'
common="nvidia-uvm nvidia-uvm-tools"
devices() { here env LC_ALL=C mosix-run "$@" sh -c "$list"; }
refuses() { assert_match "$(fails here mosix-run "${@:2}" true 2>&1)" "$1"; }
# hold NAME OPTION...: submits a job that writes its cards to the file NAME, and ends when that is removed
hold() { submit "${@:2}" sh -c 'echo /dev/nvidia? >$0.new; mv $0.new $0; while [ -e $0 ]; do sleep 0.1; done' "$1"; }
holds() { assert_eq "$(here cat "$1")" "$2"; }
checked() { lab sh n1 mosixctl check || true; }

discovery() {
	refuses "no node that the job may run on has 1 GPU" -q --gpus 1
	fails grep GPUS <<<"$(here mosixctl nodes --long)"
	invent n2 nvidia 0 "Tesla T4"
	invent n2 nvidia 1 "NVIDIA A100-SXM4-40GB"
	invent n2 nvidia 2 "NVIDIA A100-SXM4-40GB"
	invent n2 devices nvidia0 nvidia1 nvidiactl nvidia-uvm nvidia-uvm-tools nvidia-caps/nvidia-cap1
	wait_for 10 shows n2 "^2 free: NVIDIA Tesla T4, NVIDIA A100-SXM4-40GB$"
	assert_match "$(checked)" "GPU nvidia2 \(NVIDIA A100-SXM4-40GB\) of n2: /dev/nvidia2 is missing"
	assert_match "$(checked)" "n2 has NVIDIA cards, but no libcuda"
	invent n2 devices nvidia2
	wait_for 10 shows n2 "^3 free"
	invent n1 devices kfd dri/renderD128 dri/renderD129
	invent n1 amd 128 90010
	invent n1 amd 129 110000
	lab sh n1 systemctl reload mosixd
	home=n2 wait_for 10 shows n1 "^2 free: AMD gfx1100, AMD gfx90a$"
	assert_match "$(here mosixctl nodes --long)" "3/3 free.*GPUs of n2: 1 x NVIDIA Tesla T4, 2 x NVIDIA A100-SXM4-40GB"
	fails grep -i gpu <<<"$(here mosixctl nodes)"
	shows n3 "^None free: $"
}
try_or_end "cards are found when their devices appear, and check names one that lacks them" discovery

exactly() {
	assert_eq "$(devices -q --gpus t4:1)" "$common nvidia0 nvidiactl"
	assert_eq "$(devices -q --gpus a100:2)" "$common nvidia1 nvidia2 nvidiactl"
	assert_eq "$(devices -q --gpus gfx90a:1)" "kfd dri/renderD128"
	assert_eq "$(here mosix-run -q --gpus t4:1 sh -c 'stat -c "%U %a" /dev/nvidia0; head -c 3 /dev/nvidia0 | wc -c' | xargs)" \
		"alice 600 3"
	for way in '--resident -n n2' '-q --on n2' '-q --on n1'; do
		# shellcheck disable=SC2086
		assert_eq "$(here mosix-run $way find /dev -type c -regex '/dev/\(nvidia\|kfd\|dri\).*')" "" "cards with $way"
	done
	assert_eq "$(devices -h)" "kfd dri/renderD128 dri/renderD129"
	assert_eq "$(devices --resident -n n1)" "kfd dri/renderD128 dri/renderD129"
	assert_eq "$(devices -h -q --gpus gfx1100:1)" "kfd dri/renderD129"
}
step "a job has exactly its devices; only one outside the queue sees all of home's" exactly

variables_of() {
	here env MOSIX_GPUS=7 CUDA_VISIBLE_DEVICES=5 ROCR_VISIBLE_DEVICES=5 HIP_VISIBLE_DEVICES=5 mosix-run -q "$@" env |
		grep -E '^(MOSIX_GPUS|CUDA|ROCR|HIP)' | sort | xargs
}
variables() {
	assert_eq "$(variables_of --gpus a100:2)" "CUDA_DEVICE_ORDER=PCI_BUS_ID CUDA_VISIBLE_DEVICES=0,1 MOSIX_GPUS=2"
	assert_eq "$(variables_of --gpus amd:1)" "MOSIX_GPUS=1 ROCR_VISIBLE_DEVICES=0"
	fails grep MOSIX_GPUS <<<"$(variables_of)"
}
step "its variables count its cards, whatever the submitter had" variables

refusals() {
	refuses "has 4 GPUs" -q --gpus 4
	refuses "has 1 GPU of the model a10;" -q --gpus a10:1
	refuses "has 1 GPU;" -q --on n3 --gpus 1
	refuses "from 1 to 64" -q --gpus 65
	refuses exclude -q --gpus 1 --spread
}
step "a job that could never get its cards is refused" refusals

waits() {
	local first second
	first=$(hold first --gpus a100:2)
	wait_for 20 holds first "/dev/nvidia1 /dev/nvidia2"
	second=$(home=n3 hold second --gpus a100:1)
	home=n3 wait_for 10 explains "$second" "waits for 1 GPU on n2"
	wait_for 10 shows n2 "^1 free"
	assert_match "$(here mosixctl usage --now | xargs)" "GPUS n2 alice 1 .* 2$"
	assert_match "$(lab sh n2 mosixctl metrics)" $'\nmosix_gpus 3\n.*\nmosix_free_gpus 1\n'
	assert_match "$(fails here mosixctl migrate "$first" n3 2>&1)" "belongs to its node"
	assert_eq "$(devices -q --gpus nvidia:1)" "$common nvidia0 nvidiactl"
	home=n3 state_is "$second" waiting
	here rm first
	home=n3 wait_for 20 holds second /dev/nvidia1
	home=n3 here rm second
	home=n3 ends_with 0 "$second"
}
step "a job waits for its model, says so, and the commands show who has the cards" waits

gpu_usec() { here mosixctl usage --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["total"]["gpu_usec"])'; }
accounts() {
	local before begin=${EPOCHREALTIME/[.,]/} after
	before=$(gpu_usec)
	here mosix-run -q --gpus a100:2 sleep 0.5
	after=$(gpu_usec)
	assert_between $((after - before)) 1000000 $((2 * (${EPOCHREALTIME/[.,]/} - begin)))
	crash n1
	assert_eq "$(wait_for 20 gpu_usec && gpu_usec)" "$after"
	assert_match "$(here mosixctl usage)" "MEMORY +GPU"
}
step "usage counts the time for which cards were held" accounts

free_on_n2() { home=n2 shows n2 "^$1 free"; }
restart() {
	local second
	hold first --gpus a100:1
	wait_for 20 holds first /dev/nvidia1
	lab sh n2 rm /dev/nvidia0
	crash n2
	wait_for 20 free_on_n2 1
	assert_eq "$(devices -q --gpus a100:1)" "$common nvidia2 nvidiactl"
	second=$(hold second --gpus a100:2)
	lab sh n2 sh -c 'systemctl stop mosixd; rm /run/mosix/guests/*; systemctl start mosixd'
	wait_for 20 explains "$second" "waits for 2 GPUs on n2"
	wait_for 20 free_on_n2 1
	here rm first
	wait_for 20 holds second "/dev/nvidia1 /dev/nvidia2"
	invent n2 devices nvidia0
	wait_for 20 free_on_n2 1
}
step "a card stays held over a restart, also if another card or the job's record is gone" restart

unrecorded() {
	local job
	wait_for 20 lab sh n2 sh -c '[ -z "$(ls /run/mosix/guests)" ]'
	on_exit 'lab sh n2 umount -q /run/mosix/guests'
	lab sh n2 mount -t tmpfs -o ro full /run/mosix/guests
	job=$(hold first --gpus t4:1)
	wait_for 20 log_has n2 "Cannot write the record of copy $job"
	here test ! -e first
	lab sh n2 umount /run/mosix/guests
	wait_for 20 holds first /dev/nvidia0
}
step "a job gets no card until its node can record that" unrecorded

# A debugger keeps the killed process from exiting, as a driver that hangs would (PTRACE_SEIZE, PTRACE_O_TRACEEXIT).
undead() {
	local first second tracer
	test_number guests/kill-seconds 2 n2
	first=$(submit --gpus t4:1 sleep 777)
	wait_for 20 lab sh n2 pgrep -fx "sleep 777"
	tracer=$(lab sh n2 sh -c 'python3 -c "import ctypes, signal, sys
ctypes.CDLL(None).ptrace(0x4206, int(sys.argv[1]), 0, 0x40)
signal.pause()" $(pgrep -fx "sleep 777") >/dev/null 2>&1 & echo $!')
	on_exit "lab sh n2 kill $tracer 2>/dev/null"
	wait_for 5 lab sh n2 sh -c "grep -sq '^TracerPid:.$tracer\$' /proc/[0-9]*/status"
	second=$(hold second --gpus t4:1)
	here mosixctl kill -KILL "$first"
	ends_with 125 "$first"
	free_on_n2 2
	assert_eq "$(devices -q --gpus nvidia:1)" "$common nvidia1 nvidiactl"
	state_is "$second" waiting
	lab sh n2 kill "$tracer"
	wait_for 20 holds second /dev/nvidia0
}
step "a card stays held while a process of an ended job cannot die" undead

several_nodes() {
	assert_eq "$(here env LC_ALL=C mosix-run -q --nodes 2 --gpus 1 sh -c 'for node in n1 n2; do mosix-rsh $node "$0"; done' "$list" |
		xargs)" "kfd dri/renderD129 $common nvidia0 nvidiactl"
}
step "a job with --nodes has cards on each of them" several_nodes


# ---------------------------------------------------------------- faults

campaign || exit 0
seed=${SEED:-$RANDOM}
claim='exec 3<>/dev/tcp/127.0.0.1/7477; echo $MOSIX_JOB /dev/nvidia? >&3; sleep $0'
verdicts() { lab sh n2 grep -c "^$1" /run/referee.log || true; }
has_verdicts() { [ "$(verdicts "$1")" -ge "$2" ]; }
is_idle() { [ -z "$(lab sh "$1" mosixctl ps --all -o job | tail -n +2)" ]; }

start_referee() {
	on_exit 'lab sh n2 systemctl stop referee'
	lab sh n2 systemd-run -q --unit referee -p StandardOutput=truncate:/run/referee.log \
		python3 -c "$(<"$test_dir/gpus/referee.py")"
	wait_for 10 lab sh n2 timeout 5 bash -ec 'exec 3<>/dev/tcp/127.0.0.1/7477 4<>/dev/tcp/127.0.0.1/7477; echo a card >&3; echo b card >&4
		until grep -q twice /run/referee.log; do sleep 0.1; done'
}

strike() {
	local node=n$((RANDOM % 3 + 1))
	case $((RANDOM % 5)) in
	0 | 1) lab sh n2 systemctl reset-failed mosixd && crash n2 ;;
	2) lab sh $node systemctl reset-failed mosixd && crash $node ;;
	3) lab net $node cut && nap $((RANDOM % 12 + 1)) && lab net $node heal ;;
	4) lab net $node cut && crash n2 && nap 1 && lab net $node heal ;;
	esac
}

faults() {
	local round node
	echo "# SEED=$seed"
	RANDOM=$seed
	start_referee
	for ((round = 0; round < ${ROUNDS:-25}; round++)); do
		for node in n1 n3 n1 n3; do
			home=$node wait_for 20 submit -o /dev/null --on n2 --retry 5 --gpus $((RANDOM % 4 ? 1 : RANDOM % 2 + 2)) \
				bash -c "$claim" "$((RANDOM % 2)).$((RANDOM % 10))"
		done
		nap "1.$((RANDOM % 10))"
		strike
		echo "round $round: $(verdicts held) cards held"
	done
	wait_for 50 is_idle n1
	wait_for 50 is_idle n3
	echo "# jobs have held $(($(verdicts held) - 1)) cards"
	assert_eq "$(lab sh n2 grep twice /run/referee.log)" "twice b card a"
	has_verdicts held $((4 * round))
	wait_for 20 free_on_n2 3
}
step "no card is granted twice while daemons die and links are cut" faults
