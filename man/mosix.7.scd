mosix(7)

# NAME

mosix - a cluster of Linux machines that works like one

# DESCRIPTION

MOSIX runs ordinary, unmodified programs on any node of a cluster and moves them between nodes while
they run. To its user, a program behaves as if it had never left: its terminal, signals, exit
status, paths, files and process IDs stay the same.

```
$ mosix-run ./simulate &
$ mosixctl migrate $! n3
moved 1.17 n1 → n3, downtime 23 ms, total 120 ms, 1.2 MiB
$ fg
```

# CONCEPTS

*Node*
	A machine in the cluster. Each node has a number and a name, and runs *mosixd*(8).
	*mosixctl init* and *mosixctl join* make a machine a node.

*Job*
	A program started by *mosix-run*(1), together with all processes that it creates. A job has
	a cluster-wide number of the form _HOME.NUMBER_, such as *1.17*, and moves as a whole.
	With *mosix-run --spread*, its processes leave one by one instead; *mosix-spread*(7) says
	what else differs then.

*Home*
	The node on which a job was started. The job sees the files of its home wherever it runs.
	The home must approve each move of the job. A job ends when its home goes down, unless it is
	detached (see *mosixd*(8)).

*Guest*
	A job that runs on a node other than its home.

*Deputy*
	The *mosix-run* process at home, which represents the job to the shell. It passes signals
	and input to the job, and returns the job's output and exit status. The job ends when its
	deputy ends.

*Move*
	The transfer of a running job to another node. The source copies the job's memory to the
	destination while the job runs. It then freezes the job, and sends the memory that has
	changed and the rest of the job's state. The time for which the job is frozen is its
	_downtime_. The home then commits the move, which starts the copy at the destination and
	removes the copy at the source. If anything fails before the commit, the job continues on
	the source. Two copies never run at the same time.

	Such a _live_ move is the default. A _stopped_ move freezes the job before it sends any
	memory; see _live_ in *mosixd.conf*(5).

*/mfs*
	The cluster file system. It shows the files of every node as _/mfs/NODE/path_, and users
	access them with their own permissions (see *mount.mfs*(8)). On node 1, _/mfs/1_ is a
	symbolic link to "/".

# WHAT A JOB SEES

Each job runs in its own container.

- "/" is the root directory of the home node, with all file systems that are mounted there. The job
  accesses it directly at home, and over the network on other nodes. Automounters work. Any other
  file system that the home mounts later appears in the job a moment afterwards; see LIMITS.
- Other nodes cannot use a FUSE mount that admits only its owner, as *sshfs*(1) and rclone make by
  default; mount it with *-o allow_root*. Until then that user's jobs stay at home, as *explain* says. A
  job for which the user names nodes (*-n*, *--on*) still leaves, unless its directory, its output or
  a word of its command lies in the mount. The same holds for the mounts of desktops and AppImages. A
  job that is away, or was queued before the mount, gets "Permission denied" there.
- _/proc_ shows only the processes of the job, and a move does not change their IDs. The program and
  its parent have IDs of the home (PROCESSES in *mosix-run*(1)). The IDs of the other processes
  start at a random number, and mean something only to jobs.
- *kill*(2) reaches the processes of the home, with the rights of the job's user, and those of the
  user's other jobs. So a PID file keeps a second job from starting the same server. The call fails
  with EPERM for a process of another user's job, and if a detached job signals a process of the
  home. It does so too if the other job's node is dead, or does not answer for a minute.
- _/dev/shm_ is private to the job. *mosix-run* warns if the command line names files in the
  _/dev/shm_ of the home. When the job ends or is killed, the files, directories and symbolic links
  in its own go to that of the home, without set-ID bits; hard links become copies, and semaphores
  are dropped. Directories of the same user are merged, and any other name that is taken becomes
  _NAME.job-JOB_. Files that the home's _/dev/shm_ cannot take go to _dev-shm.job-JOB_ in the directory
  where the job was started. The user is told of either. A job that is killed while it is parked
  loses these files.
- _/dev_ contains null, zero, full, random, urandom, tty and the job's terminals.
- _/run_ is the job's own, so the job cannot talk to the daemons of the host. _/run/lock_ and
  _/run/user/UID_ are those of the home.
- The home answers lookups of users and groups, from whichever source it uses, such as LDAP.
  _doc/manual/nfs-and-ldap.md_ has the limits.
