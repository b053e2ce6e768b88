#!/bin/bash
# Checks that mosix-make behaves like make while its programs spread.
# everyday: mosix-make gives the same output, exit status and files as make
# campaign: the same with more options and more kinds of failures
# time limit: 400 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4

on_n1() { lab sh -u alice n1 "$@"; }

# Installs two identical trees: plain make runs in one, mosix-make in the other.
install() {
	on_n1 rm -rf plain mosix
	lab push n1 "$test_dir/make" /home/alice/plain
	lab sh n1 chown -R alice: /home/alice/plain
	on_n1 sh -c 'cd plain && seq 5 >list && printf "sort list\n" >script && chmod +x script &&
		printf "all: ; @sort list; echo inner\n" >inner.mk && cp -a . ../mosix'
}
try_or_end "the test's makefiles are installed" install

# same ARGUMENT...: checks that mosix-make gives the same output, exit status and files as make
same() {
	local status=0 want=0
	on_n1 sh -c 'cd plain && exec make "$@" </dev/null' - "$@" >"$test_tmp/want" 2>"$test_tmp/want.err" || want=$?
	on_n1 sh -c 'cd mosix && exec mosix-make "$@" </dev/null' - "$@" >"$test_tmp/got" 2>"$test_tmp/got.err" || status=$?
	assert_eq "$status" "$want" "exit status of mosix-make $*"
	diff <(sed s,/plain,/mosix,g "$test_tmp/want") "$test_tmp/got"
	diff <(sed s,/plain,/mosix,g "$test_tmp/want.err") "$test_tmp/got.err"
	on_n1 diff -r plain mosix
}

options() {
	local o options=("" -n "-B --trace -Otarget")
	! campaign || options+=(-s -t -q -B --trace -Otarget -k -i -r -w "-j1 -Oline" --no-print-directory)
	for o in "${options[@]}"; do
		echo "with option '$o'"
		# shellcheck disable=SC2086
		same $o all
	done
}
try "output, status and files match those of make with various options" options

failures() {
	local t
	for t in missing missing-in-path not-executable killed status partial from-script; do
		same $t
		campaign || [ $t = status ] || continue
		same -k $t made
		same -i $t
		on_n1 sh -c 'rm -f plain/made mosix/made'
	done
	same nonexistent-target
	same -f nonexistent-file
}
try "failing lines and missing programs behave as with make" failures

parallel() {
	local t kinds=(target)
	! campaign || kinds+=(line recurse)
	same -j4 plus
	for t in "${kinds[@]}"; do
		on_n1 sh -c 'cd mosix && mosix-make -j4 -O'$t' all </dev/null' >"$test_tmp/got"
		on_n1 sh -c 'cd plain && make -j4 -O'$t' all </dev/null' | sed s,/plain,/mosix, >"$test_tmp/want"
		diff <(sort "$test_tmp/want") <(sort "$test_tmp/got")
	done
	same -j4 hidden
	same --jobserver-style=fifo -j2 hidden
}
try "-j with -O keeps the output of each target together" parallel

# One part of a recursive project fails. With -j8 the result must match that of make, except for the order.
project() {
	local make args options=("-j8 -k")
	! campaign || options+=("-j8" "-j8 -k -Otarget" "-n" "-j8 -k --no-print-directory")
	on_n1 rm -rf tree
	lab push n1 - /home/alice/tree.mk <<-'MK'
		SHELL = /bin/sh
		all: a b c
		a b c: ; @$(MAKE) -C tree/$@ -f ../../part.mk
		.PHONY: all a b c
	MK
	# .PHONY keeps make from trying to link "all" from all.o; the errors of ld would come in any order.
	lab push n1 - /home/alice/part.mk <<-'MK'
		.PHONY: all
		all: 1.o 2.o 3.o 4.o
		%.o: ; @echo "$(flavour) $(CURDIR) $@ $(filter k%,$(MAKEFLAGS))" >$@.new && sh -c 'test ! -e $*.bad || exit 3' && mv $@.new $@
	MK
	for args in "${options[@]}"; do
		for make in make mosix-make; do
			on_n1 sh -c 'rm -rf tree tree.'$make' && mkdir -p tree/a tree/b tree/c && touch tree/b/2.bad'
			on_n1 sh -c "$make $args -f tree.mk flavour=sweet all </dev/null" >"$test_tmp/$make.out" 2>"$test_tmp/$make.err" &&
				echo 0 >"$test_tmp/$make.status" || echo $? >"$test_tmp/$make.status"
			on_n1 mv tree tree.$make
		done
		assert_eq "$(cat "$test_tmp/mosix-make.status")" "$(cat "$test_tmp/make.status")" "exit status with $args"
		case $args in
		*-k* | -n)
			on_n1 diff -r tree.make tree.mosix-make
			diff <(sort "$test_tmp/make.out") <(sort "$test_tmp/mosix-make.out")
			diff <(sort "$test_tmp/make.err") <(sort "$test_tmp/mosix-make.err")
			;;
		*) assert_match "$(cat "$test_tmp/mosix-make.err")" 'part.mk:3: 2.o\] Error 3' ;;
		esac
	done
	wait_for 5 eval '[ -z "$(lab sh n1 mosixctl ps --all | tail -n +2)" ]'
}
try "a recursive project of which a part fails" project

