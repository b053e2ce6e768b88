#!/bin/bash
# Checks Slurm's commands. slurm_scripts.t compares them with Slurm's own, and slurm_clients.t runs their clients.
# everyday: sbatch runs a copy of its script, which can move; the commands that Slurm's clients use answer as they expect
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"

step() { try "$1" afresh_and "$2"; }
slurm() { here env PATH=/usr/lib/mosix/slurm:/usr/bin "$@"; }
sbatch() { slurm sbatch --parsable "$@"; }
shows() { assert_eq "$(slurm "${@:2}" | xargs)" "$1"; } # TEXT COMMAND...
has_state() { shows "$2" sacct -nPj "$1" -o State,ExitCode; }
refuses() { # PATTERN COMMAND...
	local said
	said=$(assert_status "${status:-1}" slurm "${@:2}" 2>&1)
	assert_match "$said" "$1"
}
await_go='until [ -e go ]; do sleep 0.05; done'

script_moves() {
	local id to=n2
	here sh -c 'cat >fit' <<-EOF
		#!/bin/bash
		#SBATCH -J draft -c 1 --mem=20M # a comment
		#SBATCH -o %x-%j.out -e errors
		srun sh -c 'touch began; $await_go'
		echo "\$SLURM_JOB_ID \$SLURM_MEM_PER_NODE \$1"; srun sh -c 'exit 3'
	EOF
	id=$(slurm sbatch -J fit fit 'a b' | sed -n 's/^Submitted batch job //p')
	here sh -c 'echo exit 9 >fit'
	wait_for 20 here test -e began
	[ "$(node_of "1.$((id % 1000000))")" = n1 ] || to=n1
	here mosixctl migrate "$id" $to
	assert_eq "$(lab sh -u alice n2 /usr/lib/mosix/slurm/squeue -h -o '%i %j %t %N')" "$id fit R $to"
	assert_eq "$(user=bob slurm squeue -h)" ""
	here touch go
	wait_for 20 has_state "$id" 'FAILED|3:0'
	assert_eq "$(here cat "fit-$id.out" errors)" "$id 20 a b"$'\nsrun: error: n1: task 0: Exited with exit code 3'
}
step "a job runs its own copy of the script, and moves in the middle of a step" script_moves

clients_commands() {
	local id name
	name=$(printf %080d 7)
	id=$(sbatch --array=0-4%1 --no-requeue --signal B:USR2@30 --wckey k --comment c --export=ALL -A a -D . -t 10 \
		--mem 0.1GB -J "$name" --wrap '[ $SLURM_ARRAY_TASK_ID = 0 ] || exec sleep 1000')
	wait_for 20 shows "${id}_1" squeue --user=alice --states=R,S,CG,RS,SI,SO,ST --noheader --format=%i -r
	shows "${id}_2 ${id}_3 ${id}_4" squeue --user=alice --states=PD --noheader --format=%i -r
	shows "${id}_0 CD ${id}_1 R ${id}_[2-4%1] PD" squeue --noheader -o '%i %t' -t all -u alice -p any -j "$id"
	slurm scancel "${id}_3"
	assert_match "$(slurm sacct -o JobID,State,NodeList --parsable2 -j "$id" -j 999999001 | xargs)" \
		"^JobID.State.NodeList ${id}_0.COMPLETED.n. ${id}_1.RUNNING.n. ${id}_.2,4%1..PENDING.None assigned ${id}_3.CANCELLED"
	shows "${id}_1 RUNNING" sacct -X --noheader --format=jobid,state%20 --job "${id}_1"
	shows "${id}_1 R" squeue --noheader --format='%i %t' --job "$((id + 2))"
	refuses 'cannot go back into the queue' scontrol requeue "${id}_1"
	slurm scancel --name "$name"
	wait_for 20 shows "" squeue -h
	shows "$((id + 1))|COMPLETED $(seq -f '%.0f|CANCELLED' $((id + 2)) $((id + 5)) | xargs)" \
		sacct -X --parsable2 --clusters all --noheader --format=JobIdRaw,State --starttime now-1hour --endtime now \
		--name "$name" -j "$id"
	shows "${id}_4|CANCELLED" squeue --format='%i|%T' --states=all --noheader --name "$name" -j "${id}_4"
	shows "" sacct -nu alice -o Account%256
	shows 'PARTITION mosix*' sinfo -o %P
	shows "n1 n2" sinfo -h -N -o %N -n 'n[1-2]'
	shows "a08 a09 a10 b" scontrol show hostnames 'a[08-10],b'
	assert_match "$(slurm scontrol show config)" 'MinJobAge += 300 sec'
	shows 1 srun -n1 --cpu-bind=q --cpus-per-task=1 printenv SLURM_CPUS_PER_TASK
}
step "the commands of Slurm's clients list and cancel the tasks of an array" clients_commands

