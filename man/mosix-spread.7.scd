mosix-spread(7)

# NAME

mosix-spread - let one parallel command use the whole cluster

# SYNOPSIS

```
mosix-run --spread ninja -j"$(mosixctl nproc)"
mosix-run --wide python3 analysis.py
mosix-run --spread bash
```

# DESCRIPTION

An ordinary job moves as a whole. With *--spread*, its processes leave one by one when their home
has no free CPU. The job that you start is the _parent job_. A process that leaves becomes a _child_
job, and a deputy keeps its process ID and its place among its relatives. Together they are a
_family_.

Programs see only the CPUs of home, so tell them how many tasks to run. *mosixctl nproc* prints
that number, and *--wide* tells many programs for you. The threads of a process
stay together.

Every program counts those CPUs on every node, and by default starts that many threads. So relatives can divide
their work by that count. OpenMP and BLAS can be very slow with more threads than their node has CPUs, so set
*OMP_NUM_THREADS* if you run several such programs at once.

*mosixctl ps --tree* lists the children.
Ctrl-C, Ctrl-Z, *mosixctl freeze* and the end of the parent job reach the whole family. The
options *-r*, *-G* and *-m* apply to each child.

*mosix-run*, *mosix-batch*, *mosix-make* and *mosixctl* work inside a family, except for the commands
that change a node. Their jobs are children too, unless they are detached.

# POOL SIZES

*--wide* implies *--spread*, and gives pools of processes a default size, the _width_. That is the number
of CPUs that *mosixctl nproc* counts, without the nodes that *-r*, *-G* or their kind of CPU rule out.
With *-m*, a node counts for no more workers than fit into its memory. A queued job gets the width at
its submission, or its number of *--cpus* if you give one. *-v* prints the width, and the job finds it in
*$MOSIX_WIDE*. Set that variable to choose another.

