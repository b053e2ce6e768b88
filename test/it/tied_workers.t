#!/bin/bash
# Checks what the user of --spread learns about processes that stay at home.
# everyday: mosix-run's one line, the counts of explain, CPU time by node, and that a child's streams stay its own
# campaign: the line for short programs, tiny tasks and workers that have come back; a restart of mosixd
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2
unbalanced

# Runs the script on standard input with "family". There "workers COUNT CODE" forks processes that run CODE and then
# compute until the file "end" exists; $crowd of them have to wait for a CPU. "explains TEXT" waits for that text about
# the latest job, and "told" for its line in the file "said".
with_workers() {
	cat <(cat <<-'SH'
		program workers /usr/bin/python3 <<-'PY'
		import ctypes, mmap, os, socket, sys
		def leave():
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		for count, code in zip(sys.argv[1::2], sys.argv[2::2]):
		    for _ in range(int(count)):
		        if os.fork(): continue
		        exec(code)
		        while not os.path.exists("end"): sum(range(300000))
		        os._exit(0)
		for _ in range(sum(map(int, sys.argv[1::2]))): os.wait()
		PY
		crowd=$(($(nproc) + 2))
		explains() { until mosixctl explain --json $! 2>&1 | grep -q "$1"; do sleep 0.1; done; }
		told() { until grep -qs 'waits at home' said; do sleep 0.1; done; : >end; wait $!; cat said; }
	SH
	) - | family
}

# tells PROGRAM REASON: the script on standard input must print only that line
tells() {
	local rest=$'[^\n]*'
	assert_match "$(with_workers)" "^mosix-run: $1 waits at home beside 1 idle node, because it ${2//.../$rest}; $rest\$"
}

counts() {
	tells workers 'shares memory through an anonymous mapping at 0x...' <<-'SH'
		mkfifo fifo
		mosix-run --spread --on n2 workers $crowd 'm = mmap.mmap(-1, 1)' 2 's = socket.socket(type=socket.SOCK_DGRAM)' \
			1 'os.open("fifo", os.O_RDWR)' 1 'os.open("/dev/ptmx", os.O_RDWR)' 2>said &
		explains "workers ($crowd processes, $crowd alive) could not leave, because it shares memory"
		explains '(2 processes, 2 alive).* has a UDP socket (descriptor 3) open; close it'
		explains "(1 process, 1 alive).* the named pipe $PWD/fifo (descriptor 3)"
		explains '(1 process, 1 alive).* the device /dev/.*ptmx (descriptor 3)'
		told
	SH
}
try "explain counts the workers by reason, and mosix-run names the most frequent one" counts

freed() {
	assert_eq "$(with_workers <<-'SH'
		mosix-run --spread --on n2 workers 1 'with mmap.mmap(-1, 1):
		    while not os.path.exists("free"): sum(range(300000))
		leave(); os.mkdir("left")' &
		explains 'shares memory'; : >free; await left
		mosixctl explain $! | grep -c 'could not leave' || :; : >end; wait
	SH
	)" 0
}
try "a worker that leaves after all no longer counts" freed

at_start() {
	assert_eq "$(with_workers <<-'SH'
		mosix-run --spread --on n2 --send where sh -c 'for i in 1 2 3; do where </dev/ptmx; done; await end' &
		explains 'where (3 processes, 0 alive).* inherits the device /dev/.*ptmx (descriptor 0); close or redirect'
		: >end; wait
	SH
	)" $'home\nhome\nhome'
}
try "programs that stay at their start count too, and cause no line if nothing waits" at_start

node_times() {
	assert_match "$(family <<-'SH'
		program burn /usr/bin/python3 <<<$'import time\nwhile time.process_time() < 0.3: pass'
		mosix-run -v --spread --on n2 --send burn sh -c 'burn; burn; :' 2>&1 | tail -n 1
	SH
	)" '^mosix-run: CPU time by node: n1 [^,]*, n2 [^,]* \(([6-9].|100)%\)$'
}
try "-v ends with the CPU time by node" node_times