- _/sys_ belongs to the node where the job runs. The host name is that of the home node.
- The network also belongs to the node where the job runs, unless the job has its own (*mosix-run
  --net*). It then has a private loopback device, and the device _eth0_ with one IPv4 and one IPv6
  address that never change. It may listen on any port, and it uses the name servers of its home.
- A job without its own network comes home when it connects or sends to a server on the home's
  loopback or at one of its unix sockets, such as a database, *ssh-agent* or *tmux*. It also comes home to listen.
  The call waits meanwhile. *mosixctl explain* says why the job came, and balancing then leaves it
  there for at least 10 minutes. If the job cannot come, *mosix-run* says so, and the call goes on
  where the job is. A job that its user has put on a node (*-n*, *-r*, *mosixctl migrate*) can listen
  there, and prefers that node's servers. Any job comes home when it has waited for a few seconds to
  open a named pipe, to lock a directory, and to map a file that another node writes.
- Set-user-ID bits, set-group-ID bits and file capabilities have no effect.
- System calls whose state cannot move fail as if the kernel lacked them: io_uring, mq_open, keyctl,
  bpf, userfaultfd, fanotify, perf events, memfd_secret and Landlock. The same applies to multipath
  TCP. Programs that have a fallback use it. A job that is bound to its home (*mosix-run -h*) can
  use all of them.

# LIMITS

## Numbers of jobs

*mosix-run* refuses a job beyond one of these limits at once, and names the limit:

- A home has up to 16,384 jobs that have started, and 4,096 of one user.
- Up to 8,192 commands wait for jobs at a home, and 2,048 of one user. Each *mosix-run* without *-d*
  counts, also while its job is in the queue.
- A home's queue holds 1,000,000 jobs and 1 GiB of their descriptions, such as arguments and
  environments. One user may have 200,000 jobs and 256 MiB there.
- A node runs up to 8,192 jobs. By default, 100 of them may come from other homes (_max_ in
  *mosixd.conf*(5)).
- A node takes no job while *mosixd*(8) is short of file descriptors, or while the machine has more
  than nine tenths of _kernel.threads-max_ threads.

Beside its program, a running job takes about 1.5 MiB, six threads and three descriptors of *mosixd*
on its node. A waiting *mosix-run* takes three descriptors at home. On a node with 1,000 jobs, a new
*inotify*(7) watch may get its first events from other nodes some seconds late.

*mosixctl ps* lists any number of jobs. *top* and *mon* may leave out those beyond the first 6,000.

## Where "this machine" is not home

A job on another node does not come home for the following:

- a named pipe that it opens without waiting for the other end (O_RDWR, O_NONBLOCK), or that only
  the job had open when it left; balancing leaves such a job at home and other moves warn, unless the
  job has one descriptor that only reads the pipe and one that only writes it;
- a datagram that it sends to a unix socket by *sendmsg*(2) without *connect*(2), which fails;
- any call of a 32-bit program;
- a name server on loopback, if the node has one too.

Some UDP datagrams for a server on home's localhost cannot be held back:

- those of *sendmsg*(2) without *connect*(2), if the socket is not bound or the user has put the job
  on its node (Node.js sends this way, from a bound socket);
- those of *sendto*(2) beyond 100 a minute, if the user has put the job on its node (other jobs come
  home if they send that many, to whichever address).

They reach the node's own server, if it has one. Otherwise they are lost: *mosix-run* says so within
about a second, and the job comes home.

Signals reach the home only by *kill*(2) with the ID of one process, not by a process group or a
pidfd. A program that looks for a process in _/proc_, as *ps*(1) and *start-stop-daemon*(8) do, does
not find those of the home or of other jobs. Of a job's processes, a program that is no job finds
only the first; so do not start a server as a job (*pg_ctl start*) and then again without
*mosix-run*. Jobs miss the processes that another job starts after its first 130,000.

The jobs of one home have separate blocks of PIDs. With the usual _kernel.pid_max_ of 4194304, a
block lasts for 114,000 processes and threads if home has no other job, for 3,000 beside 100 jobs,
and for 300 beside 1,000. Two jobs can have the same PID if one outgrows its block, if one is
restored from a checkpoint, or if home itself starts a million processes while they run. A call may
then miss its process, or reach another one of that user. Jobs of different homes can always have
the same PIDs; use *mktemp*(1) to name files in a directory that they share.

