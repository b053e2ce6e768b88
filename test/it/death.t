#!/bin/bash
# Checks that nobody can reap a killed deputy while its job can still act, and likewise for stops
# (daemon/home/deputy/holds.h).
# everyday: a killed mosix-run or deputy outlasts its job; a silent node's copy is fenced; mosixd dies meanwhile; stops
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 3
. "$test_dir/queue.sh"
unbalanced

step() { try "$1" afresh_and "$2"; }
has_no_guest() { [ -z "$(lab sh "$1" ls /run/mosix/guests)" ]; }

# play [ARGUMENT...]: runs the Python on standard input after these definitions
play() {
	here timeout 200 python3 -c 'import atexit, fcntl, os, signal, subprocess, sys, time
def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.01)
def start(*command, **options):
    if os.path.exists("ready"): os.unlink("ready")
    p = subprocess.Popen(command, stdin=subprocess.DEVNULL, **(options or {"start_new_session": True}))
    atexit.register(p.kill)
    until(lambda: os.path.exists("ready"))
    return p
def threads(p): return [open(f"/proc/{p.pid}/task/{t}/status").read() for t in os.listdir(f"/proc/{p.pid}/task")]
def is_held(p):
    try: return sum("\nState:\tt" in t and "\nSigPnd:\t0000000080000000" in t for t in threads(p)) == 2
    except (FileNotFoundError, ProcessLookupError): return False
def stop(p, number=signal.SIGSTOP):
    p.send_signal(number)
    return os.WSTOPSIG(os.waitpid(p.pid, os.WUNTRACED)[1])
def await_writer(): size = os.path.getsize("ready"); until(lambda: os.path.getsize("ready") > size)
writer = "perl", "-e", "while (1) { open F, q(>>ready); print F 1; close F; select undef, undef, undef, 0.001 }"
def lock_state():
    try: fcntl.flock(open("lock"), fcntl.LOCK_EX | fcntl.LOCK_NB); return "free"
    except BlockingIOError: return "taken"
locker = "flock", "lock", "sh", "-c", "cat /proc/mounts >mounts; : >ready; exec sleep 1000"
'"$(cat)" "$@" </dev/null
}

locks_are_free() {
	assert_eq "$(play <<-'PY' | xargs
		for node in "home", "n2":
		    for kill in os.kill, os.killpg:
		        p = start("mosix-run", "-n", node, *locker)
		        until(lambda: is_held(p))
		        kill(p.pid, signal.SIGKILL)
		        print(p.wait(), lock_state())
	PY
	)" "-9 free -9 free -9 free -9 free"
}
step "the job has no lock when its killed mosix-run is reaped" locks_are_free

# The kernel reports a close after the process has gone. The node waits two seconds for it.
late_close() {
	local caller
	on_exit 'lab sh n1 rm -f /run/mosix-fail/mfs.flock-ends'
	play >"$test_tmp/out" <<-'PY' &
		p = start("mosix-run", "-n", "n2", *locker)
		until(lambda: is_held(p))
		open("running", "w").close()
		until(lambda: os.path.exists("paused"))
		begin = time.monotonic()
		p.kill()
		print(p.wait(), lock_state() == "free" or time.monotonic() - begin > 1)
	PY
	caller=$!
	wait_for 30 here test -e running
	lab sh n1 sh -c 'install -m 777 -d /run/mosix-fail && echo pause >/run/mosix-fail/mfs.flock-ends'
	here touch paused
	wait $caller
	lab sh n1 sh -c 'rm -f /run/mosix-fail/mfs.flock-ends*'
	assert_eq "$(cat "$test_tmp/out")" "-9 True"
}
step "its node waits for a late close" late_close

# The tether does not see a signal that is sent through a pidfd.
deputy_of_family() {
	assert_eq "$(play <<-'PY'
		if len(sys.argv) == 1:
		    itself = open("/proc/self/cmdline").read().split("\0")[:-1]
		    os.execvp("mosix-run", ["mosix-run", "--on", "n2", "--send", "flock", *itself, "inside"])
		p = start(*locker)
		until(lambda: is_held(p))
		signal.pidfd_send_signal(os.pidfd_open(p.pid), signal.SIGKILL)
		print(p.wait(), lock_state())
	PY
	)" "-9 free"
}
step "nor has a child when its killed deputy is reaped" deputy_of_family

whole_family() {
	assert_eq "$(play <<-'PY'
		p = start("mosix-run", "--on", "n2", "--send", "flock", "sh", "-c", '"$@"; :', "sh", *locker)
		assert " / fuse" in open("mounts").read()
		p.kill()
		print(p.wait(), lock_state())
	PY
	)" "-9 free"
}
step "or when the mosix-run of its family is" whole_family

