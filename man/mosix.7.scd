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
	A machine in the cluster, with a number and a name. It runs *mosixd*(8).

*Job*
	A program started by *mosix-run*(1), with all its descendants. It has a cluster-wide number
	_HOME.NUMBER_, such as *1.17*, and moves as a whole, unless it has *--spread* (see
	*mosix-spread*(7)).

*Home*
	The node on which a job was started. The job sees the files of its home wherever it runs.
	The home must approve each move of the job. A job ends when its home goes down, unless it is
	detached and runs on another node (see *mosixd*(8)).

*Guest*
	A job that runs on a node other than its home.

*Deputy*
	The *mosix-run* process at home, which represents the job to the shell. The job ends when
	its deputy ends.

*Detached job*
	A job without a deputy (*mosix-run -d*). It outlives your logout.

*Balancing*
	MOSIX moves jobs by itself, to nodes with less load or more memory.

*Parked job*
	A job that is saved on its home's disk until there is room for it.

*Move*
	The transfer of a running job to another node. By default its memory is copied while it runs
	(_live_ in *mosixd.conf*(5)). It is then frozen for its _downtime_, until the home commits
	the move. If anything fails before that, the job continues where it was. Two copies never
	run at the same time.

*/mfs*
	The cluster file system. It shows the files of every node as _/mfs/NODE/path_, and users
	access them with their own permissions (see *mount.mfs*(8)). On node 1, _/mfs/1_ is a
	symbolic link to "/".

# WHAT A JOB SEES

Each job runs in its own container.

- "/" is the root directory of the home node, with all file systems that are mounted there.
  Automounters work. Any other file system that the home mounts later appears in the job a moment
  afterwards; see LIMITS.
- Those files have the device and inode numbers that they have at home, on every node. For that,
  MOSIX maps a little code into each process that runs elsewhere, and changes a few instructions in
  its C library.
- Other nodes cannot use a FUSE mount that admits only its owner, as *sshfs*(1), rclone and AppImages make.
  That user's jobs then stay at home, as *mosixctl explain* says, until you mount it with *-o allow_root*.
  A job that is away nevertheless gets "Permission denied" there.
- _/proc_ shows only the processes of the job, and a move does not change their IDs. The program and
  its parent have IDs of the home (PROCESSES in *mosix-run*(1)). The IDs of the other processes
  start at a random number, and mean something only to jobs.
- *kill*(2) reaches the processes of the home, with the rights of the job's user, and those of the
  user's other jobs. So a PID file keeps a second job from starting the same server. The call fails
  with EPERM for a process of another user's job, and if a detached job signals a process of the
  home. It does so too if the other job's node is dead, or does not answer for a minute.
- _/dev/shm_ is the job's own, unless it has *--spread* or *--home-shm*, which *mosix-run*(1) often implies.
  When the job ends, its files there go to the _/dev/shm_ of the home. You are told if one must get another
  name or place. A job that is killed while it is parked loses these files.
- _/dev_ contains null, zero, full, random, urandom, tty and the job's terminals.
- _/run_ is the job's own, so the job cannot reach the daemons whose sockets lie there.
  _/run/lock_ and
  _/run/user/UID_ are those of the home.
- The home answers lookups of users and groups, from whichever source it uses, such as LDAP.
  _doc/manual/nfs-and-ldap.md_ has the limits.
- _/sys_ belongs to the node where the job runs. The host name is that of the home node.
- The network also belongs to the node where the job runs, unless the job has its own (*mosix-run
  --net*). It then has a private loopback device, and the device _eth0_ with one IPv4 and one IPv6
  address that never change. It may listen on any port, and it uses the name servers of its home.
- A job without its own network reaches the servers on its home's loopback and unix sockets, such as a
  database or *ssh-agent*. *mosix-run* carries up to 200 such connections, and they move with the job. The
  server sees the process ID of *mosix-run*. As on a network, a write returns before its data arrive.
- To use such a server, the job moves home instead if it is detached, sends datagrams, passes descriptors as
  *tmux* does, or spends more time on the connection than computing. Any job comes home to listen, to wait at a named pipe, to lock a directory, and to
  map a file that another node writes. *mosixctl explain* says why it came, and balancing then leaves it there
  for at least 10 minutes.
- If the job cannot come home, *mosix-run* says so, and the call goes on where the job is. A job that you have
  put on a node (*-n*, *-r*, *mosixctl migrate*) can listen there, and prefers that node's servers.