A signal that arrives in the first microseconds of such a *kill*(2) makes it fail with EINTR, if its
handler lacks SA_RESTART. Away from home, the same holds for *connect*(2), *bind*(2),
*listen*(2), *sendto*(2) with an address, *flock*(2), a shared *mmap*(2) of a file,
and *fstatfs*(2) in a job that has moved with *tail -F*.
If the node allows no real-time threads, the signal may also arrive milliseconds later,
and the node's log warns. *mosix-run --no-tether* avoids such errors.

When the caller of *mosix-run* ends, *getppid*(2) gives 1, even if a subreaper has adopted
*mosix-run*. The parent of a restored job does not end.

A job's output reaches a pipe or terminal before *mosix-run* exits, but may arrive after the job's
later changes to files and locks. So jobs that take turns at one pipe with *flock*(1) can still mix
their lines; let them append to a file.

## Jobs that listen

Unless a job has its own network, it listens on the node where it runs. So balancing
leaves it there while it holds a TCP listener, a UDP socket with a port and no peer, or a unix socket
that waits at a name. *mosixctl explain* names the socket. *mosixctl migrate* moves such a job with a
warning. A drain, an expel or a shortage of memory moves it too. Then *mosix-run* and the node's log
warn.

When such a job leaves home, the home forwards the TCP ports on which it listens at that moment, 64
at most. Clients at home still reach it through localhost (127.x.x.x or ::1), also after further
moves. Clients that use another address or machine, UDP or a unix socket do not; *mosix-run -p* keeps
a port for other machines. Clients are refused while the job moves back home, and a restart of
*mosixd*(8) resets their connections.

## Where a job starts

A program may have been built for the CPU of its home, as by *gcc -march=native*. So a job starts
only on nodes whose CPUs have all instructions of home's. The lines of *mosix-make* and the
processes that leave a job with *--spread* may be compilers that build for their own CPU, so their
nodes must have no further instructions either.

This does not apply if the user names nodes, even as *--on all* or *--nodes all*, or if home has
*any_cpu* in *mosixd.conf*(5). A job also takes a lesser CPU if no other node has its memory or
CPUs, or if home is drained and no other node can take it. A job of the queue waits for a node that
is busy or down, but not for one that is drained or blocked. A node's whole memory counts here,
including what the system and other programs use. So a job that declares nearly all of it may wait
for ever, and *mosixctl explain* then names the node that it avoids. If a job dies of SIGILL or
exits with 132 on a node that lacks instructions, its user is told which.

## What prevents a move

A job cannot move while it holds any of the following. *mosixctl explain* names the obstacle, except
for AMX and syscall user dispatch, which only a move finds. A refused move does not affect the job.

- unless the job has its own network: a TCP connection to others, a socket bound to an address of the
  node, a UDP socket with unread datagrams, or urgent data or more than 1 MiB that is unread in TCP
  connections that have ended;
- unless the job has its own network: a TCP connection to itself that is not on loopback, that one
  end has shut down, or that holds more than its reader's buffer takes (other connections to itself
  move, if their ports are free at the destination and at most 1 MiB is unread in all);
- a UDP socket with the option UDP_CORK;
- at home, an *inotify*(7) watch on a file system that was automounted, or mounted after the job's
  start;
- a vsock, SCTP or ping socket, or another unusual kind of socket;
- a unix socket with a connection that the job has not yet accepted, or with a file descriptor that
  it has not yet received;
- a unix socket with an unread message that has credentials (SO_PASSCRED), that is an empty
  datagram in a socket pair, or that comes from a named socket which the job does not hold;
- a unix socket that held an empty datagram at a checkpoint or failed move, until it is read empty;
- a listening unix socket whose name was removed;
- a unix socket whose other end is outside the job (connections to SSSD and winbind do not count,
  because the C library reconnects);
- an inherited descriptor that cannot travel (see *mosix-run*(1));
- a named pipe that a process outside the job also has open;
- a device other than those in the job's _/dev_;
- an open _/dev/tty_ that refers to the job's own terminal (a move waits briefly for the job to
  close it);
- a deleted directory, a deleted file that takes more than 1 GiB, or a file below _/proc/PID/task_;
- another user's file that the job's user may not use as the move needs: a deleted file that the job
  cannot read, a named pipe that the user may not both read and write, or a file that has lost one
  of several names and that the user may not link under that name again;
