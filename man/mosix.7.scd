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
	A program started by *mosix-run*(1), with all its descendants. It has a number such as *1.17*,
	and moves as a whole, unless it has *--spread* (*mosix-spread*(7)).

*Home*
	The node on which a job was started. On any other node, the job is _away_, and a _guest_ of that node.
	A job ends when its home goes down, unless it is detached and away.

*Deputy*
	The *mosix-run* process at home, which represents the job to the shell. The job ends with it.

*Detached job*
	A job without a deputy (*mosix-run -d*). It outlives your logout.

*Balancing*
	MOSIX moves jobs by itself, to nodes with less load or more memory.

*Frozen job*
	A job whose processes MOSIX has stopped. It keeps its memory.

*Parked job*
	A job that is saved on its home's disk until there is room for it.

*Lost job*
	A job that has ended without a result, usually because its node has died.

*Move*
	The transfer of a running job to another node. The job stands still only for the last part, its
	_downtime_. If a move fails, the job continues where it was.

*/mfs*
	The cluster file system. It shows the files of every node as _/mfs/NODE/path_, with the user's own
	permissions.

# WHAT A JOB SEES

Each job runs in its own container.

- "/" is the root directory of home, with all its mounts and automounts. The files have home's device and
  inode numbers on every node. For that, MOSIX maps a little code into each process that runs away.
- _/proc_ shows the processes of the job and of home, and home shows those of the job (PROCESSES in *mosix-run*(1)).
  *kill*(2) reaches the user's processes at home and in other jobs.
- A job comes home to use a device that its user can open there, and stays while it has that open. A job of the queue
  has only null, zero, full, random, urandom, tty, fuse and its terminals, unless it has *-h*, *--gpus* or *--resident*.
- The system log (_/dev/log_) is that of home. Its lines have the job's user, but the PID of a helper, and
  the unit _mosix-jobs.service_. While home's *mosixd*(8) is down or cut off, the lines wait, and the latest may arrive
  twice.
- _/dev/shm_ and System V IPC are those of home. A job comes home to use System V IPC; if it cannot, the call fails with
  ENOSYS. Some jobs have their own; see *--own-shm* and *--own-ipc* in *mosix-run*(1).
- _/run_ has home's _lock_ and _user/UID_. It also has the sockets, with their folders, that the user can reach in home's
  _/run_ at the job's start, except those of systemd and name services. If a server makes its folder anew, or a socket
  directly in _/run_, only new jobs reach it. A job with *--resident* has none of these sockets.
- The host name, users and groups are those of home.
- _/sys_ and the network are those of the job's node. With *mosix-run --net*, the job has its own network.
- Set-user-ID bits, set-group-ID bits and file capabilities have no effect.
- These features fail as if the kernel lacked them: io_uring, mq_open, keyctl,
  bpf, userfaultfd, fanotify, perf events, memfd_secret, Landlock, mseal, pkey_alloc, multipath TCP, core
  scheduling and CPUID faulting. A job with *-h* or *--resident* can use them, but a restore loses the keys in its
  keyrings.

## Servers at home

A job reaches the servers on its home's loopback and unix sockets, such as a database or *ssh-agent*. Up to 200
such connections move with the job. The server sees the process ID of *mosix-run*. As on a network, a write
returns before its data arrive.

A job comes home if it needs more than that, for example to listen, to learn its machine's addresses, to send datagrams, to
watch a file or to use a named pipe. A detached job comes home for any such connection. *mosixctl explain* says why it came. If the job cannot
come, *mosix-run* says so. A call for a server then fails with EHOSTUNREACH; any other is made on the job's node.

Queries for a name server on loopback go home while the job stays where it is.

A job that you have put on a node (*-n*, *-r*, *mosixctl migrate*) can listen there, for that node's programs and jobs.
Only a job with *--resident* reaches the node's own servers.

# LIMITS

MOSIX warns of most differences from a plain run when they happen. These tables list those of which it may say
nothing, and _doc/manual/silent-limits.md_ sums them up.

*mosix-run -h* keeps a job at home, and *--lock* keeps it on the node where it starts.

## What a move changes

