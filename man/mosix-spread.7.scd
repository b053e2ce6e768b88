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
has no free CPU. The threads of a process stay together.

The job that you start is the _parent job_. A process that leaves becomes a _child_ job. Like any job, it has a _deputy_
at home, which keeps its process ID. Parent and children are a _family_. *mosixctl ps --tree* lists it. Ctrl-C, Ctrl-Z,
*mosixctl freeze* and the end of the parent job reach the whole family. The options *-r*, *-G* and *-m* apply to
each child.

On every node, programs count only the CPUs of home. So tell them how many tasks to run: *mosixctl nproc*
prints that number, and *--wide* tells many programs for you.

OpenMP and BLAS start a thread for each CPU of home, and can be very slow on a node with fewer. Set
*OMP_NUM_THREADS* if you run several such programs at once.

The commands of MOSIX work inside a family, except those that change a node. Jobs that they start are children too,
unless they are detached.

# POOL SIZES

*--wide* gives pools of processes a default size, the _width_. That is the number of CPUs on the nodes that the
job may use. With *-m*, a node counts only for the workers that fit into its memory. With *--cpus*, the width is
that number. *-v* prints the width; set *$MOSIX_WIDE* to choose another.

[[ *Program*
:[ *Pools that get the width*
|  Python 3
:  *Pool()* and *ProcessPoolExecutor()*
|  joblib
:  *n_jobs=-1* with processes
|  dask
:  *LocalCluster()* and *Client()*, with one thread in each worker
|  R
:  *mclapply()*; the plans of the package future get at most 120
|  Tests
:  *pytest -n auto*, *ctest* and *meson test*
|  Builds
:  *cargo*, *cmake --build* and *go*; twice the width by default

*make*, *ninja*, *xargs*, GNU *parallel*, Julia and Node.js still need a number. Your own choice always wins,
whether it is an argument, a variable such as MC_CORES, or a setting of cargo, cmake or go.

Python's *cpu_count()* gives the width in every process of the job. So do R's *detectCores()* and
*availableCores()*, up to 120. Do not size a pool of threads by them. All other programs, *nproc*(1) and
*os.sched_getaffinity()* count the CPUs of home, so do not mix the two counts when you divide work.

Only the outermost pool is wide. A pool of Python or R stays small inside another, and inside a task of a test
runner, cargo, *make -j* or GNU *parallel*. Other nestings multiply, such as pools below *xargs -P* or *ninja*; use
*--spread* with a number for those.

*--wide* works only in programs that use the system's C library and keep the variables MOSIX_WIDE\*. It does not change the pools of
*python -E*, *-I* or *-S*, or of an R that has R_TESTS set.

# WHICH PROCESSES LEAVE

A program starts on another node if it is worth the cost. That is so if:

- its recent runs have used 50 ms of CPU time or more;
- it is a well-known compiler or compressor;
- two other runs of it are busy;
- it is a script or test, and the same command has started two others that are busy;
- or you have named it with *--send*.

A running process leaves when it has computed for a moment. That covers subshells, R's *mclapply*, and
Python's *multiprocessing*, *concurrent.futures* and *joblib*. It pays for work of several seconds, so workers
with tiny tasks stay at home.

The job's first process stays at home, and so does an interactive program in the foreground. Any other process stays if
it has something that cannot leave, such as a connection to another machine, a POSIX lock, or shared memory.

A child keeps its pipes, its inherited files, and its connections within home. So R's *makeCluster*, dask,
Julia's workers and Python's *Manager* work as they are. All their data pass through home.

A child comes home when it spends more time exchanging data than computing, or needs something that only home can give,
such as a named pipe. It leaves again when the reason has gone.

A child that starts several busy processes spreads in turn.

# WHAT MOSIX TELLS YOU

If workers cannot leave although another node has a free CPU, *mosix-run* prints the reason and the remedy.
*mosixctl explain* counts the processes that could not leave or had to come back, by program and reason.
*mosix-run -v* ends with the family's CPU time by node.

# SHARED FILES

A child may share an output file with its relatives, as in *xargs -P >out*. Each write stays whole up to 64 MiB. On
such a descriptor, locks, *pwrite*(2) and *mmap*(2) fail, and *lseek*(2) may fail too. After *>>* without *2>&1*, the child
has the file itself.

A shared input file keeps one offset, as in *while read f; do prog & done <list*. A child comes home if it reads such a
file often, or maps or duplicates it.

# CHECKPOINTS

```
mosix-run --spread -d --checkpoint-every 10m make -j40
```

A checkpoint of the parent job holds the whole family, and *--restore* brings it back. If it is detached, the loss
of any member takes all of them back to the last checkpoint, or ends them if there is none yet.

Each child goes to a file _FILE_*.child-*_ID_, and the family stands still until those are on disk. Copy them
together with _FILE_. The next checkpoint to _FILE_ deletes them, unless a copy of _FILE_, such as _FILE_.bak, needs them.

A family cannot be saved while a command of MOSIX runs inside it, or with more than 512 children.

End the original job first, because a restore resets the Python semaphores that it still uses. It may need *--roll-back* for
the files that its children have open. It never resets System V semaphores or message queues.

# LIMITS

- The parent job never moves, not even for a drain.
- A family has no *--net* and no GPU, and is never parked.
- Unless the family is detached and has a checkpoint, the children on a node that dies look killed by SIGKILL.
- Send SIGKILL to a child from inside the job. From outside it hits the deputy, and the child's last output is lost.
- Only your jobs see a child's CPU time and memory in _/proc_. Its descriptors, mappings and threads there are its deputy's.
- *wait4*(2) and *time* do not count a child's CPU time; *mosixctl ps* does.
- A child may miss a brief write to a file that it has mapped.
- A child has _/dev/tty_ only if one of its standard descriptors is the terminal.
- Connections to other machines come from the child's node.

_doc/families.md_ lists rarer differences from a plain run.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-make*(1), *mosix*(7)