daemon_dies() {
	local first waiter
	first=$(sbatch --wrap "$await_go")
	slurm sh -c 'exec sbatch --wait -d "afterok:$0" --wrap "exit 6" >submitted' "$first" &
	waiter=$!
	wait_for 10 here test -s submitted
	crash n1
	here touch go
	assert_status 6 wait $waiter
}
step "a waiting script and its sbatch --wait survive a crash of mosixd" daemon_dies

job_is_lost() {
	local id
	id=$(sbatch --no-requeue -w n2 --wrap 'touch began; exec sleep 1000')
	wait_for 20 here test -e began
	lose_guests n2
	wait_for 20 shows NODE_FAIL sacct -nPj "$id" -o State
}
step "a job that is lost and may not start again has the state NODE_FAIL" job_is_lost

updates() {
	local id first
	id=$(sbatch -t 60 --wrap 'exec sleep 1000')
	slurm scontrol update JobId="$id" TimeLimit=30
	shows 30:00 squeue -h -j "$id" -o %l
	refuses "cannot update 'Partition'" scontrol update JobId="$id" Partition=long
	first=$id
	id=$(sbatch -d "afterany:$id" -t 600 --signal=B:USR1@59 --wrap 'exec sleep 1000')
	slurm scontrol update JobId="$id" TimeLimit=1
	slurm scancel "$first"
	wait_for 20 has_state "$id" 'FAILED|0:10'
	id=$(sbatch -a 1-3%1 --wrap 'exec sleep 1000')
	slurm scontrol update job "$id" ArrayTaskThrottle=2
	wait_for 20 shows 'R R' squeue -h -t R -j "$id" -o %t
}
step "scontrol update changes a time limit, its --signal, and a throttle" updates

signal_and_requeue() {
	local id
	id=$(sbatch -t 1 --signal=USR1@59 --open-mode=append -o log <<-'EOF'
		#!/bin/sh
		echo "try ${SLURM_RESTART_COUNT:-0}"
		[ -z "$SLURM_RESTART_COUNT" ] || exit 0
		srun sh -c 'trap "scontrol requeue $SLURM_JOB_ID" USR1; sleep 1000 & wait; wait' 2>/dev/null
	EOF
	)
	wait_for 20 has_state "$id" 'COMPLETED|0:0'
	shows "try 0 try 1" grep try log
}
step "--signal warns a step, which requeues its job" signal_and_requeue

# strace lets the signal come before the command's next step.
own_job() {
	local id slowly='strace -E ASAN_OPTIONS=detect_leaks=0 -qo /dev/null -e inject=sendmsg,sendto:delay_exit=200000'
	id=$(sbatch -o /dev/null --wrap "trap : TERM; [ \$SLURM_RESTART_COUNT ] || { $slowly scontrol requeue \$SLURM_JOB_ID; echo \$? >status; }")
	wait_for 30 has_state "$id" 'COMPLETED|0:0'
	shows 0 cat status
	sbatch -J pair -w n1 --wrap "$await_go; $slowly scancel -n pair"
	sbatch -J pair -w n2 --wrap 'touch go; sleep 1000'
	wait_for 30 shows "" squeue -h
	sbatch -J pair -w n2 --wrap 'sleep 1000'
	sbatch -J pair -w n1 --wrap "until squeue -hw n2 -t R | grep .; do sleep 0.05; done; $slowly mosixctl kill --name pair"
	wait_for 30 shows "" squeue -h
}
step "a command that ends its own job finishes its work" own_job

two_nodes() {
	assert_eq "$(slurm srun -w n1,n2 sh -c 'echo "$(hostname) $SLURM_NTASKS $0"' "it's" | sort)" $'n1 2 it\'s\nn2 2 it\'s'
}
step "srun waits for two nodes, and runs a task on each" two_nodes

# batch OPTION...: runs the bash script on standard input, and prints its output
batch() { { echo '#!/bin/bash'; cat; } | slurm timeout 60 sbatch -Q -W -o log "$@"; here cat log; }

ids() {
	local first
	first=$(sbatch -W --wrap true)
	assert_eq "$(sbatch --wrap true)" $((first + 1))
	shows "$first" sacct -nPj "$((first % 1000000))001" -o JobID
}
step "IDs rise by one, and an ID of release 0.9 still names its job" ids