# A deputy that is stopped cannot offer its threads to the next mosixd.
unheld_child() {
	local caller
	play >"$test_tmp/out" <<-'PY' &
		script = '"$@" & until [ -e ready ]; do sleep 0.02; done; kill -STOP $!; : >stopped; exec sleep 1000'
		p = start("mosix-run", "--on", "n2", "--send", "flock", "sh", "-c", script, "sh", *locker)
		until(lambda: os.path.exists("slow") and is_held(p))
		p.kill()
		print(p.wait(), lock_state())
	PY
	caller=$!
	wait_for 30 here sh -c 'test -e stopped && mosixctl ps --tree -o state | grep -q stopped'
	lab sh n1 systemctl restart mosixd
	wait_for 30 here mosix-run -n n2 true
	on_exit 'lab net n2 heal'
	lab net n2 delay 50000
	here touch slow
	wait $caller
	lab net n2 heal
	assert_eq "$(cat "$test_tmp/out")" "-9 free"
}
step "even if nothing holds the child's deputy" unheld_child

under_strace() {
	assert_eq "$(play <<-'PY' | xargs
		p = start("strace", "-Df", "-o", "/dev/null", "mosix-run", "-n", "n2", *locker)
		until(lambda: is_held(p))
		print(stop(p))
		p.kill()
		print(p.wait(), lock_state())
	PY
	)" "19 -9 free"
}
step "that holds under strace" under_strace

# The second stop of each round follows its SIGCONT too closely for the job to answer.
stops='def try_stops(p):
    until(lambda: is_held(p))
    for i in range(20):
        assert stop(p) == signal.SIGSTOP
        p.send_signal(signal.SIGCONT)
        time.sleep(i / 10000)
        number = signal.SIGTSTP if i == 19 else signal.SIGSTOP
        if i == 19: await_writer()
        assert stop(p, number) == number
        size = os.path.getsize("ready")
        time.sleep(0.03)
        assert os.path.getsize("ready") == size, f"the stopped job writes in round {i}"
        p.send_signal(signal.SIGCONT)
        await_writer()
    for i in range(200):
        p.send_signal(signal.SIGSTOP)
        time.sleep(i % 20 / 20000)
        p.send_signal(signal.SIGCONT)
        time.sleep(i % 7 / 10000)
    time.sleep(0.2)
    await_writer()
'
wait_for_any_job() {
	test_number deputy/brake-ms 100000 n1
	on_exit 'test_number deputy/brake-ms 3000 n1'
}

stopped_jobs() {
	wait_for_any_job
	play <<-PY
		$stops
		for node in "home", "n2":
		    p = start("mosix-run", "-n", node, *writer, process_group=0)
		    try_stops(p)
		    p.kill()
		    p.wait()
	PY
}
step "a job writes nothing once its mosix-run counts as stopped, and misses no SIGCONT" stopped_jobs

stopped_child() {
	wait_for_any_job
	play <<-PY
		$stops
		if len(sys.argv) == 1:
		    itself = open("/proc/self/cmdline").read().split("\\0")[:-1]
		    os.execvp("mosix-run", ["mosix-run", "--on", "n2", "--send", "perl", *itself, "inside"])
		try_stops(start(*writer, process_group=0))
	PY
}
step "nor does a child" stopped_child

own_stop() {
	play <<-'PY'
		p = start("mosix-run", "-n", "n2", "sh", "-c",
		          ": >ready; until [ -e go ]; do sleep 0.01; done; : >went; until [ -e on ]; do sleep 0.01; done; kill -STOP $$")
		stop(p)
		p.send_signal(signal.SIGCONT)
		open("go", "w").close()
		until(lambda: os.path.exists("went"))
		open("on", "w").close()
		assert os.WIFSTOPPED(os.waitpid(p.pid, os.WUNTRACED)[1])
	PY
}
step "a job can stop itself just after it was continued" own_stop

# stop_in_cut COMMAND...: runs the command while a stop waits for the job's node
stop_in_cut() {
	local caller
	on_exit 'lab net n2 heal'
	play <<-'PY' &
		p = start("mosix-run", "-n", "n2", *writer)
		until(lambda: is_held(p))
		open("running", "w").close()
		until(lambda: os.path.exists("cut"))
		p.send_signal(signal.SIGSTOP)
		open("sent", "w").close()
		os.waitpid(p.pid, os.WUNTRACED)
		open("stopped", "w").close()
		p.send_signal(signal.SIGCONT)
		await_writer()
	PY
	caller=$!
	wait_for 30 here test -e running
	lab net n2 cut
	here touch cut
	wait_for 30 here test -e sent
	"$@"
	wait_for 30 here test -e stopped
	lab net n2 heal
	wait $caller
	wait_for 30 no_link_down
}
silent_stop() {
	test_number deputy/brake-ms 3000 n1
	stop_in_cut true
}
step "the caller sees a stop even if the job's node is silent" silent_stop
stop_without_home() {
	wait_for_any_job
	stop_in_cut lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
}
step "or if mosixd dies meanwhile" stop_without_home