[[ *If the job*
:< *Then*
|  Reads CPU times
:  _/proc_, *top*(1), psutil and *time*(1) lack the time before the last move; *mosixctl ps* shows the total.
   The job's own CPU clocks include that time, with three exceptions: calls through *syscall*(2); a program that was
   executed after the move; and *getrusage*(2) and *times*(2) without a shared glibc, as in Go.
|  Uses timers
:  A timer for an absolute CPU time expires late. Several timers that share a signal may send only one if they
   expire during a move.
|  Reads a monotonic clock
:  It gets home's, which runs on during a move. Away, the clock lags a little and has its node's rate, so run NTP on
   all nodes. After a restore, it continues where it was saved.
|  Reads the boot ID, or the start time of a process
:  It gets its node's boot ID, and the time of the last move or restore.
|  Counts its CPUs
:  It gets the same answer on every node (DIFFERENT CPUS). On a node with other CPUs, _/proc/stat_ stands still, and
   _/sys_ shows no caches. *sched_getcpu*(3), *nproc --all* and _/proc/self/status_ may show that node's CPUs.
   While the job has a file open below _/sys/devices/system/cpu_ there, it is neither saved nor parked, and a move may fail.
|  Holds a deleted file
:  It gets a copy, with another inode number and the job's user as owner.
|  Holds an ended TCP connection, or a unix socket whose name was removed
:  The socket may report another error, address or name.
|  Ignores the count that *write*(2) returns
:  A write that waits for its reader goes on after a move, freeze or checkpoint, but does not notice a later
   *shutdown*(2) by the reader of a unix socket. It is cut short, as by Ctrl-Z, in a 32-bit program.
   A freeze can also cut it in a job that runs a debugger.

## Files away from home

*mosix-consistency*(7) says when nodes see each other's changes, and *mosix-mfs*(8) lists further calls that differ.

[[ *If the job*
:< *Then*
|  Compares device or inode numbers
:  A move changes them for pipes and sockets, in the job's own _/dev_, _/dev/shm_ and _/proc_, and in
   _same_trees_. Away, _/proc/self/maps_ and _mountinfo_ show the node's numbers for all files.
|  Compares them with *--no-tether*
:  A move changes all of them. Away, home's disks look like one device, and inode numbers have 64 bits, which
   JavaScript and *awk*(1) round. A 32-bit program without large file support gets EOVERFLOW.
   You are warned only of well-known programs, such as *find -xdev*.
|  Needs a file system that home has mounted after the job's start
:  It gets the mount a moment later. Until the next move, that mount has the *noexec* and *nosymfollow* flags of its
   parent. At home, it may miss a mount of _/mfs_, of a single file, or one that its user could not reach at first.
   Away, it misses mounts below _same_trees_.
|  Watches files with *inotify*(7), and cannot come home
:  It gets no event for opening or reading, and may get IN_ATTRIB instead of IN_CREATE. A new
   watch may repeat the latest events, also for the file's other watchers on that node, and may delay the next ones.
|  Uses a directory that its user may not search
:  Away, calls may report another error. If the job itself removes that permission, names in the directory work
   for some milliseconds more.
|  Renames or links across the edge of _/usr_, _/etc_ or _/opt_
:  The call fails with EXDEV instead of EACCES or EPERM; see *sealed_trees* in *mosixd.conf*(5).
|  Uses a FUSE mount that admits only its owner, as with *sshfs*(1)
:  Away, it gets "Permission denied", so that user's jobs stay at home. Mount it with *-o allow_root*.
|  Creates many small files
:  That is much slower away, so balancing keeps such jobs near their files.
|  Runs *tail -F*
:  If it starts away, it notices a rotation seconds later.

## Other programs at home

[[ *If the job*
:< *Then*
|  Has processes that others look for
:  Each has its PID, name, arguments and group at home, up to a tenth of a second after its start. Only your other jobs
   see its true parent, state, CPU time and memory. While the job is at home, programs outside jobs also list it under a second
   number, so *pkill*(1) signals it twice.
|  Looks for other processes
:  It finds those of home, except kernel threads, but may not read their memory, environment or descriptors. With
   *--resident* or *--no-tether* it finds only its own. Its parent and process 1 are always helpers of MOSIX.
   It does not move while it has _/proc_ open, or is in there.
|  Looks at the names in _/proc_ themselves
:  Most are symbolic links, also those of its own processes. So write _/proc/$$/_ for *find*(1) and *ls -l*.
   *htop*(1) misses the job's own processes. _/proc_ has the type of FUSE, so some tools of systemd refuse to run.
   *--no-tether* avoids all that.
|  Signals a process outside the job
:  Only *kill*(2) works; a pidfd does not, and *killall*(1) reports an error. The call may return before the process
   of another job has the signal.
|  Gets a signal by its PID on the node
:  The signal is lost if it comes just as a move kills the old copy. Use *mosixctl kill*, or signal *mosix-run*.
|  Relies on unique PIDs
:  Jobs of different homes can have the same PIDs, so name shared files with *mktemp*(1). Jobs of one home can clash too:
   after a restore, when one outgrows its block of PIDs (see Fixed numbers), or when home has started a million processes.
|  Calls *getppid*(2) after the caller of *mosix-run* has ended
:  It gets 1, even under a subreaper. The parent of a restored job does not end.
|  Opens a named pipe without waiting (O_RDWR, O_NONBLOCK)
:  It comes home for that. If it has *--lock*, or you move it away again, no data passes between it and home's processes.
|  Lists System V objects in _/proc_, as *ipcs*(1) does
:  Away, it finds none.
|  Connects a UDP socket to localhost before its server has started, or is restored with such a socket
:  Away, the datagrams of that socket stay on the node.
|  Takes turns with other jobs at one pipe or terminal
:  Lines can mix (LOCKS in *mosix-consistency*(7)). Append to a file instead.
|  Listens without *--net*, and leaves home
:  Clients at home still reach its TCP ports through localhost, but all other clients do not; use *mosix-run -p* for
   them. Clients are refused while the job moves back, and a restart of *mosixd*(8) resets their connections.
|  Holds a write lock that moves to or from home
:  Up to 256 other programs that open the file wait for the move; further ones get EPERM.
|  Runs at home while home unmounts a file system
:  The job may keep that device in use until it ends or moves.

## Jobs with their own network

[[ *If the job*
:< *Then*
|  Talks to the outside
:  All traffic passes through home. The connections end if home goes down, and a restore
   resets them. TCP uses neither timestamps nor ECN. Jobs of different homes reach each other only
   through published ports. Broadcast and multicast reach no other job or machine, and link-local addresses are
   unreachable.
|  Connects to a service of its home
:  It reaches home's 127.0.0.1 only at the TCP ports that *--home-port* names. It reaches neither
   home's ::1 nor its abstract unix sockets.
|  Connects to its host name by TCP
:  It reaches home, or the job itself if no server at home has that port.
|  Binds to an address, or checks those of its clients
:  A TCP socket that it binds to home's IPv4 address gets the job's address. Clients on home's
   loopback, and jobs of the same home, appear as the gateway (_pool_ in *mosixd.conf*(5)).
|  Listens only on 127.0.0.1 or ::1
:  Its published port gets TCP connections from home and its jobs, in the same version of IP.
   Other machines are refused, and UDP does not arrive.
|  Uses UDP
:  An answer after 30 seconds of silence does not come from the published port. A move can reorder datagrams, and
   loses those beyond 16 MiB during its downtime.
|  Closes a connection before a move
:  The remaining data are lost if the former node or a *mosix-relay*(8) dies, or if the peer takes none for 150 seconds.
|  Serves many clients during a move
:  Their requests arrive all at once. Give Apache's event module more threads than clients, and set
   *BufferedLogs On*; otherwise it closes idle connections.
|  Runs as replicas
:  They answer on home's ::1 only if their port is published on that very address. A crash of one fails its
   requests in progress.

## Calls that fail

[[ *If the job*
:< *Then*
|  Uses a device while it is away
:  The device is missing if home has got it after the job's start, or if the job has *--lock* or *--no-tether*. A listing
   of _/dev_ shows it as a regular file, and the job cannot come home while it has it open with O_PATH. Use *-h*.
|  Uses a socket for other datagrams that it has connected to a name server on loopback
:  Away, they fail with ENETUNREACH.
|  Resizes two adjacent mappings with one *mremap*(2)
:  The call fails with EFAULT if a move lay between their creation, as it does after *fork*(2).
|  Has a signal handler without SA_RESTART
:  Away, *connect*(2), *sendto*(2), *sendmsg*(2) and *fallocate*(2) can fail with EINTR although they would not have
   waited. That is rare, except for an *open*(2) that waits for the move to a device. At home, so can *kill*(2) for a
   process outside the job. Use *--no-tether*.
|  Has such a handler, and is linked statically or without glibc
:  Away, *kill*(2), *open*(2), *flock*(2), *mmap*(2), *stat*(2), other calls on sockets, and calls on an output file can fail so too.
   With glibc 2.40 or older, so can *fsync*(2) and *pwrite*(2) on an output file, once the program has had threads.
|  Opens _/dev/tty_ under script, tmux or expect
:  After a move or restore, only the first process on that terminal can. The others lose job control.
|  Runs a debugger or a 32-bit program
:  The job comes home for that. A debugger that leaves addresses random may need *-h*.

## Fixed numbers

[[ *What*
:< *Limit*
|  Started jobs at a home
:  16,384, and 4,096 of one user.
|  Commands that wait for jobs at a home
:  8,192, and 2,048 of one user. Each *mosix-run* without *-d* counts.
|  A home's queue
:  1,000,000 jobs in 1 GiB, and 200,000 jobs in 256 MiB of one user.
|  Jobs on a node
:  8,192. Each costs about 1.5 MiB and six threads.
|  PIDs
:  Each job has a block of PIDs. With the usual _kernel.pid_max_, it lasts for 114,000 processes and threads if
   home has no other job, 3,000 beside 100 jobs, and 300 beside 1,000. A job that needs more uses the next block.
|  Watches
:  Each user can watch 10,000 files and directories on other nodes.

# WHAT PREVENTS A MOVE

A refused move does not affect the job. The refusal names the obstacle and its remedy, and *mosixctl explain* finds
most obstacles beforehand. These are the common ones:

- a connection to another machine, unless the job has *--net*;
- a UDP socket that is connected to a server on home's loopback, such as its name server;
- a device, or an inherited descriptor that cannot travel (DESCRIPTORS in *mosix-run*(1));
- a named pipe, a deleted file or a writable mapping that another program uses too;
- a POSIX write lock, as of *lockf*(3), on a file that another program uses too (LOCKS in *mosix-consistency*(7));
- a deleted directory, a deleted file above 1 GiB, or a file that was rotated;
- a terminal that the job has made, until its other end has been opened, and while Ctrl-S stops it;
- a *poll*(2) or *usleep*(3) in which the job was stopped and continued, until its time is up;
- an *inotify*(7) watch, an attached System V segment of home, or a semaphore that the job may hold with SEM_UNDO;
- a debugger, or namespaces of the job's own.

Locks usually move with the job, and are never free meanwhile. Balancing does not move a job that listens
without *--net*, so that its clients find it. The destination needs free memory for the whole job.

# DIFFERENT CPUS

A job counts the CPUs of its home, wherever it runs. If you have queued it or chosen its node (*-n*, *-r*), it counts
those of the node where it has started. A job that counts home's CPUs comes home if it binds a thread to one that its
node lacks.

A job cannot move to a CPU that lacks a feature of its earlier CPUs, because its programs may use that feature.
So once it has run on a better CPU, it cannot move back, not even to its home. *mosixctl nodes -l* shows which nodes can
exchange jobs.

On a CPU of another maker or with other registers, a job's results may change:

- Instructions that only estimate, such as RCPPS, round differently on Intel and AMD.
- With other registers, as of AVX-512, signals and first calls into a library take more stack: up to 2 KiB, or 10 KiB with
  AMX. A coroutine may lack that room, and a static program still gets the old _\_SC\_MINSIGSTKSZ_. A signal handler that
  has switched stacks may return with wrong vector registers.

So no job moves by itself to such a CPU, except to its home or to a kind that it has had. A drain, a returning owner or
a recovery may have to wait for that reason. *mosixctl migrate* does take a job there. MOSIX then adapts the job, but
refuses programs that handle registers themselves, such as Wine, .NET or sanitizers.

A program may be built for home's CPU, so a job starts only on nodes with all of home's instructions. There are two
exceptions: none of those nodes is large enough, or home is drained and none of them can take the job. Processes that
leave with *--spread* need exactly home's instructions, because a compiler may build for its own CPU.

To lift the rules for starts and for automatic moves, name nodes with *--on* (even *--on all*), or set *any_cpu* in
home's *mosixd.conf*(5).

# REQUIREMENTS

MOSIX needs Linux 6.7 or newer on x86-64, control groups v2, and *criu*(8) 4.1 or 4.2
(_doc/manual/versions.md_). The nodes reach each other over IPv4. Jobs with their own network need TUN devices,
and on their home nftables with NAT.

Root on one node is root on all of them. A user needs an account only at home, but must have the same user ID on all
nodes that know the user.

# FILES

_/usr/share/doc/mosix/doc/manual_
	The manual, with a tutorial, recipes and troubleshooting. Paths that begin with _doc/_ lie
	in _/usr/share/doc/mosix_, or in the sources.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-rsh*(1), *mosix-slurm*(1), *mosix-sim*(1), *mosixd*(8),
*mosix.map*(5), *mosixd.conf*(5), *mount.mfs*(8), *mosix-checkpoints*(7), *mosix-consistency*(7),
*mosix-spread*(7), *mosix-web*(7)
