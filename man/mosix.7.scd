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
	detached (see *mosixd*(8)).

*Guest*
	A job that runs on a node other than its home.

*Deputy*
	The *mosix-run* process at home, which represents the job to the shell. The job ends when
	its deputy ends.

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
- _/dev/shm_ is that of the home with *--home-shm* or *--spread*, and if the job's command, shell
  script, directory or *$TMPDIR* names it. Otherwise it is the job's own. When the job ends or is killed, the files, directories and symbolic links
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
- A job without its own network reaches the servers on its home's loopback and unix sockets, such as a
  database or *ssh-agent*. *mosix-run* carries up to 200 such connections, and they move with the job. The
  server sees the process ID of *mosix-run*. As on a network, a write returns before its data arrive.
- The job comes home instead if it is detached, sends datagrams, passes descriptors as *tmux* does, or
  talks more than it computes. It also comes home to listen.
  The call waits meanwhile. *mosixctl explain* says why the job came, and balancing then leaves it
  there for at least 10 minutes. If the job cannot come, *mosix-run* says so, and the call goes on
  where the job is. A job that its user has put on a node (*-n*, *-r*, *mosixctl migrate*) can listen
  there, and prefers that node's servers. Any job comes home when it has waited for a few seconds to
  open a named pipe, to lock a directory or the pipe of its output, and to map a file that another node writes.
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
|  Has threads, and moves to a node of release 0.6.0 or older
:  There a process above 16 MiB runs before it has all its memory: up to release 0.4.0 unless the
   move has *--mode stop*, and later only with *late_pages = yes*. It can then read zeros or old
   contents, without a warning. Upgrade that node.
|  Reads its CPU times
:  Linux starts them at zero after a move. MOSIX adds the earlier times for *clock*(3),
   *clock_gettime*(2), *getrusage*(2) and *times*(2), for which it changes three instructions in the
   process's glibc and vDSO, and maps a little code. *getrusage*(2) may gain 20 ms in each move, and
   a child of *vfork*(2) reads its parent's earlier times until it executes a program.
|  Reads CPU times from _/proc_, or those of another process
:  They lack the time before the last move, as in *top*(1), psutil and *time*(1). *mosixctl ps*
   shows the total.
|  Reads CPU times in a way that MOSIX cannot correct
:  They lack that time too. That holds with *--no-tether*, for *syscall*(2), and in a program that
   was executed after the move. It holds for *getrusage*(2) and *times*(2) in Go or without a
   dynamically linked glibc, and for the clocks of threads without glibc or musl. For 32-bit
   processes and threads beyond 1800, the move warns of it.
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
:  It moves as a copy, with another inode number and the job's user as owner. If that user cannot
   create files in its directory, as with a library that an upgrade has replaced, _/proc_ shows the
   copy below _/dev/shm/.deleted_, and it counts as the job's memory. The same holds if the job
   comes home with such a file on an automount, or on a mount from after its start. The move warns.
|  Holds an ended TCP connection, or a unix socket whose name was removed
:  The connection keeps its unread data and outcome, but an uncollected error becomes ECONNRESET or
   ECONNREFUSED. Without *--net*, it gets loopback addresses, perhaps with another local port. The
   unix socket no longer reports its name. The move warns of such changes to a unix socket or to a
   connection in the node's network.
|  Writes to a terminal that it has made, before anybody has opened the other end
:  A move or restore drops that input. *openpty*(3) opens both ends.
|  Has stopped a terminal that it has made, with Ctrl-S
:  A move or restore lets the output go on, and drops the echo that was held back.
|  Has a stopped child
:  After a move or restore, the parent gets SIGCHLD again, and *waitpid*(2) with WUNTRACED reports the
   stop again. So balancing leaves such a job.
|  Has a child that has just dumped core
:  The child's status keeps the signal, but loses WCOREDUMP. The move warns.
|  Watches a regular file with *epoll*(7), which is possible only away
:  If the watch has EPOLLET and lacks EPOLLONESHOT, as in Go, a move home or parking drops it with a
   warning. Its one event is lost if the job has not collected it, and a later *epoll_ctl*(2) for
   that file fails with EPERM. Any other such watch prevents the move.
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
   JavaScript and *awk*(1) round. A move changes both, so balancing leaves a job that has a file open
   for update, and other moves warn. Use *-h*.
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
:  It runs until its node hears of that, which can be seconds after the link has returned. Home refuses
   its changes, unless the cut lasts only a few seconds. A third node does not, if the cut is shorter
   than the *grace* of *mosixd.conf*(5). So it can write over the files of a job that has taken its
   place; call *mosixctl wait* first.