- a deleted file that a process outside the job also has open, if either of them can write to it;
- a shared mapping of a file, if a process outside the job maps the file on the same node, either of
  them has opened it for writing, and no process holds an *fcntl*(2) lock on it;
- an open SQLite database, or an empty file that SQLite may have opened as one (see
  *mosix-consistency*(7));
- a file descriptor for io_uring, userfaultfd, perf events or a similar kernel object;
- secret memory, hugetlb pages, or AMX registers that are in use;
- a thread that handles its own system calls (syscall user dispatch), as in Wine;
- a process that was started by *linux32* or *setarch*, is traced by a debugger, or has namespaces
  of its own;
- a timer that signals a thread which has ended, a pidfd of a single thread, or a pending SIGTRAP;
- a child of *vfork*(2) that does not execute a program within a second;
- *inotify*(7) events that the job does not read, or a lease that it was asked to give up;
- a process whose session does not come from its present parent, such as a daemon that a subreaper
  has adopted, or whose process group was left by its leader.

Locks (*flock*(2), *fcntl*(2)) move with the job, and are never free during the move. Away from
home they can be lost like all locks in _/mfs_ (*mosix-consistency*(7)). An exclusive lock or a
write lock prevents a move in these cases:

- it is a POSIX lock (F_SETLK, *lockf*(3)) at home, and several of the job's processes have such
  write locks on the file;
- the job has the file open twice, or holds several kinds of lock on it;
- the file is deleted, is not a regular file, or belongs to the job alone, as in _/dev/shm_.

Such a lock comes home, and a POSIX lock leaves home, only if the file is the user's own, and lies
on a local disk or a tmpfs.
No other program may have the file open, not even to wait for the lock, and a mapping of the file may
count as such a use. *mosixctl explain* does not know this beforehand. Up to 256 programs that open
the file during the move wait until it has ended; further ones get EPERM.

A job does not move while a 32-bit process of it has a POSIX lock of any kind on a file that it has
mapped. *mosixctl explain* does not know this either. A restore ends such a lock, with a warning.

Away from home, *epoll*(7) accepts a regular file, which it refuses on a local disk. A job that
watches one can neither come home nor be parked, unless the watch has EPOLLET and lacks EPOLLONESHOT,
as in Go. The move then drops the watch with a warning. Its one event is lost if the job has not
collected it, and a later *epoll_ctl*(2) for that file fails with EPERM.

A job also cannot move while it reads a directory (as *find*(1) and *rm -r* do). A move waits up to
two seconds for such an obstacle to end. A job with its own network also cannot move while a
connection to itself that it has closed still has data to deliver.

A job keeps its open files, whatever happens to their names. However, the job may be unable to move
while the name of an open file refers to a different file, for example after a log rotation. The
error message names the file.

## What the destination needs

Jobs move only between nodes with the same kind of CPU. The destination must have all CPU features
of every node on which the job has run. It must also have the same registers, and no more: a
program reserves room for them when it starts. So jobs move in neither direction between a CPU with
AVX-512 and one without. The same holds for checkpoints. Flags of the BIOS, the kernel or a
hypervisor do not count. *mosixctl check* names the nodes that cannot exchange jobs.

Before a move begins, the destination must have enough free memory for the whole job. Its
_kernel.pid_max_ must lie above the job's process IDs.

## What a move changes

After a move, *tail -F* may report that its file "has been replaced" and print it again, because the
device number has changed. So balancing leaves such a job at home, as it does one that listens. With
*--no-tether*, *tail -F* gives its file up at the first rotation away from home, and the move warns.

Linux starts the CPU times of a moved process at zero. MOSIX adds the earlier times to what the
process reads by *clock*(3), *clock_gettime*(2), *getrusage*(2) and *times*(2). For that it changes
three instructions in the process's copy of glibc and the vDSO, and maps a little code. *getrusage*(2)
may gain 20 ms in each move. The move warns if it leaves out a 32-bit process, or threads
beyond 1800. The following lack the time before the last move; *mosixctl ps* shows the total.

- _/proc_ (*top*(1), psutil), and the clocks of other processes, including a child's for *time*(1);
- RLIMIT_CPU and timers for an absolute CPU time, which therefore expire late (the move warns of
  the limit);