# A job's /run is empty.
places() {
	lab push n1 - /home/alice/where.mk <<<'all: ; @test -e /run/mosix/guest.sock && echo plain || echo job'
	assert_eq "$(on_n1 mosix-make -f where.mk)" job
	assert_match "$(on_n1 mosix-make --local sudo -f where.mk 2>&1)" $'everything runs here.*\nplain$'
	assert_match "$(on_n1 env MOSIX_CONTROL=/run/nothing mosix-make -f where.mk 2>&1)" \
		$'everything runs here.*systemctl start mosixd.*\nplain$'
}
try "make runs plainly with --local, and if no job can start" places

background() {
	lab push n1 - /home/alice/background.mk <<-'MK'
		all: start; @kill -0 $$(cat pid) && echo alive; exit 3
		start: ; @(until [ -e go ]; do sleep 0.05; done; echo done >result) >/dev/null 2>&1 & echo $$! >pid
	MK
	on_n1 rm -f go result
	assert_eq "$(on_n1 timeout 100 sh -c '{ mosix-make -f background.mk 2>/dev/null; echo $?; } | xargs')" "alive 2"
	nap 2 # an ordinary job's last processes get one second
	on_n1 touch go
	wait_for 10 on_n1 test -s result
}
try "a recipe's background process outlives the recipe and make, and nobody waits for it" background

appends_to_log() {
	lab push n1 - /home/alice/log.mk <<-'MK'
		all: ; @echo first; until grep -q first make.log; do sleep 0.05; done; echo FAILED >>make.log; echo the last line
	MK
	assert_eq "$(on_n1 sh -c 'mosix-make -f log.mk >make.log; xargs <make.log')" "first FAILED the last line"
}
try "make's output does not overwrite what a recipe appends to the same file" appends_to_log

output_lost() {
	lab push n1 - /home/alice/lost.mk <<-'MK'
		all: ; @(until [ -e over ]; do sleep 0.05; done) >/dev/null 2>&1 & echo result
	MK
	assert_eq "$(on_n1 sh -c 'mosix-make -f lost.mk >/dev/full 2>/dev/null; echo $?; touch over')" 2
}
try "... but output that could not be written still fails the build" output_lost

sanitized() {
	lab push n1 - /home/alice/sanitized.mk <<-'MK'
		all: checked; @./checked && $(MAKE) -s -f sanitized.mk checked
		checked: ; @echo 'int main(void) { return puts("passed") < 0; }' | gcc -include stdio.h -fsanitize=address -xc -o $@ -
	MK
	assert_eq "$(on_n1 sh -c 'rm -f checked; mosix-make -f sanitized.mk')" passed
}
try "a recipe can run a program with sanitizers" sanitized

inherited() {
	lab push n1 - /home/alice/inherits.mk <<-'MK'
		both: first second
		first second: ; @sh -c 'read -r word <&4; echo $@ $$word >&3'
		mounts: ; @sort own/covered
	MK
	assert_eq "$(on_n1 bash -c 'mosix-make -f inherits.mk 3>&1 4< <(seq 2)' | xargs)" "first 1 second 2"
	assert_eq "$(on_n1 unshare -cm --keep-caps sh -ec 'mkdir -p own; echo outside >own/covered; mount -t tmpfs none own
		echo inside >own/covered; mosix-make -f inherits.mk mounts')" inside
}
try "lines get make's further descriptors and its own mounts" inherited