copies_of_caller() {
	assert_eq "$(batch -N 2 -n 3 <<-'EOF'
		module() { echo loaded; }; export -f module; ulimit -Ss 4321
		printf '#!/bin/bash\necho $(module) $(ulimit -s) ${PMI_SIZE:-alone}\n' >near; chmod +x near
		srun near | uniq -c | xargs
		uniq -c "$MOSIX_NODE_FILE" | awk '{ print $1 }' | xargs
		srun -n 2 sh -c 'echo $SLURM_NODEID >/tmp/$SLURM_JOB_ID'; srun -n 2 cat /tmp/$SLURM_JOB_ID | sort | xargs
		rm /tmp/$SLURM_JOB_ID; cd "$(mktemp -d)"; echo in >in
		srun -i "$PWD/in" -o out cat; xargs <out; rm -r "$PWD"
	EOF
	)" $'3 loaded 4321 alone\n2 1\n0 1\nin in in'
}
step "tasks have their caller's functions and limits, mpirun their layout, and each node its /tmp" copies_of_caller

step_streams() {
	assert_eq "$(batch -N 2 -n 4 <<-'EOF'
		seq 200000 >numbers
		for way in 'srun md5sum <numbers' 'cat numbers | srun md5sum'; do eval "$way" | grep -cxF "$(md5sum <numbers)"; done
		srun sh -c '[ $SLURM_PROCID != 3 ] && exec sh -c "until [ -e read ]; do sleep 0.05; done"; wc -l; : >read' <numbers
		srun perl -e 'print "$ENV{SLURM_PROCID} $_ end\n" for 1 .. 20000' | grep -cE '^[0-3] [0-9]+ end$'
		srun -l -o labelled printf x; sort labelled | xargs
		srun yes 2>/dev/null | head -n 1
		srun echo lost 2>/dev/null >/dev/full || echo fails
		srun cat <&-; srun -N 1 -n 2 seq 1000 >&-; srun -n 1 bash -c 'exec > >(sort); echo $((SLURM_STEP_ID < 99))'
		perl -MFcntl -e 'fcntl STDOUT, F_SETFL, O_NONBLOCK; exec @ARGV' srun seq 100000 | (sleep 0.3; wc -l)
		srun -n 1 echo kept > >(sleep 0.2; cat >late); until [ -s late ]; do sleep 0.05; done
	EOF
	)" $'4\n4\n200000\n80000\n0: x 1: x 2: x 3: x\ny\nfails\n1\n400000'
}
step "each task gets all input, and no line of output is torn or lost" step_streams

step_processes() {
	assert_eq "$(batch -N 2 -n 2 <<-'EOF'
		soon() { for _ in {1..400}; do eval "$1" && return; sleep 0.05; done; echo "never: $1"; }
		count() { compgen -G "$1.*" | wc -l; }
		free() { soon "flock -n $1.0 true && flock -n $1.1 true"; }
		srun sh -c 'exec 9>left.$SLURM_PROCID; flock 9; setsid sleep 1000 &'; free left
		srun sh -c 'trap : USR1; sh -c "trap \": >saved.$SLURM_PROCID; exit 0\" USR1; : >up.$SLURM_PROCID; sleep 1000 & wait"' &
		soon '[ $(count up) = 2 ]'; kill -USR1 $!; wait $!; count saved
		srun sh -c 'flock killed.$SLURM_PROCID sh -c ": >held.$SLURM_PROCID; sleep 1000"; exit' &
		soon '[ $(count held) = 2 ]'
		SLURM_OVERLAP=1 SLURM_KILL_BAD_EXIT=1 srun sh -c '[ $SLURM_PROCID = 0 ] || exit 3; sleep 1000' 2>/dev/null; echo $?
		{ kill -KILL $!; wait; } 2>/dev/null; free killed
		set -m; srun perl -e '$SIG{TERM} = sub { $n++ }; open F, ">counts.$ENV{SLURM_PROCID}"; sleep 1 until $n; sleep 1; print $n' &
		set +m; soon '[ $(count counts) = 2 ]'; kill $! -$!; wait $!; echo
		set -m; srun timeout 1000 sh -c ': >grouped.$SLURM_PROCID; sleep 1000' 2>/dev/null &
		set +m; soon '[ $(count grouped) = 2 ]'; kill -- -$!; wait $!
		srun sh -c 'trap "" TERM; kill 0'; srun perl -MPOSIX -e 'setsid > 0 or die'
		mkfifo stalled; exec 7<>stalled; srun sh -c ': >writes.$SLURM_PROCID; exec yes' >stalled 2>&1 &
		soon '[ $(count writes) = 2 ]'; kill $!; wait $! || echo ends
	EOF
	)" $'2\n143\n11\nends'
}
step "a step's signals and its end reach all its processes, and srun obeys its variables" step_processes