- a program that the process executes after the move, and calls by *syscall*(2);
- *getrusage*(2) and *times*(2) in a program that does not link glibc dynamically, or is in Go;
- the clocks of threads in a program that uses neither glibc nor musl;
- all clocks with *mosix-run --no-tether*.

A child that has dumped core just before a move reports its signal, but not the dump (WCOREDUMP).
The move warns of that.

A child of *vfork*(2) reads the earlier times of its parent until it executes a program.

*CLOCK_MONOTONIC* and *CLOCK_BOOTTIME* keep running during a move. After a restore from a checkpoint
they continue where they were saved.

A timer that expires during a move sends its signal afterwards. If several timers of a process share
one signal, such a move may fail, or their signals may merge into one.

A deleted file that is still open moves as a copy, which has a different inode number and belongs to
the job's user. If that user cannot create files in its directory, as with a library that an upgrade
has replaced, _/proc_ shows the copy below _/dev/shm/.deleted_, and it counts as the job's memory.
The same holds if the job comes home with such a file on a later mount or an automount.

A TCP connection that has ended keeps its unread data and its outcome. An error that the job has not
collected becomes ECONNRESET or ECONNREFUSED. Unless the job has its own network, the addresses become
loopback addresses, perhaps with another local port. A unix socket whose name was removed no longer reports that name.

The move warns when a deleted file, a connection of the node or a unix socket changes in one of these
ways. Its warnings go to *mosixctl migrate*, or else to *mosix-run*, and to the log.

If a job has started a session on a terminal that it created itself (*script*, *tmux*, *expect*),
only the session leader can open _/dev/tty_ after a move. The other processes keep the terminals
that they already have open. This limit does not apply to the job's own terminal.

## Jobs with their own network

- All traffic with the outside passes through the home, and those connections end if the home goes
  down.
- Jobs of different homes reach each other only through published ports.
- The job reaches a service on the home's 127.0.0.1 only if *mosix-run --home-port* names its TCP
  port. It reaches none on ::1 or at an abstract unix socket.
- A TCP connection to the host name reaches the home, or the job itself if no server at home has that
  port. A TCP socket that the job binds to an IPv4 address of the home gets the job's address.
- Broadcast and multicast do not reach other jobs or machines. Nor can the job reach link-local
  addresses, such as a cloud's metadata service.
- The requests that arrive during a move reach the server all at once, and away from home each
  write to a log waits for the home. Apache's event module closes idle connections when all its
  threads are busy, so give it more threads than it has clients, and set *BufferedLogs On*.
- A server that listens only on 127.0.0.1 or ::1 gets the TCP connections that reach its published
  port from the home and its jobs, in the same version of IP. Other machines are refused, and UDP does
  not reach it. The job cannot move while such a connection waits to be accepted.
- Replicas answer on the home's ::1 only if their port is published on that very address.
- A client that connects to a published port from loopback or from a job of the same home appears
  to the server as the gateway (see _pool_ in *mosixd.conf*(5)). Other clients keep their addresses.
- TCP connections use neither timestamps nor ECN.
- The home forgets a UDP client after 30 seconds of silence, as any NAT does
  (_net.netfilter.nf_conntrack_udp_timeout_). A later answer does not come from the published port.
- A move can reorder datagrams. Datagrams are lost if more than 16 MiB arrive while a move has
  frozen the job, if a *mosix-relay*(8) is killed, or if a link is cut for long.
- Connections that the job has closed before a move deliver their remaining data from the former
  node, until they have been silent for 150 seconds. That data is lost if this node, or a relay on
  the way, dies in the meantime.
- A job that is restored from a checkpoint finds its connections to the outside reset.
- The requests in progress on a replica fail if it crashes or is killed with SIGKILL.

## Files away from home

Creating many small files is much slower on another node than at home, so load balancing keeps such
jobs near their files. *mosix-consistency*(7) describes when nodes see each other's changes, and
*mosix-mfs*(8) lists the system calls that behave differently.

A file's device and inode numbers are not the same at home and on other nodes. A move waits while a
program walks or copies a tree, and while *cp*(1) or *mv*(1) checks and opens a file. A program that
compares these numbers over a longer time may take the file for another one: *xz*(1) then keeps its
input and warns, and a script that compares the results of *ls -i* or *stat*(1) gets no warning. A
move can also defeat the check by which *split*(1) refuses to overwrite its own input. For SQLite and
Fortran, see *mosix-consistency*(7).