[[ *Program*
:[ *Pools that get the width*
|  Python 3
:  *Pool()* and *ProcessPoolExecutor()*
|  joblib
:  *n_jobs=-1* with processes
|  dask
:  *LocalCluster()* and *Client()*, with one thread in each worker
|  R
:  *mclapply()*; up to 120, also the plans of future
|  Tests
:  *pytest -n auto*, *ctest* and *meson test*
|  Builds
:  *cargo*, *cmake --build* and *go*; twice the width, unless *-m*, *--cpus* or you have set it

So *ctest* and *cmake --build* run in parallel even without *-j*. *make*, *ninja*, *xargs*, GNU *parallel*,
Julia and Node.js still need a number.

Your own choice wins: an argument, a variable such as PYTHON_CPU_COUNT, LOKY_MAX_CPU_COUNT or MC_CORES, or
a file of settings of cargo, cmake or go. Such files must apply to the directory of *mosix-run*.

In every process of the job, on every node, Python and R give the width as their count of CPUs. That holds for
*cpu_count()* of os, multiprocessing, joblib and psutil, and up to 120 for *detectCores()* and *availableCores()*.
So a pool of that many threads is too large, and so is such a pool in each worker.

All other programs, *nproc*(1) and *os.sched_getaffinity()* still count the CPUs of home. So pools of threads
keep their size by default, but *rustc* may use cargo's idle slots for threads.

The job gets no variable of these programs, so a default such as *PYTHONPATH ?=* in a makefile holds. Only a
build or test tool gets its own, such as CARGO_BUILD_JOBS for *cargo*, and passes that number on to the programs that
it starts. *go* gets the argument *-p* instead.

Only the outermost pool is wide by default. Pools of Python and R get the size of a node in a process that *multiprocessing* has
started, below an R that has loaded *parallel*, and in a task of pytest, ctest, meson, cargo, *make -j* or
GNU *parallel*. Other nestings multiply, such as pools below *xargs -P* or *ninja*, or builds in the tests
of *ctest*; use *--spread* with a number for those.

With *-E*, *-I* or *-S*, Python changes only *cpu_count()*. R ignores *--wide* if R_TESTS is set. Both ignore it
without the variables MOSIX_WIDE\*, and if they do not use the system's C library. Before Linux 6.8 at home, only R
obeys *--wide*, and the job has R_TESTS.

# WHICH PROCESSES LEAVE

A program can start on another node if one of the following holds:

- *--send* names it;
- its recent runs have used 50 ms of CPU time or more, and did one thing at a time;
- it has not run before, and it is a well-known compiler or compressor or a worker of *joblib*;
- it has not run before, and two runs of it or of its kin are busy. If it reads a pipe of its own that
  is still being written, those runs must have computed more than they have read.

_Kin_ are the scripts that one command gives to one interpreter, or the programs outside _/usr_ that it
starts, as a test runner does. Runs of *python -c* count too. Workers that share one queue leave in
this way only if their parent has used a second of CPU time, as long imports do.

A program that is only asked for its version stays, and so does a compiler that is asked for its
settings. Such a run does not count. Each user's history of runs lasts until the home boots. All this
depends on the home's kernel (_doc/manual/versions.md_).

A running process can leave when it has computed for a moment. That covers
subshells, R's *mclapply*, and Python's *multiprocessing*, *concurrent.futures* and *joblib*. It takes
a move, so it pays for work of several seconds. Small workers of a pool stand still for all of that
move. Workers with tiny tasks stay, or come back.

Up to 15 descendants leave with it, if they run one at a time, are in its process group, and share
nothing else with the family. So a shell's loop of short programs leaves as a whole.

A process stays at home if:

- it is the parent job's first process, or an interactive program in the foreground;
- it has a connection of its own to another machine, a device of its own, or a POSIX lock, as SQLite has
  in WAL mode;
- it shares memory, as with *multiprocessing.Value*;
- it listens at a unix socket, as Python's fork server does;
- it has an open file that no relative has, while a descriptor that it may have sent waits in a unix
  socket. One that its user has sent counts, unless only programs outside jobs have the sending socket;
- it has sent an output file, an eventfd or the like to another user's process, and both still have it;
- it has threads or has used SEM_UNDO, and a System V semaphore that its user may change has been used
  since it began;
- it has more than 200 sockets or 250 other descriptors, or shares a descriptor above 1023. About 750
  further pipes of its parent do not count, which suffices for a pool of 370 forked workers;
- as a new program, it has no standard output or error;
- it has its own namespaces, seccomp filter or set of CPUs, real-time priority, or tight resource limits.

A child comes home when it maps a file that it or a process on another node has opened for
writing. The same holds when it uses System V IPC, a named pipe, UDP on localhost or *mosixctl*.
If it cannot come, its deputy says so. A child that polls a pipe with other readers comes home too,
unless it uses *flock*(2).

A child also comes home when it binds itself to CPUs that its node lacks, or opens a named semaphore.
Python stays away with the locks that it
creates for the start method _fork_, and a worker with up to 64 locks that its pool passes to
it. Opening a further lock of its pool fails, with a message.

Balancing takes a child away again a few seconds after its reason has gone. The child stays while it
maps a file for writing, shares a named pipe, or talks more than it computes. It also
stays while its user's System V semaphores or queues are in use, or a descriptor that it may have sent
waits in a socket. If it soon comes back, it waits four
times as long as before, and 13 minutes at most. A drain does not wait, but leaves a child that shares
something. *mosixctl migrate* and a lack of memory move it with a warning, unless it may hold a semaphore
with SEM_UNDO.

A child spreads in turn. If several of its processes wait for a CPU for two seconds while another node
has one free, it comes home, and they leave it by the rules above. So *make -j* works below a script
that has left. Such a child cannot move until its own children have ended. A process stays in it if it
has the child's shared input file, or the locks of a pool to which the child belongs.

# SOCKETS AND INHERITED DESCRIPTORS

A child keeps its unix and loopback TCP connections. It can connect to servers at home and to its
siblings, and listen for them; its ports and socket files are at home. All data pass through the home.
So R's *makeCluster*, dask, Julia's workers, Python's *Manager* and Node's *fork* work as they are.

The child comes home if it talks more than it computes, or if descriptors, credentials or urgent data
pass through such a socket. If its node dies, its peers see the connections close.

A worker often inherits descriptors that it never uses, such as its parent's results file or the sockets
of a Jupyter kernel. Its deputy keeps those, with their locks, until the child closes them. It also
writes and seeks for the child in such a file, as in a log, unless that happens too often. It does not
if the child has set a limit on the size of files, or handles a recurring signal such as SIGALRM or SIGCHLD.

For any other use, also through _/dev/fd_, the child comes home first. It also does so before it
connects to another machine, or waits for an exclusive *flock*(2). If it cannot come home, *mosix-run*
says why. The deputy then reads, writes, seeks and answers *stat*(2) for it, up to 16 MiB in one call.
Other calls on that descriptor, such as *dup*(2) and *poll*(2), wait until it can come. It cannot
while such a write is half done.

# WHAT MOSIX TELLS YOU

If workers that cannot leave wait for a CPU for about four seconds while another node has a free one,
*mosix-run* prints one line, once for each family:

```
mosix-run: python3 waits at home beside 3 idle nodes, because it
has a UDP socket (descriptor 5) open; close it in the workers, or
open it after they have started
```

*mosixctl explain* counts the processes that could not leave or had to come back, by program and
reason. It shows up to eight reasons, each with the descriptor or mapping of its latest process. The
counts begin again when the home's *mosixd* restarts.

*mosix-run -v* ends with the family's CPU time by node. A restart of *mosixd* may drop from it the
children that ended within one second.

MOSIX never writes into a child's standard error, which a build tool may keep. A deputy's message
comes from the parent job's *mosix-run*, or becomes a notice if that job is detached. Such a line
is not repeated at once, and is lost if *mosixd* is down for more than five seconds.

# SHARED FILES

A child may inherit an output file that its relatives have too, as in *xargs -P >out*. Each of its
writes then goes to the same open file at home, stays whole up to 64 MiB, and is there when the call
returns. That takes a round trip, so a program that writes a lot is faster with a file of its own.

On such a descriptor, locks, *pwrite*(2) and *mmap*(2) fail. So does *lseek*(2) once the program has
given it another number. *fstat*(2) does not show which file it is, so a program cannot find its own
output among its inputs. A program therefore starts at home if one of its arguments names that file, and so do
*cat*, *grep*, *rg*, *ag* and *tar* if they write any file. That does not hold if a child on another node starts them.

While a child has opened that file again, as _/dev/stdout_ or the like, it is not saved, and moves only
if it needs its home. It then writes at the end of the file, and can no longer seek. That does not
concern appending. After *>>* without *2>&1*, the child has the file itself, and *mosix-consistency*(7) applies.

# CHECKPOINTS

```
mosix-run -d --spread --checkpoint-every 10m --recover make -j40
```

A checkpoint of the parent job holds the whole family, and *--restore* brings it back
with *--spread*. The children get new job numbers. With *--recover*, the loss of any member takes
all of them back to the last checkpoint, or ends them if there is none yet.

Each child's whole memory goes to a file _FILE_*.child-*_ID_, and the family stands still until those
are on disk. Copy them together with _FILE_. A later checkpoint to _FILE_ removes them, unless one whose
name begins with _FILE_ still needs them.

A family cannot be saved while:

- a command of MOSIX runs inside it;
- a child is frozen, or has another user than the parent job or a further group;
- a child has ended, and its last output waits for a reader;
- two members share a deleted file, a named pipe or a writable mapping;
- it has more than 512 children.

Python's semaphores go back with the family, so end the original job before you restore it. Other named
semaphores and shared memory are files of the home, and go back with *--roll-back*. System V semaphores and
message queues do not go back.

A child follows the parent job to its new standard output, unless it has the old file open but not
as descriptor 1. A family that was restored with *--same-output* needs that option from then on.

# LIMITS

- The parent job never moves, not even for a drain.
- *--net*, *--replicas* and parking are refused. The family has no GPU.
- Without *--recover*, the children on a node that dies look killed by SIGKILL.
- A SIGKILL that is not sent by *kill*(2) in the same job hits only the deputy. So does one whose
  child has not ended and delivered its output after three seconds. The child may then live a moment
  longer, its descendants die with it, and its output that is still on the way is dropped.
  *mosix-run* says so, unless the parent job ends first.
- A SIGSTOP just after a SIGKILL may stop the deputy. *wait*(2) then needs a SIGCONT or another SIGKILL.
- To its relatives at home, a descendant that has left may seem to live a second longer than it does.
- _/proc_ shows a child only its own processes, and shows the parent job a deputy. For Python,
  _/proc/PID/environ_ may have further variables, such as LD_PRELOAD. A Python that a child starts
  prints the warnings of *ld.so*(8) twice.
- On a node with other CPUs than home, _/proc/stat_ stands still, and _/sys_ shows no caches or frequencies.
  *sched_getcpu*(3) and _/proc/PID/status_ give the node's numbers of CPUs. So *nproc --all* and other
  counts of the possible CPUs include those of a larger node.
- *wait4*(2) and *time* do not count a child's CPU time; *mosixctl ps* does.
- A shared file on standard input may look like a pipe, but *lseek*(2) works on it.
- A child's output reaches a pipe before its exit, its signals and its unlocks, but maybe after its later changes
  to files.
- A child can take input from a shared pipe that it never reads: if its read is interrupted and input
  arrives within three seconds, or if it polls and stays away. Its deputy then says so, and does not
  exit with 0.
- A child that opens both ends of a named pipe at once may miss its relatives there.
- If a process opens a file for writing that a child has already mapped, the child comes home within
  seconds, with a warning. A writer that closes the file sooner can go unnoticed (see
  *mosix-consistency*(7)).
- The rare EINTR that *mosix*(7) describes can also hit a child's *open*(2) with O_RDWR or
  O_NONBLOCK, its *read*(2) of descriptor 0 if it has shared input, its *accept*(2), its
  *sched_getaffinity*(2) on a node with other CPUs than home, its calls on the
  number of an inherited descriptor, and a *kill*(2) with SIGKILL in
  the parent job. While a child has inherited descriptors, it can also hit *readlink*(2), *statfs*(2)
  and the calls that change a file's mode, owner or times.
- *access*(2) grants everything on _/dev/fd/N_ if the deputy keeps that descriptor. *readlink*(2) shows a
  memfd for it if the path is relative, and *linkat*(2) fails with EXDEV.
- A process that leaves no longer shares a file that it has sent (SCM_RIGHTS) if the receiver is outside
  the container in which MOSIX runs. The same can happen if the descriptor waits in a socket that is
  itself being sent, or if only a program outside jobs still has the sending socket. A child that
  has come home and leaves again also overlooks a receiver of another user.
- If a process sends the reading end of a pipe and keeps it open, its deputy may take input from a
  receiver of another user, or from a relative that gets that end while the process is leaving.
- A child's *shutdown*(2) of a socket that is also the standard output of its relatives may have no
  effect if the child ends at once.
- A child has _/dev/tty_ only if one of its standard descriptors is the terminal.
- Connections to other machines come from the child's node.
- The family shares _/dev/shm_ and System V IPC with its home. If *mosix-exports*(5) withholds
  _/dev/shm_ from a node, that node gets no processes.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-make*(1), *mosix*(7)