- Set-user-ID bits, set-group-ID bits and file capabilities have no effect.
- System calls whose state cannot move fail as if the kernel lacked them: io_uring, mq_open, keyctl,
  bpf, userfaultfd, fanotify, perf events, memfd_secret, Landlock, mseal and pkey_alloc. The same
  applies to multipath TCP, core scheduling and CPUID faulting. Programs that have a fallback use it.
  A job that never moves (*mosix-run -h* or *--resident*) can use all of them. It cannot be saved or
  parked while a process has restricted itself with Landlock, mseal, protection keys, core scheduling
  or CPUID faulting. A restore loses the keys in its keyrings.

# LIMITS

The tables go by symptom, with possible wrong results first. _doc/manual/silent-limits.md_ lists in one
short table those of which no message tells.

_Away_ means on a node other than the home. *mosix-run -h* keeps a job at home, and *--lock* keeps it on
the node where it starts. The warnings of a move go to *mosixctl migrate*, or else to *mosix-run*, and
also to the log.

## Possible wrong results: What a move changes

[[ *If the job*
:< *Then*
|  Reads CPU times
:  *clock*(3), *clock_gettime*(2), *getrusage*(2) and *times*(2) go on after a move. _/proc_ lacks the time
   before it, and so do *top*(1), psutil and *time*(1); *mosixctl ps* shows the total. That time is also
   missing with *--no-tether*, in a program that was executed after the move, for *syscall*(2), and for
   *getrusage*(2) and *times*(2) without a dynamically linked glibc, as in Go.
|  Has RLIMIT_CPU, or a timer for an absolute CPU time
:  It expires late. The move warns of the limit.
|  Uses timers or monotonic clocks
:  A timer that expires during a move signals afterwards. If several timers of a process share a
   signal, their signals may merge into one, or the move may fail. On every node,
   CLOCK_MONOTONIC, CLOCK_BOOTTIME and _/proc/uptime_ are those of the home. Away they lag by the
   time that a message takes, and run at their node's rate, so run NTP on all nodes. They keep
   running during a move, and never go backwards. After a restore, they continue where they were
   saved, and the job's children get the same.
|  Reads the boot ID, or the start time of a process
:  The boot ID is that of its node. After a move or restore, _/proc_ shows that moment as the start.
|  Holds a deleted file
:  It moves as a copy, with another inode number and the job's user as owner. The move warns if the copy
   must lie in the job's memory, as with a library that an upgrade has replaced.
|  Holds an ended TCP connection, or a unix socket whose name was removed
:  The connection keeps its unread data, but may report another error or address. The unix socket no
   longer reports its name. The move usually warns.
|  Writes to a terminal that it has made, before anybody has opened the other end
:  A move or restore drops that input. *openpty*(3) opens both ends.
|  Has stopped a terminal that it has made, with Ctrl-S
:  A move or restore lets the output go on, and drops the echo that was held back.
|  Has a stopped child
:  After a move or restore, the parent gets SIGCHLD again, and *waitpid*(2) with WUNTRACED reports the
   stop again. So balancing does not move such a job.
|  Has a child that has just dumped core
:  The child's status loses WCOREDUMP. The move warns.
|  Watches a regular file with *epoll*(7), which is possible only away
:  A move home drops a watch with EPOLLET, as in Go, and warns. Any other such watch prevents that move.
|  Is a 32-bit program with a POSIX lock on a file that it has mapped
:  A restore ends the lock, with a warning.
|  Moves between CPUs of Intel and AMD
:  Instructions that only estimate, such as RCPPS and RSQRTPS, give slightly different results.
|  Moves to a CPU with other registers
:  Signals and the first call of a library function take up to 2 KiB more stack each, and the first
   use of a library's thread-local variables up to 10 KiB more with AMX. A coroutine's stack may
   lack that room. A static program goes on to get the old _\_SC\_MINSIGSTKSZ_ from *sysconf*(3). A
   signal handler that has switched to another stack may return with wrong vector registers.

## Possible wrong results: Files away from home

[[ *If the job*
:< *Then*
|  Shares or locks a file
:  *mosix-consistency*(7) says when nodes see each other's changes, and how a lock can be lost.
|  Compares device or inode numbers of files that are not its home's
:  A move changes them in the job's own _/dev_, _/dev/shm_ and _/proc_, in _same_trees_, and for
   pipes and sockets. Away, _/proc/self/maps_ and _mountinfo_ show the node's numbers for all files.
|  Compares them with *--no-tether*
:  Away, it sees the node's numbers. All of home's disks are then one
   device, except that _/usr_, _/etc_ and _/opt_ may share a second. Inode numbers have 64 bits, which
   JavaScript and *awk*(1) round. A move changes both, so balancing does not move a job that has a file
   open for update, and other moves warn. Use *-h*.
|  Runs *find -xdev*, or *rm*, *cp*, *du*, *rsync* or *tar* with *--one-file-system* (*-x*), with *--no-tether*
:  If *mosix-run* finds such an option in its command, it keeps the job at home, or warns if you
   have named other nodes. If the program runs away from home, as from a script, it fails with
   "Invalid cross-device link" at each mount that it should skip, and it skips _/usr_, _/etc_ and _/opt_.
   *mosix-run* warns of both. Nothing stops other programs, or a walk that follows a symbolic link.
|  Watches for new files with *--no-tether*, as *tail -F* does
:  After a move it may print its file again, so balancing leaves the job at home. It gives the file
   up at the first rotation away from home, and the move warns.
|  Compares its clock with the times of files
:  The clock is that of its node, and the times come from home. *mosix-run* warns if the job starts on
   or moves to a node whose clock differs by two seconds or more.
|  Is killed while its link is cut
:  It runs until its node hears of that, which can be seconds after the link has returned. Its late writes
   can reach home's files after a cut of a few seconds, and a third node's after one that is shorter than
   the *grace* of *mosixd.conf*(5). So it can write over the files of a job that has taken its
   place; call *mosixctl wait* first.
|  Needs a file system that home has mounted after the job's start
:  At home, the job gets no later mount of _/mfs_ or of a single file. If its user cannot reach a
   new mount, the job does not get it before home mounts or unmounts something else. Away, the job
   misses later mounts and automounts below a directory in _same_trees_ (*mosixd.conf*(5)).
   Until its next move, a new mount has the *noexec* and *nosymfollow* flags of the mount above it, not its own.
|  Watches files with *inotify*(7)
:  It gets events on every node. But away, it gets no event for opening or reading, and none at all
   unless home has the file on ext4, xfs, btrfs, f2fs or tmpfs; *mosix-run* warns of that. A new name
   gives IN_ATTRIB instead of IN_CREATE if a program on the node finds it before the event arrives.
|  Moves with a watch, or makes a new one
:  It gets the events for the changes during the move. A move may repeat the latest events, and away
   a new watch may report changes from just before it. The file's other watchers on that node get
   those events too.
|  Uses a directory that its user may not search
:  Away, *rm*(1) and *cp*(1) may report another error for a file in it. If the job itself removes
   that permission, the names that its node has cached there work for some milliseconds more. So
   *chmod a-x . FILE* may succeed for FILE instead of failing.

## Possible wrong results: Where “this machine” is not home

WHAT A JOB SEES covers _/dev/shm_, and a job that calls a server of its home but cannot come there.

[[ *If the job*
:< *Then*
|  Opens a named pipe without waiting (O_RDWR, O_NONBLOCK)
:  Away, the pipe does not reach home's processes, and the job does not come home for it.
   *mosix-run* warns, unless the job has made that pipe. Home's processes also miss a pipe that only
   the job had open when it left. Balancing keeps such a job at home, and other moves warn. Neither
   happens if the job has opened the pipe twice, once to read and once to write.
|  Uses System V semaphores, message queues or segments, or named semaphores
:  They are the job's own, so they neither reach nor keep out other programs. *mosix-run* warns if
   a program at home or another job of the user has the same key or name. It checks only the job's first
   eight, about once a second. It also warns if the job leaves an object with a key. Use *-h*, and
   *--home-shm* for named semaphores.
|  Asks a name server on loopback
:  Away, the node's own name server answers, if it has one.
|  Sends UDP to home's localhost by *sendmsg*(2) without *connect*(2)
:  Away, the datagrams reach the node's own server instead, if the socket is unbound or the user has
   put the job on its node. Node.js sends this way, from a bound socket. If the node has no such
   server, they are lost; *mosix-run* then says so within about a second, and the job comes home.
|  Calls *sendto*(2) more than 100 times a minute
:  The same holds for its further datagrams to localhost, if the user has put the job on its node.
   Other jobs come home at that rate, whatever the address.
|  Looks for a process, as *ps*(1) and *start-stop-daemon*(8) do
:  It finds none of the home or of other jobs in _/proc_. A program that is no job finds only a
   job's first process, and none of a detached job, so it takes their other PID files for stale.
   Do not start a server with *-d* or *pg_ctl start* as a job, and then again without *mosix-run*:
   PostgreSQL would run twice and lose rows. The warning of its System V key comes only afterwards.
|  Signals a process outside the job
:  Only *kill*(2) with the ID of one process reaches the home; a signal to a process group or
   through a pidfd does not. The call reaches only the first 130,000 processes that another job
   has started.
|  Relies on unique PIDs
:  Two jobs of one home can have the same PID if one outgrows its block (see Fixed numbers) or is
   restored, or if home starts a million processes while they run. A call may then miss its process,
   or reach another of that user. Jobs of different homes can always have the same PIDs; name shared
   files with *mktemp*(1).
|  Calls *getppid*(2) after the caller of *mosix-run* has ended
:  It gets 1, even under a subreaper. The parent of a restored job does not end.
|  Takes turns with other jobs at one pipe or terminal
:  At home, lines can mix despite *flock*(1) unless the output is the user's own anonymous pipe (LOCKS
   in *mosix-consistency*(7)). On any node they can if the turn passes in another way, as by
   *mkdir*(1). Append to a file instead.
|  Ignores the count that *write*(2) returns
:  A move, freeze or checkpoint can cut a write short that waits at a pipe, socket or terminal, as a
   stop signal does. That concerns *writev*(2), programs with a *seccomp*(2) filter, and programs without
   the shared 64-bit glibc. Any other write goes on. If the reader of a unix socket
   then calls *shutdown*(2) with SHUT_RD, that write ends only when the reader closes the socket.
|  Draws X11 windows
:  They may show wrong pixels. Use *-h*, which by default gives the job home's System V IPC.

## Possible wrong results: Jobs with their own network

[[ *If the job*
:< *Then*
|  Connects to its host name by TCP
:  It reaches the home, or the job itself if no server at home has that port.
|  Binds to an address, or checks those of its clients
:  A TCP socket that it binds to an IPv4 address of the home gets the job's address. Clients that
   reach a published port from loopback or from a job of the same home appear as the gateway (_pool_
   in *mosixd.conf*(5)); others keep their addresses.
|  Uses UDP
:  The home forgets a client after 30 seconds of silence (_net.netfilter.nf_conntrack_udp_timeout_);
   a later answer does not come from the published port. A move can reorder datagrams. They are lost
   if more than 16 MiB arrive during a move's downtime, if a *mosix-relay*(8) is killed, or if a
   link is cut for long.
|  Closes a connection before a move
:  The former node delivers the remaining data, until the connection has been silent for 150
   seconds. The data is lost if that node, or a relay on the way, dies in the meantime.

## A call or program fails

WHAT A JOB SEES lists further calls that fail.

[[ *If the job*
:< *Then*
|  Uses a GPU or another device
:  The job's _/dev_ lacks it. Use *mosix-run --gpus*, or *-h*: the job then sees home's _/dev_,
   and can use the devices that its user may open. It keeps its own terminals, and cannot be saved while it
   uses such a device.
|  Needs an instruction that its node lacks
:  If it dies of SIGILL or exits with 132 there, its user is told which; see "Where a job starts".
|  Resizes two adjacent mappings with one *mremap*(2), of which it has made one after a move
:  The call fails with EFAULT, as in a child of *fork*(2), because Linux does not join them.
|  Has a signal handler without SA_RESTART
:  In rare cases a call that MOSIX examines fails with EINTR, if a signal arrives in its first microseconds.
   That concerns *kill*(2), and away also calls on sockets, *flock*(2), *mmap*(2) and, in programs such as Go's,
   *stat*(2). _doc/tether.md_ lists them. Use *--no-tether*.
|  Sends a datagram to home's unix socket by *sendmsg*(2) without *connect*(2)
:  Away, the call fails.
|  Opens _/dev/tty_ under script, tmux or expect
:  After a move or restore, only the first process on that terminal can open _/dev/tty_. The others lose job
   control, so Ctrl-C may miss their commands. *mosix-run* warns of that, and balancing avoids it.
|  Gets a signal by its PID on the node, in the last moments of a move
:  The signal goes to the old copy, and ends with it. Use *mosixctl kill*, or signal *mosix-run*.
|  Listens without *--net*, and is moved
:  The job listens on the node where it runs. When it leaves home, the home forwards the TCP ports
   on which it listens at that moment, 64 at most. Clients at home still reach those through
   localhost (127.x.x.x or ::1), also after further moves. Clients that use another address or
   machine, UDP or a unix socket do not; *mosix-run -p* keeps a port for other machines. Clients are
   refused while the job moves back home, and a restart of *mosixd*(8) resets their connections.
|  Holds a write lock that moves to or from home
:  Up to 256 other programs that open the file wait until the move has ended; further ones get
   EPERM.
|  Runs at home while home unmounts a file system
:  The job keeps that device in use. It keeps the mounts of its start until it ends or moves. It
   lets go of a later one within a minute of its last use, unless another mount has covered it.

## A call or program fails: Files away from home

*mosix-mfs*(8) lists further calls that differ.

[[ *If the job*
:< *Then*
|  Renames or links across the edge of _/usr_, _/etc_ or _/opt_
:  These are _sealed trees_ if the job's user can change nothing there. They are separate mounts, so
   the call fails with EXDEV instead of EACCES or EPERM.
   *sealed_trees* in *mosixd.conf*(5) turns this off.
|  Runs a 32-bit program
:  The job comes home, and stays while the program runs. If the job cannot come, the program is
   killed, and *mosix-run* says why. With *--no-tether* it runs on any node, but *stat*(2) then
   fails with EOVERFLOW unless it has large file support.
|  Traces a program, as *strace*(1) and *gdb*(1) do
:  The job comes home first. If it cannot, *stat*(2) fails with EPERM in the traced program, and
   *mosix-run* says why. A debugger that leaves addresses random may need *-h*.
|  Has files open when *mosix-mfs*(8) crashes or hangs
:  They fail with ENOTCONN on some kernels (_doc/manual/versions.md_).

## A call or program fails: Jobs with their own network

[[ *If the job*
:< *Then*
|  Has its own network (*--net*), and talks to the outside
:  All traffic passes through the home. The connections end if the home goes down, and a restore
   resets them. TCP uses neither timestamps nor ECN. Jobs of different homes reach each other only
   through published ports. Broadcast and multicast reach no other job or machine, and link-local
   addresses, such as a cloud's metadata service, are unreachable.
|  Connects to a service of its home
:  It reaches home's 127.0.0.1 only at the TCP ports that *--home-port* names. It reaches no service
   on home's ::1 or at an abstract unix socket.
|  Listens only on 127.0.0.1 or ::1
:  Its published port gets TCP connections from the home and its jobs, in the same version of IP.
   Other machines are refused, and UDP does not arrive.
|  Serves many clients during a move
:  Their requests arrive all at once, and away each write to a log waits for the home. Apache's
   event module closes idle connections when all its threads are busy, so give it more threads than
   clients, and set *BufferedLogs On*.
|  Runs as replicas
:  They answer on home's ::1 only if their port is published on that very address. A crash or
   SIGKILL of one fails its requests in progress.

## The job does not move: What prevents a move

A refused move does not affect the job, and the refusal names the obstacle. *mosixctl explain* finds most
obstacles beforehand. Locks usually move with the job, and are never free meanwhile. These are the common obstacles:

[[ *The job has*
:< *Remedy*
|  A connection to another machine
:  Start it with *--net*.
|  A connection to a program at home, and is detached or listens too
:  Start it with *--home-port*.
|  A device, or a descriptor that cannot travel (DESCRIPTORS in *mosix-run*(1))
:  Close it, or give *--close-fds*.
|  A named pipe, a deleted file or a writable mapping that another program uses too
:  Wait until that program has closed it.
|  A write lock on a file that another program has open, or that is not its user's own
:  Wait until it is unlocked. Such a job can often still move between other nodes.
|  A deleted directory, a deleted file above 1 GiB, or a file that was rotated
:  Let it open the file again.
|  A debugger, its own namespaces, *linux32* or *setarch*
:  Run it without them.

*mosix-checkpoints*(7) says which of these prevent a checkpoint.

Balancing does not move a job that listens without *--net*, so that its clients find it. *mosixctl migrate*, a drain or a
shortage of memory moves it with a warning.

## The job does not move: What the destination needs

[[ *If the job*
:< *Then*
|  Would move to a different CPU
:  The destination needs all features of every CPU on which the job has run, whether Intel or AMD
   made it. So a job cannot return from a CPU with more features, not even home: its programs may
   have begun to use them. Flags of the BIOS, kernel or hypervisor do not count, nor does MPX.
   *mosixctl nodes -l* and *check* show which nodes can exchange jobs.
|  Would move to a CPU with other registers, as from one without AVX-512 to one with it
:  The destination adapts the job, which stands still while all its code is read. It refuses programs that
   handle registers themselves, such as Wine, .NET or sanitizers, and says why. The job then runs on, and
   balancing gives up on such CPUs after three refusals.
|  Could not come home from such a CPU
:  Balancing does not take it there, unless *--on* lists that node or home has *any_cpu* in
   *mosixd.conf*(5). *mosixctl migrate* does, and a recovery or drain may if no other node can take the job.
|  Is large, or has high PIDs
:  The destination needs free memory for the whole job before the move, and a _kernel.pid_max_ above
   the job's PIDs.

## The job does not move: Where a job starts

[[ *If the job*
:< *Then*
|  Has a home whose CPU differs from other nodes'
:  The program may be built for that CPU (*gcc -march=native*), so it starts only on nodes with all
   of home's instructions. The processes that leave with *--spread*
   may be compilers that build for their own CPU, so their nodes must have no further instructions
   either. To lift these rules, name nodes (even as *--on all*) or set *any_cpu* in
   home's *mosixd.conf*(5).
|  Fits only on a node with a lesser CPU
:  It starts there only if no other node is large enough, or if home is drained and no other
   node can take it. A queued job waits for a node that is busy or down, but not for a drained or
   blocked one. A job that declares nearly all the memory of a suitable node
   may wait for ever, because the system uses a part of it; *mosixctl explain* then names the node
   that it avoids.

## The job is slower: Files away from home

[[ *If the job*
:< *Then*
|  Creates many small files
:  That is much slower away, so balancing keeps such jobs near their files.
|  Waits for changes to files
:  GNU *tail* polls if it starts away, so *tail -F* notices a rotation seconds later. *inotify*(7)
   events may be late in the first second after a new watch or a move away. On a node with 1,000
   jobs, a new watch may get its first events from other nodes some seconds late.

## Fixed numbers

*mosix-run* refuses a job beyond the first four limits at once, and names the limit.

[[ *What*
:< *Limit*
|  Started jobs at a home
:  16,384, and 4,096 of one user.
|  Commands that wait for jobs at a home
:  8,192, and 2,048 of one user. Each *mosix-run* without *-d* counts, also in the queue.
|  A home's queue
:  1,000,000 jobs and 1 GiB of their arguments, environments and the like; 200,000 jobs and 256 MiB
   of one user.
|  Jobs on a node
:  8,192, by default 100 of them from other homes (_max_ in *mosixd.conf*(5)). A node also takes no
   job while *mosixd*(8) is short of descriptors, or while the machine has more than nine tenths of
   _kernel.threads-max_ threads.
|  Listed jobs
:  *mosixctl ps* lists any number; *top* and *mon* may leave out those beyond the first 6,000.
|  Cost of a job
:  About 1.5 MiB, six threads and three descriptors of *mosixd* on its node, beside the program. A
   waiting *mosix-run* takes three descriptors at home.
|  PIDs
:  Each job of a home has a block of PIDs. With the usual _kernel.pid_max_ of 4194304, it lasts for
   114,000 processes and threads if home has no other job, 3,000 beside 100 jobs, and 300 beside
   1,000.
|  Watches
:  Each user can watch 10,000 files and directories on other nodes.

# REQUIREMENTS

MOSIX needs Linux 6.7 or newer on x86-64, control groups v2, and *criu*(8) 4.1 or 4.2.
_doc/manual/versions.md_ says which criu each kernel needs, and what newer versions add.

All nodes that have the cluster key trust each other: root on one node is root on all of them. A
user needs an account only at home. Where the user has one on several nodes, it must have the same user ID.

The nodes reach each other only over IPv4. Jobs can use IPv6 too.

Jobs with their own network need TUN devices, and on their home nftables with NAT.

# FILES

_/usr/share/doc/mosix/doc/manual_
	The manual, with a tutorial, recipes and troubleshooting. Paths that begin with _doc/_ lie
	in _/usr/share/doc/mosix_, or in the sources.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-rsh*(1), *mosix-slurm*(1), *mosix-sim*(1), *mosixd*(8),
*mosix.map*(5), *mosixd.conf*(5), *mount.mfs*(8), *mosix-checkpoints*(7), *mosix-consistency*(7),
*mosix-spread*(7), *mosix-web*(7)