|  Needs a file system that home has mounted after the job's start
:  At home, the job gets no later mount of _/mfs_ or of a single file. If its user cannot reach a
   new mount, the job does not get it before home mounts or unmounts something else. Away, the job
   misses later mounts and automounts below a directory in _same_trees_ (*mosixd.conf*(5)).
   Until its next move, it can load libraries and follow links on a new mount or automount despite
   *noexec* and *nosymfollow*; and a new mount below one with these flags has them too.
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
   the job had open when it left. Balancing leaves such a job at home and other moves warn, unless
   the job has one descriptor that only reads the pipe and one that only writes it.
|  Uses System V semaphores, message queues or segments, or named semaphores
:  They are the job's own, so they neither reach nor keep out other programs. *mosix-run* warns if
   a program at home or another job of the user has the same key or name; it compares the job's first
   eight about once a second. It also warns if the job leaves an object with a key. Use *-h*, and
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
   through a pidfd does not. The call misses the processes that another job starts after its first
   130,000.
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
   stop signal does. That concerns *writev*(2), programs with a *seccomp*(2) filter, and calls that
   no dynamically linked 64-bit glibc makes. Any other write goes on. If the reader of a unix socket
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
:  A *kill*(2) for a process outside the job fails with EINTR if a signal arrives in the call's
   first microseconds. Away, that also holds for *connect*(2), *bind*(2), *listen*(2), *sendto*(2)
   with an address, *sendmsg*(2), the socket options for credentials,
   *flock*(2), a shared *mmap*(2) of a file, and *fstatfs*(2) in a job that has
   moved with *inotify*(7). It holds for *stat*(2) and *getdents*(2) unless a dynamically linked glibc makes
   the call: mostly only the first time, but each time while another thread runs or polls.
   If the node allows no real-time threads, that span can last milliseconds,
   and the node's log warns. Use *--no-tether*.
|  Sends a datagram to home's unix socket by *sendmsg*(2) without *connect*(2)
:  Away, the call fails.
|  Opens _/dev/tty_ under script, tmux or expect
:  These programs create a terminal and start a session on it. After a move or restore, only the
   leader of such a session can open _/dev/tty_. The other processes keep the terminals that they
   have open, but lose job control: Ctrl-C may miss the commands of a shell among them, and in the
   background they can take input. *mosix-run* warns of that when the job moves or is saved. If such
   a session has several process groups, the job moves only on request or when it must. The job's
   own terminal is not affected.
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

A refused move does not affect the job. *mosixctl explain* names the obstacle, except for those
marked (!), which only a move finds. Locks (*flock*(2), *fcntl*(2)) that the table does not list move
with the job, and are never free during the move.