nodes() {
	on_n1 sh -c 'mkdir -p own && cat >own/gcc && chmod +x own/gcc' <<-'SH'
		#!/bin/sh
		grep -q " / fuse" /proc/mounts && echo away
	SH
	lab sh n1 sh -c 'rm -f /run/mosix/history/*'
	assert_eq "$(on_n1 mosix-make --nodes n3 -v -f - <<<'all: ; @own/gcc probe >/dev/null; own/gcc' 2>"$test_tmp/err")" away
	assert_match "$(cat "$test_tmp/err")" 'n3'
	assert_status 125 on_n1 mosix-make --nodes frob
	assert_status 125 on_n1 env MOSIX_CONTROL=/run/nothing mosix-make --nodes n3
	assert_status 125 on_n1 mosix-make --local
}
try "--nodes chooses the nodes of the compilers, which also leave after a short probe" nodes

# Exactly as many lines as -j allows run at once, across two levels of make. Each line waits until three have begun.
slots() {
	cat >"$test_tmp/slots.mk" <<-'MK'
		N = 1 2 3 4
		all: sub1 sub2
		sub1 sub2: ; @$(MAKE) -s -f slots.mk $(N:%=$@.%)
		line = @perl -e '$$| = 1; print "+\n"; open F, ">slot.$@"; do { select undef, undef, undef, 0.2 } while (() = glob "slot.*") < 3; print "-\n"'
		sub1.%: ; $(line)
		sub2.%: ; $(line)
	MK
	lab push n1 "$test_tmp/slots.mk" /home/alice/slots.mk
	on_n1 sh -c "rm -f slot.*; mosix-make -s -j3 -f slots.mk" >"$test_tmp/out"
	assert_eq "$(awk '/\+/ { n++ } /-/ { n-- } n > m { m = n } END { print NR, m }' "$test_tmp/out")" "16 3" \
		"lines of output, most at a time"
}
try "the jobserver counts jobs" slots

# Builds a chain of quick targets, each from the previous one. No target may be older than its source.
times() {
	local last=12
	! campaign || last=40
	cat >"$test_tmp/times.mk" <<-MK
		last: f.$last
		f.0: ; @touch \$@
		\$(foreach i,\$(shell seq 1 $last),\$(eval f.\$(i): f.\$(shell expr \$(i) - 1) ; @sort \$\$< >\$\$@))
	MK
	lab push n1 "$test_tmp/times.mk" /home/alice/times.mk
	on_n1 sh -c 'rm -f f.*; mosix-make -f times.mk'
	on_n1 make -q -f times.mk
	on_n1 mosix-make -q -f times.mk
	on_n1 touch f.$((last - 5))
	assert_eq "$(on_n1 mosix-make -n -f times.mk | wc -l)" 5 "targets to rebuild"
	assert_status 1 on_n1 mosix-make -q -f times.mk
}
try "file timestamps are as make expects" times

# After ^C on make's terminal, or a signal to make alone, all jobs end and their targets are deleted.
interrupted() {
	cat >"$test_tmp/interrupt.py" <<-'PY'
		import os, pty, signal, sys, time
		how = sys.argv[1]
		open("int.mk", "w").write("all: w1 w2 w3\nw%:\n\t@perl -e 'open(F, \">$@\"); sleep 100'\n")
		def run(make):
		    for i in "123":
		        if os.path.exists("w" + i):
		            os.unlink("w" + i)
		    pid, fd = pty.fork()
		    if pid == 0:
		        os.execvp(make, [make, "-j3", "-f", "int.mk"])
		    end = time.monotonic() + 20
		    while not all(os.path.exists("w" + i) for i in "123"):
		        assert time.monotonic() < end
		        time.sleep(0.02)
		    if how == "key":
		        os.write(fd, b"\x03")
		    else:
		        os.kill(pid, signal.SIGTERM)
		    text = b""
		    while True:
		        try:
		            data = os.read(fd, 1000)
		        except OSError:
		            break
		        if not data:
		            break
		        text += data
		    status = os.waitpid(pid, 0)[1]
		    # The status depends on whether make first notices the signal or the end of its children.
		    assert status in (signal.SIGINT, signal.SIGTERM, 2 << 8), status
		    assert b"Deleting file 'w1'" in text, text
		    assert not [i for i in "123" if os.path.exists("w" + i)], text
		run("make")
		run("mosix-make")
	PY
	lab push n1 "$test_tmp/interrupt.py" /home/alice/interrupt.py
	on_n1 timeout 60 python3 interrupt.py "$1"
	wait_for 5 eval '[ -z "$(lab sh n1 mosixctl ps --all | tail -n +2)" ]'
}
try "^C ends make and all of its jobs" interrupted key
try "SIGTERM to make ends make and all of its jobs" interrupted signal

try "nothing is left" wait_for 10 no_leftovers