interrupted() {
	assert_match "$(slurm timeout 60 bash -c '{ until [ -e at.0 -a -e at.1 ]; do sleep 0.05; done; printf "\3"; until [ -e got.0 -a -e got.1 ]; do sleep 0.05; done; } |
		script -qec "exec $0" /dev/null; echo got.*' \
		"srun -N 2 timeout 1000 sh -c 'trap \": >got.\$SLURM_PROCID; exit\" INT; : >at.\$SLURM_PROCID; sleep 1000'")" 'got.0 got.1'
}
step "Ctrl-C reaches a task that has its own process group" interrupted

step_options() {
	shows 0 srun -x n1 -K1 printenv SLURM_PROCID
	slurm srun -x n1 ipcmk -M 4096
	shows 0 srun -N 2 -n 1 printenv SLURM_PROCID
	sbatch -W -N 2 --ntasks-per-node 1 -o log --wrap 'srun -N 1 printenv SLURM_NTASKS'
	shows 1 cat log
}
step "srun excludes its home, and takes fewer nodes for fewer tasks" step_options

output_files() {
	local id
	here sh -c 'echo old >log'
	slurm SBATCH_OPEN_MODE=append SBATCH_ARRAY_INX=7 SBATCH_WAIT=1 sbatch -o log --wrap 'printenv SLURM_ARRAY_TASK_ID'
	shows "old 7" cat log
	id=$(sbatch -W -o logs/%j/out --wrap 'echo made')
	shows made cat "logs/$id/out"
	assert_match "$(fails here mosixctl logs "$id" 2>&1)" 'sbatch .*--output'
}
step "a job obeys sbatch's variables, and makes the directories of its output" output_files

temporary_folder() {
	local both='printenv TMPDIR; srun --export=NONE printenv TMPDIR'
	sbatch -W -o log --wrap "$both"
	shows "/tmp /tmp" cat log
	shows /tmp TMPDIR= srun printenv TMPDIR
	slurm sh -c 'TMPDIR=$PWD/new sbatch -W -o log --wrap "cd \$TMPDIR && touch made"; test -e new/made'
	slurm TMPDIR=/etc/passwd sbatch -W -o log --wrap 'printenv TMPDIR'
	assert_match "$(here cat log)" $'cannot use TMPDIR /etc/passwd: Not a directory.*\n/tmp$'
}
step "a script and its tasks always have a TMPDIR that exists" temporary_folder

failed_dependency() {
	local first second
	first=$(sbatch --wrap 'exit 1')
	second=$(sbatch -d "afterok:$first,singleton,afterany:$first" --wrap true)
	wait_for 20 shows CANCELLED sacct -nPj "$second" -o State
	first=$(sbatch --wrap 'trap "exit 0" TERM; sleep 1000 & touch began; wait')
	second=$(sbatch -d "afterok:$first" --wrap true)
	wait_for 20 here test -e began
	slurm scancel "$first"
	wait_for 20 shows CANCELLED sacct -nPj "$second" -o State
}
step "afterok holds beside afterany, and after a cancelled job that exits with 0" failed_dependency

refusals() {
	status=255 refuses 'does not have the option --begin' sbatch --begin=noon --wrap true
	refuses '--dependency=afternotok:1001' sbatch -d afternotok:1001 --wrap true
	refuses '--constraint=fast' sbatch -C fast --wrap true
	refuses '--gres=disk:1' sbatch --gres disk:1 --wrap true
	refuses 'has 3 GPUs of the model a100' sbatch --gres gpu:a100:3 --wrap true
	printf '#!/bin/sh\n#SBATCH -c 1\r\n' | refuses 'line 2 .*CRLF' sbatch
	printf '#!/bin/sh\n#SBATCH -H\n' | status=255 refuses '#SBATCH: .*option -H' sbatch
	printf '#!/bin/sh\ntrue\necho >made\r\n' | refuses 'line 3 .*CRLF' sbatch
	printf '#!/bin/sh\n#SBATCH --mem-per-cpu=20\n' | refuses 'exclude each other' sbatch --mem=30
	refuses 'name of a file' sbatch -o '' --wrap true
	refuses 'cannot choose tasks' srun -o all true
	here sh -c 'echo "from mpi4py import MPI" >ring.py'
	refuses "write 'mpirun -n 2" srun -n 2 python3 ring.py
	refuses 'Invalid job id' squeue -j 999999001
	refuses 'add --batch' scancel -s USR1 1001
	shows "" squeue -h
	assert_match "$(printf '\357\273\277#!/bin/sh\n#SBATCH --mail-type=END -p gpu\n' | sbatch -W 2>&1)" \
		'--mail-type is ignored.*--partition is ignored'
	assert_match "$(printf '#!/bin/sh\n#PBS -t 1-2\n' | sbatch -o /etc/log 2>&1)" '#PBS .* ignored.*cannot write /etc/log'
}
step "an option that MOSIX cannot honour is refused or warned of by name" refusals
