mosix-run(1)

# NAME

mosix-run - run a program as a job that can move among the nodes of a cluster

# SYNOPSIS

*mosix-run* [_OPTION_...] [--] _PROGRAM_ [_ARG_...]

*mosix-run* [_OPTION_...] *--restore* _FILE_

# DESCRIPTION

*mosix-run* starts _PROGRAM_ as a job, which runs on the node that has most room for it, and may move. To your
shell, *mosix-run* looks like _PROGRAM_ itself. The job has your environment, directory, terminal and
limits. On every node it sees the files of its _home_, the node on which you started it.

```
mosix-run ./simulate >result                # on the best node
mosix-run --spread make -j40                # on all nodes
mosix-run -d --cpus 4 -m 8G ./simulate      # when there is room
mosix-run --array 1-100 ./fit               # 100 times
mosix-run -d -o log --checkpoint-every 1h ./simulate
```

# OPTIONS

Options end at _PROGRAM_. Most users need only those of the first three sections.

## Run a parallel command on all nodes

*--spread*
	Let the job's processes leave one by one, so that a parallel command uses the whole cluster.
	See *mosix-spread*(7).

*--wide*
	Like *--spread*, and programs that size their own pool of processes make it as large as the
	cluster.

## Wait for a turn in the queue

*-q*, *--queue*
	Wait until a node has the job's CPUs and memory free, and run there (see THE QUEUE).

*--cpus* _N_
	Wait for _N_ free CPUs on one node (default 1). Implies *--queue*. The job may use more, unless its node
	has *binding* in *mosixd.conf*(5). *OMP_NUM_THREADS* becomes _N_, unless you have set it or use *--spread*.

*-m*, *--memory* _SIZE_
	Start the job on a node with this much free memory, and reserve it. Add *-q* to wait for such a node.
	_SIZE_ is in MiB, or has a unit, as in _1.5G_.

	The job may use more. If its node runs short, MOSIX moves, freezes or parks jobs. The kernel kills a job that
	fits on no node, or that exceeds a limit in *mosixd.conf*(5) (*binding*, *[users] memory*).

*--gpus* [_MODEL_:]_N_
	Wait for _N_ free cards of NVIDIA or AMD on one node, as in *--gpus a100:2*. Implies *--queue* and
	*--resident*. No real card has been tried yet; see _doc/manual/gpus.md_.

*--time-limit* _TIME_
	When the job has run this long, send SIGTERM to all its processes, and SIGKILL 10 seconds later. The
	time in which it waits, is frozen or is parked does not count. Write _90m_, _1h30m_, _2d_, or as in Slurm
	_1:30:00_ or _2-12_. A plain number means seconds, not minutes as in Slurm.

	A job with *--checkpoint-every* is saved first. If it has a *--retry* left, it is parked instead, and goes on at
	its next turn in the queue. So a long job can run in slices. One that cannot be parked ends without a retry.

*--array* _INDEXES_[*%*_N_]
	Run the command once for each index, at most _N_ at a time (see *Arrays*). _INDEXES_ is a list
	like *1-100*, *1,5,9* or *0-90:10*. Implies *--queue* and *--detach*.

*--after* _JOB_[,_JOB_...]
	Wait until these jobs of the same home have succeeded. If one fails, this job ends with status 125
	and never runs. Implies *--queue*.

## Run for days

*-d*, *--detach*
	Print the job's number and exit. The job gets no input, and you may log out. *mosixctl wait* shows how it ends.
	Without *--output*, its output is dropped, unless the job is queued. A queued job writes to mosix-_JOB_.out in
	the current directory.

*-o*, *--output* _FILE_
	With *--detach*: empty _FILE_, and write the job's standard output and standard error to
	it. The job appends, as with *>>*, until it seeks on descriptor 1 or 2. With *--array*, _FILE_ needs *%a* for the task's index.

*--checkpoint-every* _TIME_
	Save the job at this interval, such as _10m_ or _1h30m_. If the node of a detached job dies, the job
	goes on from its last checkpoint. See *mosix-checkpoints*(7).

*--recover*
	With *--checkpoint-every*: the same as *--detach*.

*--restore* _FILE_
	Start a new job from the checkpoint _FILE_. It keeps the saved job's network, its ports, and
	the options *--home*, *--spread*, *--own-ipc*, *--own-shm* and *--renumber-files*. Repeat all other options: without
	*--checkpoint-every*, the new job is not saved.

## Choose where the job runs