[[ *The job holds*
:< *It cannot move if*
|  TCP or UDP, without *--net*
:  A TCP connection leads to others than programs of its home, a socket is bound to an address of the
   node, or UDP datagrams are unread.
|  A TCP or unix connection to a program of its home
:  The job is detached, listens for clients, has *--no-tether* or shares the socket with others, or the
   destination has release 0.7.0 or older. Such a connection always prevents a checkpoint.
|  An ended TCP connection, without *--net*
:  It has urgent data, or such connections have more than 1 MiB unread.
|  A TCP connection to itself, without *--net*
:  It is not on loopback, one end has shut it down, or it holds more than its reader's buffer takes.
   Others move if their ports are free at the destination and at most 1 MiB is unread in all.
|  TCP, with *--net*
:  A closed connection to itself still has data to deliver, or a server on its loopback has not yet
   accepted a connection from a published port.
|  A unix socket
:  It is any other one whose other end is outside the job (except for SSSD and winbind, because the C library reconnects),
   it listens at a removed name, or it has an unaccepted connection or an unreceived descriptor.
|  An unread message in a unix socket
:  It has credentials (SO_PASSCRED), is an empty datagram in a socket pair, or comes from a named
   socket which the job does not hold. A socket that held an empty datagram at a checkpoint or
   failed move is an obstacle until it is read empty.
|  Another socket
:  It is a vsock, SCTP, ping or other unusual socket, or has UDP_CORK.
|  A database
:  The job has locked a part of it, and its device or inode number would change
   (*mosix-consistency*(7)).
|  An inherited descriptor
:  It cannot travel (*mosix-run*(1)).
|  A device
:  It is none of those in the job's _/dev_, or it is _/dev/fuse_, or the job's own terminal as
   _/dev/tty_, for which a move waits briefly.
|  A session leader with a terminal
:  It has no open descriptor at all.
|  A terminal that the job has made
:  It holds more than 2 KiB of unread data; or any, if the job is to be saved or parked. A move
   waits briefly for their reader.
|  A directory
:  It is deleted, or the job is reading it, as *find*(1) does. A move waits up to two seconds for a
   reader.
|  A file
:  It is deleted and takes more than 1 GiB, or it lies below _/proc/PID/task_.
|  A file whose name now refers to another
:  That prevents a move in some cases, as after a log rotation. The job keeps its file, and the
   error names it.
|  Another user's file
:  It is deleted and the job cannot read it, it is a named pipe that the user may not both read and
   write, or it has lost one of several names and the user may not link it under that name again.
|  A file that a process outside the job also uses
:  It is a named pipe, or a deleted file that either of them can write. Or the job maps it shared
   and the other process maps it on the same node, while either has opened it for writing and nobody
   holds an *fcntl*(2) lock on it.
|  An *inotify*(7) watch
:  The job does not read its events. Or the job is at home, and watches a file on an automount or on
   a mount from after its start.
|  A regular file in *epoll*(7)
:  Only a job away from home can watch one. The job can then neither come home nor be parked.
   Some moves can drop the watch and go ahead (see "What a move changes").
|  A lease
:  The job was asked to give it up.
|  POSIX write locks (F_SETLK, *lockf*(3))
:  Several of its processes have them on one file, at home.
|  An exclusive or write lock
:  The job has the file open twice or locks it in several ways. Or the file is deleted, is not
   regular, or belongs to the job alone, as in _/dev/shm_.
|  (!) An exclusive or write lock that would come home, or a POSIX write lock that would leave home
:  The file is not the user's own, lies neither on a local disk nor on tmpfs, or is open in another
   program. A program that waits for the lock has it open, and a mapping may count too.
|  (!) Any POSIX lock
:  A 32-bit process has it on a file that it has mapped.
|  A kernel object
:  It is io_uring, userfaultfd, perf events or a similar descriptor, secret memory, hugetlb pages, a
   timer that signals an ended thread, a pidfd of a single thread, or a pending SIGTRAP.
|  A process
:  It was started by *linux32* or *setarch*, is traced by a debugger, or has its own namespaces. Or
   it is a child of *vfork*(2) that does not execute a program within a second.
|  (!) A process
:  It has AMX or APX registers in use, or syscall user dispatch, as in Wine.
|  A session or process group
:  A process's session does not come from its present parent, as in a daemon that a subreaper has
   adopted, or its process group was left by its leader.

## The job does not move: Jobs that listen

[[ *If the job*
:< *Then*
|  Listens without *--net*
:  Balancing leaves the job where it is while it holds a TCP listener, a UDP socket with a port and
   no peer, or a unix socket that waits at a name; *mosixctl explain* names the socket. *mosixctl
   migrate*, a drain, an expel or a shortage of memory moves it with a warning.

## The job does not move: What the destination needs

[[ *If the job*
:< *Then*
|  Would move to a different CPU
:  The destination needs all features of every CPU on which the job has run, whether Intel or AMD
   made it. So a job cannot return from a CPU with more features, not even home: its programs may
   have begun to use them. Flags of the BIOS, kernel or hypervisor do not count, nor does MPX.
   *mosixctl nodes -l* and *check* show which nodes can exchange jobs.
|  Would move to a CPU with other registers, as from one without AVX-512 to one with it
:  The destination adapts the job, which stands still while all its code is read. It refuses a
   32-bit program, code that saves the registers itself (XSAVE, as in Wine), and a signal stack
   below about 7 KiB. Between Intel and AMD, it may also refuse code that looks into signal
   frames (.NET, sanitizers). It may refuse a thread in a signal handler, and a program
   that is just starting or binding a function. The job then runs on, and balancing gives up on such
   CPUs after three refusals. A job that has run on a node of release 0.7.0 or older moves only
   between equal registers.
|  Could not come home from such a CPU
:  Balancing does not take it there, and it does not resume there after parking, unless *--on* lists
   that node or home has *any_cpu* in *mosixd.conf*(5). *mosixctl migrate* takes it there. So do a
   recovery and, except for a child of *--spread* or *mosix-make*, a drain or the node's owner, if
   no other node can take the job.
|  Is large, or has high PIDs
:  The destination needs free memory for the whole job before the move, and a _kernel.pid_max_ above
   the job's PIDs.

## The job does not move: Where a job starts

[[ *If the job*
:< *Then*
|  Has a home whose CPU differs from other nodes'
:  The program may be built for that CPU (*gcc -march=native*), so it starts only on nodes with all
   of home's instructions. The lines of *mosix-make* and the processes that leave with *--spread*
   may be compilers that build for their own CPU, so their nodes must have no further instructions
   either. To lift these rules, name nodes (even as *--on all* or *--nodes all*) or set *any_cpu* in
   home's *mosixd.conf*(5).
|  Fits only on a node with a lesser CPU
:  It takes that CPU if no other node has its memory or CPUs, or if home is drained and no other
   node can take it. A queued job waits for a node that is busy or down, but not for a drained or
   blocked one. A node's whole memory counts here, including what the system and other programs use.
   So a job that declares nearly all of it may wait for ever; *mosixctl explain* then names the node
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
_doc/manual/versions.md_ says which criu each kernel needs, what newer versions add, and what jobs
lack on nodes with an older MOSIX.

All nodes that have the cluster key trust each other: root on one node is root on all of them. Each
user must have the same user ID on every node.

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