Away from home, *rm*(1) and *cp*(1) may report another error for a file in a directory that the user
may not search. And if a job takes away the right to search a directory, the names that its node has
cached there work for some milliseconds more, because Linux drops none while *chmod*(2) holds the
directory. So *chmod a-x . FILE* may succeed instead of failing for FILE.

_/usr_, _/etc_ and _/opt_ are separate mounts in a job whose user can change nothing there. So
*rename*(2) and *link*(2) across their edge fail with EXDEV instead of EACCES or EPERM.
*sealed_trees* in *mosixd.conf*(5) turns this off.

Away from home, those trees share one device number, and all other files of the home share another.
That misleads *find -xdev* and the option *--one-file-system* (*-x*) of *rm*, *cp*, *du*, *rsync* and
*tar*. If *mosix-run* finds such an option in its command, it keeps the job at home, or warns if you
have asked for other nodes. If one of these programs runs elsewhere, as from a script, it fails with
"Invalid cross-device link" at each mount that it should skip, and it skips those trees.
*mosix-run* warns of both; run such a job with *-h*.

Nothing stops other programs that compare device numbers, a walk that follows a symbolic link into
another file system (*find -L*), or one that enters a mount within those trees.

Away from home, inode numbers have 64 bits. There, *stat*(2) fails with EOVERFLOW in 32-bit programs
that were built without large file support.

Programs that watch files with *inotify*(7), such as *tail -f*, receive events on every node. They
receive the events for changes made during a move as soon as they resume. These limits apply:

- GNU *tail* polls instead if it starts away from home, so *tail -F* notices a rotation some seconds
  later.
- Away from home, opening or reading a file generates no event.
- Away from home, a new name generates IN_ATTRIB instead of IN_CREATE if a program on the node has
  found it before the event arrives.
- After a move, a program may receive its most recent events a second time. Away from home, a new
  watch may likewise report changes from just before it. Other watchers of that file or directory
  on the node receive those events too.
- Events may arrive late during the first second after a program adds a watch or arrives on a node
  other than its home.
- Each user can watch 10,000 files and directories on other nodes.
- Other nodes receive no events for files that are not on ext4, xfs, btrfs, f2fs or tmpfs at home.

A job reaches the files of other nodes through *mosix-mfs*(8). If that process crashes or hangs,
open files fail with ENOTCONN on some kernels (see REQUIREMENTS).

## Later mounts

At home, a job does not get a later mount of _/mfs_ or of a single file. If its user cannot reach a
new mount, the job does not get it before the home mounts or unmounts something else. On other
nodes, a job misses later mounts and automounts below a directory in _same_trees_
(*mosixd.conf*(5)).

A job at home keeps a file system that the home has unmounted, and so keeps its device in use. It
lets go of a later mount within a minute of its last use, unless another mount has covered it. It
keeps the file systems of its start until it ends or moves.

## Devices

Only a job that is bound to its home (*mosix-run -h*) can use a GPU or another device that its user
may open. It sees the _/dev_ of its home, but has its own terminals and _/dev/shm_. It cannot be
saved while it uses such a device. It also has the System V IPC of its home, so use *-h* for X11
programs: in other jobs, their windows may show wrong pixels.

## Trust

All nodes that have the cluster key trust each other: root on one node is root on all of them. Each
user must have the same user ID on every node.

# REQUIREMENTS

MOSIX needs Linux 6.7 or newer on x86-64, control groups v2, and *criu*(8) 4.1 or newer.
_doc/manual/versions.md_ says which criu each kernel needs, what newer versions add, and what jobs
lack on nodes with an older MOSIX.

The nodes reach each other only over IPv4. Jobs can use IPv6 too.

Jobs with their own network need TUN devices, and on their home nftables with NAT.

# FILES

_/usr/share/doc/mosix/doc/manual_
	The manual, with a tutorial, recipes and troubleshooting. Paths that begin with _doc/_ lie
	in _/usr/share/doc/mosix_, or in the sources.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-sim*(1), *mosixd*(8), *mosix.map*(5), *mosixd.conf*(5),
*mount.mfs*(8), *mosix-checkpoints*(7), *mosix-consistency*(7), *mosix-spread*(7), *mosix-web*(7)