By default a job starts at home if the load there is low, and otherwise on the best node, judged by speed, load
and free memory.

*-h*, *--home*
	Run the job at home and keep it there.

*-n*, *--node* _NODE_
	Start the job on _NODE_, which is *home* or a number, name or address.

*-b*, *--best*
	Start the job on the best node, even if home is idle.

*-r*, *--on* _NODES_
	Start the job on one of these nodes, and let nobody move it to any other. _NODES_ is a list
	like _n1,3-5,192.168.1.9_, and may have *home* or *all*.

*-F*, *--or-home*
	With *-r*: if none of those nodes is available, start the job at home instead of failing.

*-L*, *--lock*
	Keep the job on the node where it starts. Programs on other nodes then do not notice its locks on
	directories, and cannot share a mapped file with it.

*--resident*
	Let the job belong to the node where it starts. It has its home's files, but that node's host
	name, loopback, ports and public devices, except GPUs; at home it has devices like any job. It can use all
	system calls.

	The job is never moved, saved or parked, and has the limits of *--lock*. Its _/etc/hosts_ gives home's real
	address, never a loopback one.

*--scratch*
	Give the job the empty folder _/run/scratch_ on its node's disk, and set *TMPDIR* to it. The folder is
	deleted when the job ends or starts again, so copy results out first. Implies *--resident*.

*-c*, *--cpu-bound*
	The job mostly computes: choose its node regardless of where its files are.

*-i*, *--io-bound*
	The job mostly uses files: favour the node that has them.

*-G*, *--class* _N_
	Set the class of the job, from 0 to 7 (default 0). A node may refuse other nodes' jobs by their class.

*--send* _PATTERNS_
	Let these programs start on other nodes from their first run, as in *--send 'sim,fit-\*'*. The
	patterns match file names without the directory. Implies *--spread*.

*-v*, *--verbose*
	Say on standard error where the job starts and moves, and what CPU time and memory it has used.

## More on the queue

*-J*, *--name* _NAME_
	Name the job for *mosixctl*. The default is the program's name.

*--nodes* _N_
	Wait until _N_ nodes each have the job's CPUs, memory and GPUs (see *Several nodes*). Implies
	*--queue* and *--resident*.

*--priority* _N_
	Set the priority, from -100 to 100 (default 0). Implies *--queue*.

*--after-any* _JOB_[,_JOB_...]
	Like *--after*, but these jobs may end in any way.

*--retry* _N_
	If the job fails or is lost, start it again, up to _N_ times. It keeps its number and appends to its
	output. A job with a checkpoint goes on from that. One that you have killed does not start again.
	Implies *--queue* and *--detach*.

*--copy-script*[=_FILE_]
	Run a copy of the script as it is now, so that you can change the script while the job waits. The
	script is _FILE_, or else the first word of the command that names a text file. The copy lies below
	_~/.local/state/mosix/scripts_ (or $XDG_STATE_HOME), so the script finds no files or Python modules
	beside itself. Remove that directory when none of your jobs needs it.

*--on-end* _COMMAND_
	Run _COMMAND_ once with *sh -c* when the job has ended in any way; with *--retry*, after the last
	try. It runs as a detached job at home, in the job's directory, and appends to the job's output file.
	It cannot signal other programs, and set-ID programs such as some *sendmail* gain no rights in it.

	Of your environment it gets only PATH, HOME, USER, LOGNAME, LANG, TZ, XDG_RUNTIME_DIR and
	DBUS_SESSION_BUS_ADDRESS. These variables describe the job: MOSIX_JOB, MOSIX_NAME,
	MOSIX_COMMAND, MOSIX_STATE (*done*, *failed*, *killed*, *timeout* or *lost*), MOSIX_STATUS,
	MOSIX_REASON, MOSIX_LAST_NODE, MOSIX_CPU_SECONDS and MOSIX_OUTPUT.

	A command may run for 10 minutes, and four of yours run at a time. About 15,000 more can wait;
	*mosixd* logs and drops any further ones.

## More on checkpoints

*--checkpoint-file* _FILE_
	Name the checkpoints _FILE_.1, _FILE_.2, and so on. _FILE_ itself is a link to the newest
	one. The default is mosix-_JOB_.ckpt in the current directory.

*--keep* _N_
	Keep the last _N_ checkpoints (default 2). If they depend on an older one, keep that too.

*--keep-files* _SIZE_
	Let each checkpoint hold up to _SIZE_ of the job's files, programs and libraries (default 512M).