own_streams() {
	assert_match "$(family <<-'SH'
		program victim <<<'echo own >&2; : >ready; await never'
		mosix-run --spread --on n2 --send victim bash -c 'victim 2>errors & await ready; await lost; wait 2>/dev/null' 2>said &
		await ready; : >~/victim-runs
		until grep -q lost said; do sleep 0.05; done; : >lost; wait; cat errors; grep mosix-run said
	SH
	)" $'^own\nmosix-run: job 1.[0-9]+ is lost'
}
lost_child() {
	own_streams &
	wait_for 60 lab sh n1 rm /home/alice/victim-runs
	lose_guests n2
	wait $!
}
try "a child's deputy speaks through the parent job's mosix-run" lost_child

campaign || exit 0

same_line() {
	assert_match "$(family <<-'SH'
		program polls /usr/bin/python3 <<-'PY'
		import mmap, select
		file, watch = open("shared", "r+b"), select.epoll()
		watch.register(file, select.EPOLLIN | select.EPOLLET)
		watch.poll()
		mmap.mmap(file.fileno(), 0)
		PY
		echo >shared
		mosix-run --spread --on n2 --send polls sh -c 'polls 2>errors; polls 2>>errors; wc -c <errors >size'; cat size
	SH
	)" $'^mosix-run: [^\n]*epoll[^\n]*\n0$'
}
try "the same warning of two children comes once, and not in their standard error" same_line

below_child() {
	assert_eq "$(with_workers <<-'SH'
		mosix-run --spread --on n2 --send workers sh -c "workers 1 'm = mmap.mmap(os.open(\".bin/where\", os.O_RDWR), 0)'; :" 2>said &
		explains '(1 process, 1 alive).* shares memory through a mapping of .*/where'; : >end; wait
	SH
	)" ''
}
try "the workers of a child that has come home count for its parent job" below_child

short_programs() {
	tells brief 'inherits the device ... \(descriptor 0\)' <<-'SH'
		program brief <<<'for ((i = 0; i < 20000; i++)); do :; done; [ ! -e end ] || exit 255'
		mosix-run --spread --on n2 --send brief sh -c "yes | xargs -n1 -P$crowd sh -c 'exec brief </dev/ptmx' 2>/dev/null; :" 2>said &
		told
	SH
}
try "a series of short programs causes the line" short_programs

tiny_tasks() {
	tells python3 'gets very small tasks' <<-'SH'
		mosix-run --spread --on n2 python3 -c "import multiprocessing, os
		with multiprocessing.Pool($crowd) as pool:
		    while not os.path.exists('end'): pool.map(sum, [range(60000)] * 500, 1)" 2>said &
		told
	SH
}
try "so do tiny tasks" tiny_tasks

pulled() {
	tells workers 'had to come back: ...fifo...' <<-'SH'
		mkfifo fifo; exec 3<>fifo
		mosix-run --close-fds --spread --on n2 workers $crowd 'leave(); os.open("fifo", os.O_RDONLY | os.O_NONBLOCK)' 2>said &
		told
	SH
}
try "and workers that have come back" pulled

restart() {
	family >"$test_tmp/said" <<-'SH' &
		program burn /usr/bin/python3 <<<$'import time\nwhile time.process_time() < 2: pass'
		mosix-run -v --spread --on n2 --send burn sh -c 'burn; mkfifo ~/burnt; cat ~/burnt; rm ~/burnt'
	SH
	wait_for 60 lab sh n1 test -e /home/alice/burnt
	lab sh n1 sh -c 'systemctl restart mosixd; : >/home/alice/burnt'
	wait $!
	assert_match "$(<"$test_tmp/said")" 'CPU time by node: n1 .*, n2 2'
}
try "the times of ended children outlast a restart of mosixd" restart
