#!/bin/bash
# Checks jobs that watch regular files with epoll, which Linux allows on FUSE but not on a local disk.
# everyday: a job comes home with a watch like those of Go; one that waits for a file stays away, and explain says so
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
. "${0%/*}/stages.sh"
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/epoll.t*"'

watch() { # EVENTS
	echo "from select import *
file = open('file', 'w+'); gone = open('gone', 'w+'); os.remove('gone'); r, w = os.pipe(); watched = epoll()
watched.register(file, $1); watched.register(gone, EPOLLIN | EPOLLET); watched.register(r, EPOLLIN); watched.poll()"
}

edges() {
	start '-n n2' "$(watch 'EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET')" \
		'os.write(w, b"x"); print(watched.poll() == [(r, EPOLLIN)])'
	wait_for 60 here mosixctl checkpoint "$job" saved
	wait_for 60 here sh -c "mosixctl migrate $job n1 2>told"
	assert_match "$(here cat told)" 'no longer watch files on a local disk'
	ends_with 1 True
	assert_eq "$(here mosix-run -n n1 --restore saved)" True
}
try "a job with edge-triggered watches comes home, and is restored there, with its other watches" edges

levels() {
	local reason='waits for the file /.*/file with epoll.*cannot come home'
	start '-n n2' "$(watch EPOLLIN)" 'print((file.fileno(), EPOLLIN) in watched.poll()); file.close()' pass
	explains "$reason"
	refused "$reason" mosixctl migrate "$job" n1
	refused "$reason" mosixctl park "$job"
	wait_for 60 here mosixctl checkpoint "$job" saved
	refused 'waits for a file with epoll' mosix-run -n n1 --restore saved
	job_move "$name" n3
	go_on 1
	job_move "$name" n1
	ends_with 2 True
}
try "a job that waits for a file moves only between other nodes until it has closed the file" levels

# Redis saves its data in such a child.
reused_number() {
	start '-n n2' "import select; r, w = os.pipe(); watched = select.epoll(); watched.register(r, select.EPOLLIN)
ready, done = os.pipe(), os.pipe()
if not os.fork():
    os.dup2(os.open('file', os.O_RDWR | os.O_CREAT), r); os.write(ready[1], b'x'); os.read(done[0], 1); os._exit(0)
os.read(ready[0], 1)" 'os.write(w, b"x"); os.write(done[1], b"x"); print(watched.poll() == [(r, select.EPOLLIN)], os.wait()[1])'
	job_move "$name" n1
	ends_with 1 'True 0'
}
try "a child's file under the number of its parent's watched pipe keeps no job away" reused_number