*--roll-back*
	For a restore or recovery: give the job's open files the contents that they had at the checkpoint, even if
	others have changed them. The replaced contents remain in _.NAME.replaced-N_.

*--overwrite*
	For a restore or recovery: go on even if some changes to the job's files cannot be undone. See
	*mosix-checkpoints*(7).

*--new-home*
	With *--restore*: the home of the saved job is gone for good, and this node takes its place.

*--same-output*
	With *--restore*: the job goes on writing to the file that was its standard output. Do not redirect to
	that file with *>*, which empties it.

## Servers

*--net*
	Give the job its own network, so that its connections can move (see SERVERS).

*--no-net*
	Let the job share the network of its node, whatever _default_ in *mosixd.conf*(5) says.

*-p*, *--publish* [[_ADDRESS_:]_HOME-PORT_:]_PORT_[*/tcp*|*/udp*]
	Forward _HOME-PORT_ of this node to _PORT_ of the job, by default for TCP. Implies *--net*, and can be
	repeated. Without _ADDRESS_, the port is open on all addresses of this node; write an IPv6 address in
	brackets. Without _HOME-PORT_, the node chooses one, which *mosixctl ps* shows. Both ports may be ranges,
	as in _7000-7009:8000-8009_. Only root can use a _HOME-PORT_ below 1024.

*--home-port* _PORT_[,_PORT_...]
	Forward the job's TCP connections to these ports of localhost to this node, as for a database or an
	*ssh -L* tunnel. Such connections move with the job. Implies *--net*.

*--replicas* _N_
	Keep _N_ copies of the program running, and spread the connections over them (see *Replicas*).
	Needs *-p* with a _HOME-PORT_.

## Unusual programs

*--read-ahead*
	Take up to 256 KiB from the job's input before the job reads them. That is faster if other processes
	have the same input open. Bytes that the job does not read are lost, and a file appears as a pipe.

*--pipe-output*
	Give the job a pipe even if standard output or error is a file; *--checkpoint-every* implies this.
	Away from home, a pipe is faster for many small writes. It also spares programs that watch the
	file an IN_CLOSE_WRITE at each move.

*--close-fds*
	Give the job no descriptors above 2.

*--no-tether*
	Switch off the _tether_, which sends some of the job's system calls to its home. The job then uses the
	loopback and unix sockets of whichever node it runs on, and can signal only
	its own processes. A move then resets its CPU clocks, and changes its count of CPUs and the device and inode
	numbers of its files. A program that installs a *seccomp*(2) listener needs this option.

*--own-ipc*
	Give the job its own System V IPC, so that it can use that on any node, and in checkpoints. No other program can reach
	its objects. A new job has that anyway with *--checkpoint-every*, and without *--home* also with *--resident* or
	*--no-tether*. A job with *--spread* never has.

*--own-shm*
	Give the job its own _/dev/shm_, which moves and is saved with it. Away from home, that is much faster, as for a data
	loader. Files that remain at the job's end are copied to home's _/dev/shm_. A new job has that anyway with
	*--checkpoint-every*, and without *--home* also with *--resident*. A job with *--spread* never has.

*--home-shm*
	Give even such a job the _/dev/shm_ of its home. This is implied if it starts in that directory.

*--renumber-files*
	Let the job move although its open files get other device or inode numbers. That can cost data; see
	DATABASES in *mosix-consistency*(7).

*--wait-all*
	End the job with its last process, not with the program. The exit status is still that of
	the program.

*-?*, *--help*, *--usage*
	Print a short help text.

*-V*, *--version*
	Print the version.

# EXIT STATUS

*mosix-run* exits with the job's exit status, or kills itself with the signal that has killed the job.
These statuses are its own:

|[ *124*
:< the job has reached its *--time-limit*
|  *125*
:  MOSIX has failed, and says why: for example, the job was lost with its node, or its output could not be written
|  *126*
:  no daemon runs on this node, or _PROGRAM_ cannot be executed
|  *127*
:  _PROGRAM_ was not found

# THE QUEUE

```
a=$(mosix-run -q -d -m 4G --time-limit 2h ./simulate)
b=$(mosix-run -d --cpus 4 --after "$a" ./analyse)
mosixctl explain "$b"       # what does it wait for?
mosixctl wait "$b"
```

A detached job keeps its place in the queue across a reboot. *mosix-batch*(1) queues many jobs at once, and
*mosix-slurm*(1) runs scripts with *#SBATCH* lines.

A job reads its program and files when it starts, not when you submit it. Use *--copy-script* if you go on editing
its script.

Users who have recently used less go first. *--priority* orders your own jobs. To make room for a job, MOSIX
may _park_ one with a lower priority: it saves that job to disk, and resumes it later. A job with a negative priority also
yields to other users. A positive priority goes before other users only if root has set it.

Any job can run *mosixctl* and start detached jobs. These have the same home, and do not end with it. Only a
job with *--spread* can also start jobs without *--detach*.

## Arrays

```
a=$(mosix-run --array 1-1000%20 sh -c './fit sample-$MOSIX_INDEX')
mosix-run -d --after "$a" ./summarize
```

An array has one job number. It ends when all its _tasks_ have ended:
with status 0, or else with that of the first one that failed. *--after* and *--on-end* concern the
whole array, and all other options each task. A task writes to mosix-_ARRAY_\__INDEX_.out.

An array has at most 200,000 tasks, with indexes up to 4,000,000.

## Several nodes

With *--nodes*, the program starts on one of the nodes, once the job has them all. It reaches the others with
*mosix-rsh*(1), which Open MPI and MPICH use by themselves. If one of the nodes dies, the whole job is lost.

While the job waits, the queue keeps nodes free for it. Give your jobs a *--time-limit*, so that short
ones can run in such gaps.

# DESCRIPTORS

Pipes and redirections work as usual, and no byte is lost or doubled when the job moves. The job consumes
only the input that it reads, so *while read f; do mosix-run gzip "$f"; done* works. A named pipe ends only when the job has read its data.

Several jobs and other processes can read one pipe or file at the same time. Each *read*(2) of such a job waits for its home.
A pipe that the others have emptied may look readable until then. The job can get the same bytes as another reader in these cases:

- It reads through _/dev/stdin_, through a duplicate other than standard input, or with *readv*(2) or *splice*(2).
- The input is a socket.
- The job has *--no-tether*, or is restored.

*mosix-run* then fails, if it notices that. It cannot in input that repeats itself, or in what others have read before a restore.

A file stays a file on every node. The job may share an output file with other programs, as after *2>&1* or in
*{ a & mosix-run b; } >log*. Each of its writes then stays whole, and goes to the shared offset. Away from home, such a
file has these limits:

- While the disk has 256 MiB free, a write may return before it is in the file. If it then fails, so do all later ones.
  *mosix-run* says so, and does not exit with 0.
- The job comes home to lock the file, or to use *pwrite*(2) or *fallocate*(2). On a duplicate above 2, these
  calls and *lseek*(2) fail instead. *mmap*(2) fails, and so does *copy_file_range*(2), as between two disks.
- _/dev/stdout_ cannot be opened only for reading, and its link does not show the file's name. Only the *ulimit -f* of
  *mosix-run* counts the whole file.
- Some writes wait for *mosix-run*. If you stop *mosix-run* during one, the job cannot move until you continue it.

The job does not move while it holds a POSIX lock on such a file. Nor does it move while it has opened _/dev/stdout_ and would
write there before the file's end.

A closed standard descriptor becomes _/dev/null_. The job gets a pipe in place of a stream socket, a second terminal or _/dev/zero_ on a standard descriptor. Its first end of file
is final. If an error ends the job's input, *mosix-run* says so; it then fails too, unless the error came before the first byte.

In a few cases the job gets a pipe in place of a file, and a seek then fails with "Illegal seek":

- The file is its input, and is deleted or lies in _/dev/shm_ or _/run_.
- The file lies in _same_trees_.
- The job is away with *--no-tether*, and shares the file.
- The file is its output, and the job is restored, or has *--pipe-output* or *--checkpoint-every*.

With *--spread* and *2>&1*, the messages of *mosix-run* may wait until the job's end.

Writes of up to 4096 bytes stay whole when several jobs share a pipe. If a signal to *mosix-run* kills the
program, and the reader takes no output for 2 seconds, the rest is dropped.

A job that is not detached also inherits up to 249 descriptors above 2. Files and up to 32 pipes travel with
it. Others, such as sockets, keep the job at home, and *mosix-run* says so. So does a standard descriptor that is a device, a
datagram socket or a locked input. A directory, a wrong direction, or one file for input and output also excludes other nodes and
*--checkpoint-every*.

# PROCESSES

The program has the process ID of its *mosix-run*, and sees the same parent ID. So *kill
$(cat pidfile)* works at home. This does not hold for a detached or restored job.

The job ends with the program. Processes that the program leaves running are killed a second later, with a
message, unless you give *--wait-all*. If the job was sent SIGTERM, they get it too, and have ten seconds to end.

*mosix-run* passes all signals on to the job, so Ctrl-C, *timeout*(1) and *nohup*(1) work. If *mosix-run* is
killed or stopped, so is the job.

*wait*(2) reports a stop only when the job has stopped, or after three seconds if it cannot, as on a silent node.
Output that was on its way from another node follows after SIGCONT. Ctrl-Z may stop a job even if it handles SIGTSTP.

After SIGKILL, the *wait*(2) for *mosix-run* returns only when the job is dead. If the job's node is silent, it
returns within a few seconds. The job can then change no more files on other nodes, but it keeps its locks and its own
connections for a while. The caller does not wait while mosixd is down at home, or if kernel.yama.ptrace_scope is 3.
*timeout -s KILL* kills itself too, and so waits only with *--foreground*.

Apptainer runs in any job. Rootless Podman runs in none, because *newuidmap*(1) gains no rights there.

# SCHEDULING

Put *chrt*(1), *ionice*(1) or *taskset*(1) before *mosix-run*. Low priorities hold on every node. Real time and
*taskset* hold only at home, so use *-h* for a job that needs them.

Threads that the job pins to CPUs, as with *OMP_PROC_BIND*, get new CPUs in each move. Threads that were apart
stay apart, unless the node has too few CPUs.

For a NUMA policy, write *mosix-run -L numactl* ...

# TERMINAL AND JOB CONTROL

The job has a terminal if one of its standard descriptors is yours, so line editing, editors, shells, *fg* and *bg* work as usual. While
the job's node is unreachable, typed keys wait, but Ctrl-Z returns to the shell at once.

Keys that the job has not read go back to the shell only if _dev.tty.legacy_tiocsti_ is 1.

If standard output is a pipe, as in *mosix-run ls | less*, the job gets typed input only line by line. If
standard input is a pipe, as in *ls | mosix-run less*, it gets keys once that input has ended.

# SERVERS

With *--net*, the job has its own network, as a container does. Its address and connections move with it, and
clients notice only a pause. Clients connect to the ports that *-p* publishes at home, and the job's own
connections come from there. Programs at home can also reach all ports of the job at its address, which
*mosixctl ps* shows. The job may listen on any port, and uses the name servers of home.

```
mosix-run -p 8080:80 python3 -m http.server 80 &
mosixctl migrate $! n2      # downloads from port 8080 go on
mosix-run --home-port 5432 psql -h localhost -f long.sql
mosix-run --replicas 4 -p 8080:80 ./server
```

A server must stay in the foreground, unless you give *--wait-all*. *mosix*(7) has the limits.

## Replicas

Each replica is a job without input or terminal. It gets connections once it listens on all published
ports. A replica with more CPU time gets more of them. If no replica is ready, clients wait.

*mosix-run* replaces each replica that ends. It gives up if the program keeps ending right from the start.

To replace a replica without a failed request, use *mosixctl kill*. The replica gets no new connections, and
receives the signal when its clients have gone, or after 10 seconds.

Signals to *mosix-run* go to all replicas at once. SIGTERM, SIGINT and SIGQUIT end the service. SIGHUP ends it
only if it kills a replica.

# ENVIRONMENT

*MOSIX_CONTROL*
	As in *mosixctl*(1).

*MOSIX_JOB*, *MOSIX_CPUS*, *MOSIX_MEMORY_MIB*, *MOSIX_TIME_LIMIT*
	Set in a job of the queue to its number, its CPUs and, if it has them, its memory and its seconds at its start.

*MOSIX_ARRAY*, *MOSIX_INDEX*
	Set in a task to the number of its array, and to its index.

*MOSIX_RESTARTS*
	Set from the second try of a job on, to the number of earlier tries.

*MOSIX_NODE_FILE*
	Set in a job with *--nodes* or several *--cpus* to a file that names the node of each CPU.

*MOSIX_REPLICA*
	Set in each replica to its number, from 1 to _N_. A replacement gets the same number.

*MOSIX_WIDE*
	With *--wide*: the number of workers for a pool, from 1 to 1024. If it is not set, *mosix-run*
	sets it for the job.

A detached or queued job does not inherit the variables that describe the job which has submitted it.

# SEE ALSO

*mosix*(7), *mosix-checkpoints*(7), *mosix-spread*(7), *mosix-batch*(1), *mosixctl*(1),
*mosixd*(8), *mosix-gateway*(8)