silent_node() {
	local third=/home/alice/third caller
	lab sh n1 sh -c 'mkdir -p /mfs; mountpoint -q /mfs || mount -t mfs mosix /mfs'
	on_exit 'lab net n2 heal; lab sh n1 umount -l /mfs; lab sh n3 rm -f /home/alice/third'
	play own /mfs/n3$third <<-'PY' &
		writer = 'while :; do echo old >"$0"; [ "$told" ] || : >ready; told=1; sleep 0.05; done 2>/dev/null'
		jobs = [start("mosix-run", "-n", "n2", "sh", "-c", writer, name) for name in sys.argv[1:]]
		until(lambda: all(map(is_held, jobs)))
		open("running", "w").close()
		until(lambda: os.path.exists("cut"))
		for p in jobs: p.kill()
		for p in jobs: p.wait()
	PY
	caller=$!
	wait_for 30 here test -e running
	lab net n2 cut
	here touch cut
	wait $caller
	here sh -c 'echo new >own'
	lab sh -u alice n3 sh -c "echo new >$third"
	lab net n2 heal
	wait_for 60 has_no_guest n2
	assert_eq "$(here cat own)" new "home's file"
	assert_eq "$(lab sh n3 cat $third)" new "the third node's file"
	wait_for 30 no_link_down
	assert_eq "$(here mosix-run -n n2 sh -c "echo next >/mfs/n3$third; cat /mfs/n3$third")" next "another job's write"
}
step "a job that is killed during a cut changes no file afterwards" silent_node

# A part of the job writes, while the node in the file SILENT is cut off.
part_writes() { # SILENT
	local caller silent
	here sh -c 'cat >writer' <<-'SH'
		while :; do echo old >own; [ "$told" ] || : >ready; told=1; sleep 0.05; done 2>/dev/null
	SH
	play <<-'PY' &
		script = """head -n 1 "$MOSIX_NODE_FILE" >first; tail -n 1 "$MOSIX_NODE_FILE" >other
		    exec mosix-rsh "$(cat other)" "cd $PWD; sh writer" """
		p = start("mosix-run", "--nodes", "2", "--on", "n2,n3", "sh", "-c", script)
		until(lambda: is_held(p))
		open("running", "w").close()
		until(lambda: os.path.exists("cut"))
		p.kill()
		p.wait()
		with open("own", "w") as f: f.write("new")
	PY
	caller=$!
	wait_for 30 here test -e running
	silent=$(here cat "$1")
	on_exit "lab net $silent heal"
	lab net "$silent" cut
	here touch cut
	wait $caller
	lab net "$silent" heal
	wait_for 60 has_no_guest n2
	wait_for 60 has_no_guest n3
	assert_eq "$(here cat own)" new
	wait_for 30 no_link_down
}
silent_part() { part_writes other; }
step "nor does its part on a silent node" silent_part
silent_first_node() { part_writes first; }
step "or a part whose job's first node is silent" silent_first_node

# Without room for queued signals, mosixd cannot end the thread. A stopped mosix-run outlives its parked job.
thread_lives_on() {
	play <<-'PY'
		def is_traced(p): return any("\nTracerPid:\t0\n" not in open(f"/proc/{p.pid}/task/{t}/status").read()
		                             for t in os.listdir(f"/proc/{p.pid}/task"))
		p = start("prlimit", "--sigpending=0", "mosix-run", "sh", "-c", ": >ready; exec sleep 1000")
		until(lambda: is_traced(p))
		subprocess.run(["mosixctl", "park", str(p.pid)], check=True)
		p.send_signal(signal.SIGSTOP)
		os.waitpid(p.pid, os.WUNTRACED)
		subprocess.run(["mosixctl", "kill", "-KILL", str(p.pid)], check=True)
		until(lambda: not is_traced(p))
		assert p.poll() is None
	PY
}
step "mosixd lets go of a deputy's thread that does not exit" thread_lives_on

home_dies() {
	local caller
	play >"$test_tmp/out" <<-'PY' &
		first = start("mosix-run", "-n", "n2", "sh", "-c", ": >ready; exec sleep 1000")
		second = start("mosix-run", "-n", "n2", *locker)
		until(lambda: is_held(first) and is_held(second))
		open("running", "w").close()
		until(lambda: os.path.exists("stopped"))
		first.kill()
		until(lambda: "\nState:\tZ" in open(f"/proc/{first.pid}/status").read())
		print(first.poll())
		open("killed", "w").close()
		print(first.wait())
		until(lambda: os.path.exists("back") and is_held(second))
		second.kill()
		print(second.wait(), lock_state())
	PY
	caller=$!
	wait_for 30 here test -e running
	lab sh n1 systemctl kill --kill-whom=main -s STOP mosixd
	on_exit 'lab sh n1 systemctl kill --kill-whom=main -s CONT mosixd'
	here touch stopped
	wait_for 30 here test -e killed
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	wait_for 30 here mosix-run -n n2 true
	here touch back
	wait $caller
	assert_eq "$(xargs <"$test_tmp/out")" "None -9 -9 free"
}
step "the death of mosixd frees a caller, and the next mosixd holds the other deputies" home_dies
