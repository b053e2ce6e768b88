mosix-run(1)

# NAME

mosix-run - run a program as a job that can move among the nodes of a cluster

# SYNOPSIS

*mosix-run* [_OPTION_...] [--] _PROGRAM_ [_ARG_...]

*mosix-run* [_OPTION_...] *--restore* _FILE_

# DESCRIPTION

*mosix-run* starts _PROGRAM_ as a job on this or another node (see *mosix*(7)), and represents it
until it ends. It relays the descriptors, the terminal, signals and the exit status, so that to the
shell it looks like _PROGRAM_ itself.

The job inherits the arguments, environment, open descriptors, current directory, umask, resource
limits, nice value and scheduling (see SCHEDULING). Wherever it runs, it sees the files of its
_home_, the node on which it was started. A _PROGRAM_ without a slash is searched in *$PATH*.

# OPTIONS

Options end at _PROGRAM_.

*--spread*
	Let the job's processes leave one by one, so that a parallel command uses the whole cluster.
	The job itself stays at home. See *mosix-spread*(7).

*--wide*
	Like *--spread*, and programs that size their own pool of processes make it as large as the
	cluster. See POOL SIZES in *mosix-spread*(7).

*--send* _PATTERNS_
	With *--spread*: treat these programs as worth another node, whatever their history. Commas or
	spaces separate the patterns. They match file names without the directory, as in the shell.

*-n*, *--node* _NODE_
	Start the job on _NODE_, which is *home* or a number, name or address. By default the job
	starts at home if the load there is low, and otherwise on the node where it costs least.

*-b*, *--best*
	Start the job on the node where it costs least, even if the home node is idle.

*-r*, *--on* _NODES_
	Start the job on one of these nodes, and let nobody move it to any other. _NODES_ is a list
	of numbers, ranges of numbers, names and addresses, such as _n1,3-5,192.168.1.9_; *home*
	means this node, and *all* every node. A range may include nodes that do not exist yet, and
	the job can use them once they join. Without this option or *-n*, the job starts only on a
	CPU that has the instructions of this node; see "Where a job starts" in *mosix*(7).

*-F*, *--or-home*
	With *-r*: if none of those nodes is available, start the job at home instead of failing.

*-h*, *--home*
	Run the job at home and keep it there. It shares the System V IPC of its home, as X11 programs
	need, unless it has *--checkpoint-every* or *--own-ipc*. A restored job shares it if the saved
	job did.

*-L*, *--lock*
	Keep the job on the node where it starts.

*--resident*
	Let the job belong to the node where it starts. It has its home's files, but that node's host
	name, loopback and ports, and those of its devices that everybody may read and write, except
	GPUs. Like a job with *-h*, it can use all system calls. It is never moved, saved or parked,
	and *drain* and *expel* wait for its end. Nothing pulls it home either, so its locks on directories
	and its shared mappings hold only on its node, as with *--lock*.
	If home's _/etc/hosts_ leads home's name to a loopback address, the job finds home's real address
	there. It sees only the first 256 KiB of that file, and *mosix-run* warns of that.
	Excludes *--spread*, *--net* and the checkpoint options.

	Apptainer runs in any job, with or without this option. Rootless Podman runs in none, because
	*newuidmap*(1) gains no rights there.

*--scratch*
	Give the job an empty folder on the disk of its node, and set *TMPDIR* to it. Its path in the
	job is _/run/scratch_. It is deleted when the job or a try of it ends, so copy results out
	first. Implies *--resident*.

*-m*, *--memory* _SIZE_
	Declare how much memory the job will need, so that it starts on a node with that much free,
	which reserves it. _SIZE_ is in MiB unless it has the suffix *K*, *M*, *G* or *T* (powers of
	1024), as in _512M_, _0.5Gi_ or _1.5GiB_. The job is refused if no node has that much. If
	none has it free, the job waits with *--queue*, and otherwise starts with a warning.

*-c*, *--cpu-bound*
	The job mostly computes: choose its node regardless of where its files are.

*-i*, *--io-bound*
	The job mostly uses files: favour the node that has them, and give less weight to CPU.

*-G*, *--class* _N_
	Set the class of the job, from 0 to 7 (default 0). A node may refuse guests of some classes.

*-J*, *--name* _NAME_
	Name the job for *mosixctl*, in at most 255 bytes. The default is the program's name.

*-d*, *--detach*
	Print the job's number as soon as it runs, and exit. The job continues with _/dev/null_ as
	its standard descriptors; *mosix-run* warns if it is given input. The job survives a reboot
	of this node if it runs on another (see *mosixd*(8)). *mosixctl wait* and
	*mosixctl ps --ended* show how it ends.

*-o*, *--output* _FILE_
	With *--detach*: truncate _FILE_, and write the job's standard output and standard error to
	it. With *--array*, _FILE_ needs *%a* for the task's index; it has no other placeholders.

*-q*, *--queue*
	Wait until a node has the job's CPUs and memory free, and run there (see THE QUEUE). Excludes
	*--replicas* and *--or-home*.

*--cpus* _N_
	With *--queue*: wait for _N_ free CPUs on one node (default 1). The option also sets
	*OMP_NUM_THREADS* to _N_, unless that is set or the job has *--spread*. OpenMP, most BLAS
	libraries and *nproc*(1) then follow it. With *--nodes* it is 1, because MPI starts a rank on each
	CPU. The job can use more CPUs, unless its node has *binding* in *mosixd.conf*(5).

*--gpus* [_MODEL_:]_N_
	With *--queue*: wait for _N_ free cards of NVIDIA or AMD on one node. The job gets exactly these
	devices, and that node's driver libraries. _MODEL_ is any part of the name that *mosixctl nodes -l*
	shows, in whole words, like *a100* or *rtx3090*. Implies *--resident*. No real card has been
	tried yet. See _doc/manual/gpus.md_.

*--nodes* _N_
	With *--queue*: wait until _N_ nodes each have the job's CPUs, memory and GPUs (see *Several
	nodes*). Implies *--resident*, and excludes *--node* and *--home*.

*--array* _INDEXES_[*%*_N_]
	Run the command once for each index, at most _N_ at a time (see *Arrays*). _INDEXES_ is a list
	like *1-100*, *1,5,9* or *0-90:10*. Implies *--queue* and *--detach*.

*--priority* _N_
	With *--queue*: set the priority, from -100 to 100 (default 0).

*--after* _JOB_[,_JOB_...]
	With *--queue*: wait until these jobs of the same home have ended with status 0. If one
	fails, this job ends with status 125 without having run. White space separates jobs too. The
	option can be repeated, for up to 1000 jobs.

*--after-any* _JOB_[,_JOB_...]
	Like *--after*, but these jobs may end in any way.

*--retry* _N_
	With *--queue* and *--detach*: if the job fails or is lost, start it again, up to _N_ times
	(at most 100). It keeps its number and appends to its output. A job that its user has killed
	does not start again. Excludes *--recover* and *--restore*.

*--copy-script*[=_FILE_]
	Run a copy of the script as it is now, so that you can change or remove the script while the
	job waits. The script is the word _FILE_ of the command, or else its first word that names a
	text file, as in *./job.sh* or *python3 job.py*. The copy lies below
	_~/.local/state/mosix/scripts_ (or $XDG_STATE_HOME), so the script cannot find files or
	Python modules beside itself. Equal scripts share a copy. Remove that directory when none of
	your jobs needs it.

*--time-limit* _TIME_
	Send SIGTERM to all processes of the job and of its family when it has run this long, and
	SIGKILL 10 seconds later. They get that time even if the program dies at once. The time in
	which it waits, is frozen or is parked does not count. _TIME_ has the suffix *s*, *m*, *h*,
	*d* or *w*, several as in _1h30m_, or one of Slurm's forms _M_:_S_, _H_:_M_:_S_ and
	_D_-_H_[:_M_[:_S_]]. A fraction needs its suffix. A plain whole number means seconds, not
	minutes as in Slurm, and draws a warning.

*--on-end* _COMMAND_
	Run _COMMAND_ with *sh -c* when the job has ended, is lost, or is killed while it waits;
	with *--retry*, after the last try. It runs once, as a detached job at home, with the job's
	user, groups, directory, umask and limits. As in any job,
	its set-ID programs gain no rights, which some *sendmail* programs need. It cannot signal
	other programs, and fails if the directory is gone. Its output is appended to the job's
	output file, if there is one. *mosixctl ps --ended* shows its status.

	Of your environment it gets only PATH, HOME, USER, LOGNAME, LANG, TZ, XDG_RUNTIME_DIR and
	DBUS_SESSION_BUS_ADDRESS. These variables describe the job: MOSIX_JOB, MOSIX_NAME,
	MOSIX_COMMAND, MOSIX_STATE (*done*, *failed*, *killed*, *timeout* or *lost*), MOSIX_STATUS
	(as from *mosixctl wait*), MOSIX_REASON, MOSIX_LAST_NODE, MOSIX_CPU_SECONDS and
	MOSIX_OUTPUT.

	A command may run for 10 minutes, and four of yours run at a time. About 15,000 more can
	wait, even across a reboot; *mosixd* logs and drops any further ones. They also wait while
	home is drained.

*--net*
	Give the job its own network, so that its connections can move (see SERVERS).

*--no-net*
	Let the job share the network of its node, whatever _default_ in *mosixd.conf*(5) says.

*-p*, *--publish* [[_ADDRESS_:]_HOME-PORT_:]_PORT_[*/tcp*|*/udp*]
	Lead _HOME-PORT_ of this node to _PORT_ of the job. This option implies *--net*, and can be
	repeated for up to 256 ports. The default protocol is TCP. Without _ADDRESS_, the port is
	open on all IPv4 and IPv6 addresses of this node; write an IPv6 address in brackets. If
	_HOME-PORT_ is missing or 0, the node chooses a free port, which *mosixctl ps* shows. The
	ports may be ranges of equal length, such as _7000-7009:8000-8009_.

	Only root can use a _HOME-PORT_ below 1024 (_net.ipv4.ip_unprivileged_port_start_). Other
	users can each publish 2048 ports on a node, and all users together 8192.

*--home-port* _PORT_[,_PORT_...]
	Lead the job's TCP connections to these ports of 127.0.0.0/8 to the same ports on this
	node's 127.0.0.1, such as those of a database or an *ssh -L* tunnel. They then no longer
	reach the job's own servers. This option implies *--net*, and takes up to 16 ports. Such
	connections move with the job.

*--replicas* _N_
	Keep _N_ copies of the program running, at most 256, and spread the connections to the
	published ports over them (see SERVERS). Needs *-p* with a _HOME-PORT_, and excludes
	*--detach* and the checkpoint options.

*--checkpoint-every* _TIME_
	Save the job at this interval (see *mosix-checkpoints*(7)). _TIME_ is in seconds unless it
	has units, as in _10m_ or _1h30m_.

*--checkpoint-file* _FILE_
	Name the checkpoints _FILE_.1, _FILE_.2, and so on. _FILE_ itself is a link to the newest
	one. The default is mosix-_JOB_.ckpt in the current directory.

*--keep* _N_
	Keep the last _N_ checkpoints (default 2, at most 1000), and the older one that they build
	on.

*--recover*
	With *--detach* and *--checkpoint-every*: if the job's node dies, resume the job from its
	last checkpoint on another node. The job keeps its number. Such a job is frozen while its
	home is unreachable for longer than *grace* (see *mosixd.conf*(5)).

*--restore* _FILE_
	Start a new job from the checkpoint _FILE_. It keeps the saved job's kind of network, its
	address, which must be free, and its published ports, unless *-p* gives others. It also
	keeps *--home*, *--spread*, *--home-shm* and *--renumber-files*, but not options such
	as *--checkpoint-every*.

*--keep-files* _SIZE_
	Let each checkpoint of the job hold up to _SIZE_ of its files, programs and libraries (default
	512M, at most 32G). This also applies to *mosixctl checkpoint*. The job is frozen while the
	files that it writes are read.

*--roll-back*
	With *--restore* or *--recover*: give each file that the job has changed in place the contents
	that it had at the checkpoint. The replaced file stays beside it as _.NAME.replaced-N_. Other
	programs that have the file open keep the replaced one, unless it is an SQLite database.
	Files that the job has created since become _.NAME.later-N_.

*--overwrite*
	With *--restore* or *--recover*: keep no copies of the newer files that the job may write over,
	and go on with a database that has changed. See *mosix-checkpoints*(7).

*--new-home*
	With *--restore*: the home of the saved job is gone for good, and this node takes its place.

*--same-output*
	With *--restore*: the job goes on in the file that it had as its standard output. The restore
	fails if the job had a pipe there, or if the file has become shorter. So do not redirect to
	that file with *>*, which empties it.

*--read-ahead*
	Take up to 256 KiB from the job's input before the job reads them. Use this if several
	processes read one pipe, socket or open file at the same time: each byte then reaches only
	one of them. Bytes that the job does not read are lost, and a file appears as a pipe.

*--pipe-output*
	Give the job a pipe even if standard output is a file; *--checkpoint-every* implies this.
	Away from home a pipe is faster for many small writes. The job can then also move after a
	rotation of the file, and *inotify*(7) reports IN_CLOSE_WRITE only at the end, not when the
	job starts on another node or moves.

*--close-fds*
	Give the job no descriptors above 2.

*--no-tether*
	Let the job use the loopback and unix sockets of whichever node it runs on, and signal only
	its own processes (see *mosix*(7)). A program that installs a *seccomp*(2) listener needs
	this option, as some container tools do; it gets EBUSY otherwise. A move then also leaves the
	program's code as it is, so its CPU clocks start again at zero, and its files get other device
	and inode numbers.

*--own-ipc*
	With *--home*, give the job its own System V shared memory, semaphores and message queues, as
	other jobs have. A checkpoint can hold only those. A job that shares them with its home cannot be
	saved while it has attached a segment, and its checkpoint warns of other objects.

*--home-shm*
	Give the job the _/dev/shm_ of its home instead of its own. This is implied if a word of the
	command, the directory, *--output* or *$TMPDIR* names _/dev/shm_. So it is if the command runs
	a shell script that names it in its first 32 KiB; as an argument, that script must end in
	_.sh_. Any other program that shares files there needs the option.

	Away from home those files are as slow as any other file of the home, and a job
	that shares a mapping with another node comes home (*mosix-consistency*(7)). A checkpoint
	treats them as files, not as the job's memory. The job does not run on a node from which
	*mosix-exports*(5) withholds _/dev/shm_, or that has release 0.6.0 or older.

*--own-shm*
	Give the job its own _/dev/shm_ even if the above names it, as for scratch files that are to
	be fast on every node. Excludes *--spread*.

*--renumber-files*
	Let the job be moved, split, parked, restored and recovered although its open files then get
	other device or inode numbers; a warning names the file each time. That can cost SQLite rows
	and Fortran records; see DATABASES in *mosix-consistency*(7). Give this option at the start
	or with *--restore*. Child jobs inherit it.

*--wait-all*
	End the job with its last process, not with the program. The exit status is still that of
	the program. After the program's end, signals go to all remaining processes.

*-v*, *--verbose*
	Report on standard error where the job starts and where it moves, and at its end its CPU
	time and peak memory. With *--spread*, a last line gives the CPU time by node.

*-?*, *--help*, *--usage*
	Print a short help text.

*-V*, *--version*
	Print the version.

# EXIT STATUS

*mosix-run* exits with the job's exit status. If a signal killed the job, *mosix-run* kills itself
with the same signal (without a core dump), so the shell reports 128 plus the signal number. SERVERS
has the status with *--replicas*. These statuses are its own:

|[ *124*
:< the job has reached its *--time-limit*
|  *125*
:  *mosix-run* or MOSIX failed: the options are invalid, the job could not be set up, its output
   or a file could not be written (*mosix-consistency*(7)), it read input that another process had
   read, or it was lost with its node
|  *126*
:  no daemon runs on this node, or _PROGRAM_ cannot be executed
|  *127*
:  _PROGRAM_ was not found

For *--after*, *--on-end* and *mosixctl wait*, a job has succeeded only when its *mosix-run* has written
all output. If *mosix-run* dies before that, the job is lost.

# THE QUEUE

```
a=$(mosix-run -q -d -m 4G --time-limit 2h ./simulate)
b=$(mosix-run -q -d --cpus 4 --after "$a" ./analyse)
mosixctl explain "$b"       # what does it wait for?
mosixctl wait "$b"
```

With *--queue* and *--detach*, *mosix-run* prints the job's number as soon as the job is on its
home's disk, where it outlives a logout, a restart of *mosixd* and a reboot. Without *--output*, it
writes to mosix-_JOB_.out in the current directory. Without *--detach*, *mosix-run* waits with the
job. *mosix-batch*(1) queues many jobs at once, *mosixctl*(1) controls them while they wait, and
*mosix*(7) lists the limits.

*mosix-run* warns at once if the program is missing or the output cannot be written. It queues the
job all the same, because an earlier job may create them. It also warns of *#SBATCH* lines and the
like in a script, which it ignores, and of variables such as *$SLURM_JOB_ID*, which it does not set.

A job reads its files when it runs. If a program that the command names, or the first text file
among its arguments, has changed between submission and start, the job runs and you get a warning.
This leaves out the system's binaries, and an argument above 1 MiB that is not executable. Of a
program above 16 MiB, only size and time are compared. In *sh -c* and *mosix-batch*(1), arguments
count only for the first command other than *cd*.

A job that listens on a free port comes home for that only if home has room for it. Otherwise it
listens on its node, and you get a warning. A job that binds a port of its choice always comes home.

Users take turns by their recent use. The priority orders a user's own jobs, and a job may park one
with a lower priority: that one is saved to disk, and goes on when there is room again. A job with a
negative priority also yields to other users. A positive priority goes before other users only if
root has set it.

Any job can run *mosixctl* and start detached jobs, on whichever node it is. The new jobs have the same
home, and do not end with it. Only a job with *--spread*, or a child of it that can come home, can also
start jobs without *--detach*. A job does not move while such a command runs.

A new job is refused if its directory or output lies in a folder that only the submitting job has:
_/run/scratch_, or its own _/dev/shm_. It does not inherit a *TMPDIR* in _/run/scratch_.
A detached or queued job also lacks the variables that describe the submitting job and its GPUs (see
ENVIRONMENT).

## Arrays

```
a=$(mosix-run --array 1-1000%20 sh -c './fit sample-$MOSIX_INDEX')
mosix-run -q -d --after "$a" ./summarize
```

An array has one job number, and one line in *mosixctl ps*. It ends when all its _tasks_ have ended:
with status 0, or else with that of the first one that failed. *--after* and *--on-end* concern the
whole array, and all other options each task. A task writes to mosix-_ARRAY_\__INDEX_.out.

*mosixctl kill*, *freeze*, *continue*, *park* and *priority* act on all tasks; a signal other than
HUP, INT, QUIT, KILL, TERM and those of job control reaches only the running ones. To *mosixctl*,
_ARRAY_\__INDEX_ names one task, like *1.17_5*. A task is also a job, whose number follows that of the
array.

An array has at most 200,000 tasks, with indexes up to 4,000,000 in at most 1,000 ranges.

## Several nodes

```
mosix-run -q --nodes 3 --cpus 8 mpirun ./a.out
```

The program starts on one of the nodes, once the job has them all. On each other node the job has a
_part_, in which *mosix-rsh*(1) runs commands; Open MPI and MPICH do so by themselves. If a part ends
or its node dies, the whole job is lost. It outlasts the same outage of a link as an attached job.
The nodes must reach each other's TCP ports 21000 to 21999.

While the job waits, its nodes start few of the jobs behind it. Give your jobs a *--time-limit*, so
that short ones can fill such gaps.

# DESCRIPTORS

The job gets _/dev/null_ for a standard descriptor that is closed or refers to _/dev/null_, and its
own terminal for one that refers to the user's terminal. It opens a file on standard input or output
again, so it can seek in it and map it; the caller goes on where the job has stopped. For anything
else the job gets a pipe, and *mosix-run* copies the data to or from the original descriptor. No
byte is lost or duplicated when the job moves or a daemon restarts. If standard output and standard
error are the same open file (*2>&1*), writes to them keep their order. Writes of up to 4096 bytes
stay whole when several jobs share a pipe.

At home the job gets an anonymous output pipe of its user itself. Its output can then precede the
messages of *mosix-run*, and go on for a moment after *mosix-run* is killed.

- If the reader goes away (*mosix-run yes | head*), SIGPIPE ends the job. If the job closes its
  output early, the reader sees end of file.
- The job consumes only the input that it reads. The rest of a file, pipe or stream socket stays for
  the next reader, as in *find | while read f; do mosix-run gzip "$f"; done*. For that, the job gets
  a copy of the waiting input. If another process reads the same bytes as the job, *mosix-run* says
  so, ends the input and does not exit with 0. It cannot tell if the input repeats itself, as tokens
  do. Such readers need *--read-ahead*.
- Standard error is a pipe even if it goes to a file, because *mosix-run* writes there too. After
  *2>&1* or *>>log 2>>log*, so is standard output. A seek then fails with "Illegal seek". With
  *--spread* the job gets that one file instead, and the messages of *mosix-run* wait until its end,
  unless the file is opened with *>>*.
- Standard output is a pipe too if other processes may write at the same offset, as in *{ a &
  mosix-run b; } >log*, or if the caller belongs to another user. Appenders (*>>*) do not count, nor
  do callers that only wait for *mosix-run*. If a signal makes such a caller write, the job may
  overwrite that; *mosix-run* then says so and does not exit with 0. It cannot say so if it is
  killed with SIGKILL, which the job outlives for a moment.
- The job also gets a pipe for a file that not every node can open: one that is deleted, lies in
  _/dev/shm_, _/run_ or _same_trees_, or is withheld by *mosix-exports*(5). The same holds for
  output that is locked, or that shares an offset before the end of its file.
- If a signal sent to *mosix-run* kills the program and the reader accepts no output for 2 seconds,
  *mosix-run* discards the remaining output.

The job also inherits up to 249 descriptors above 2, unless it is detached or a replica:

- Pipes, such as those of *<(command)*, travel as standard input and output do, 32 at most.
- The job opens a file again, as for *3<file* and *3>>log*. It gets a pipe for a file that it would
  write at an offset which other processes share.
- Anything else cannot travel: a socket, a directory, a locked file, a file that is open for both
  reading and writing, or the jobserver of *make*(1). The job gets the descriptor itself and stays at
  home; *-v* and *mosixctl explain* say so. If *-n*, *-r* or *--checkpoint-every* rules that out, the
  job goes without the descriptor, and *mosix-run* warns.

# PROCESSES

The program has the process ID of its *mosix-run*, and its parent has that of the caller. So *kill
$(cat pidfile)* works at home. This does not hold for a detached or restored job.

The job ends with the program. Processes that the program leaves running get one more second. Then
*mosix-run* has them killed and says so, unless *--wait-all* is given. If the job has got SIGTERM,
they get that instead, unless they have had it, and ten more seconds, as to write a restart file.

# SCHEDULING

Put *chrt*(1), *ionice*(1) or *taskset*(1) before *mosix-run* or *mosix-batch*(1), as before any
program. The user is told if the job cannot have what they have set.

[[ *Setting*
:[ *At home*
:[ *On other nodes*
|  *chrt --batch* or *--idle*; *ionice -c 2* or *-c 3*
:  holds
:  holds
|  *chrt --fifo* or *--rr*; *ionice -c 1*
:  holds
:  the job has normal priority
|  *taskset*
:  holds, within the CPUs that *mosixd*(8) may use
:  the job has all CPUs

A job that comes home gets its taskset back, and real time for all its threads. Real time is a right
on one machine, so use *-h* for a job that needs it; under *--spread*, such processes stay at home.
A job whose *ulimit -r* allows it can ask for real time on any node, and loses that too when it moves
to a node other than its home. A job never gets *--deadline*, nor real time with *--reset-on-fork*.
A restored job keeps the *--batch* or *--idle* policy and the I/O class that it was saved with.

Threads that are pinned to CPUs inside the job, as by *OMP_PROC_BIND* or *mosix-run taskset*, get new
CPUs in each move. Threads that were apart stay apart. They get whole cores to which no other program
is pinned, as far as there are any, and keep their numbers if those are free. If the node or the
taskset has too few CPUs, the pins end, and the user is told. MOSIX does not translate the numbers
that a program uses at its start or after a move.

A move drops all NUMA policies (*numactl*(8), *set_mempolicy*(2), *mbind*(2)), so that Linux can move
the job's pages to the threads that use them. The user is usually told of the policy of a whole
process, but not of one for a thread or a range of memory. A job does not inherit the policy of its
caller. To use one, write *mosix-run -L numactl* ...

# TERMINAL AND JOB CONTROL

If any standard descriptor is a terminal, the job gets its own terminal with the size and modes of
the user's. While the job is in the foreground, the user's terminal is in raw mode and all keys go
to the job's terminal, so *^C*, *^Z*, line editing, editors and shells work as usual. When the job
stops, *mosix-run* returns the terminal to the shell and stops its own process group. *fg* and *bg*
continue both.

When the job ends, the keys that it has not read go back to the shell, 1024 bytes at most. Linux
allows that only if _dev.tty.legacy_tiocsti_ is 1, which Debian does not set by default. Otherwise
*mosix-run* says that they are lost.

While the job's node is unreachable, typed keys wait, but *^Z* returns to the shell at once.

If standard output is a pipe (*mosix-run ls | less*), *mosix-run* leaves the terminal modes alone,
because other programs may need the terminal. The job then receives typed input line by line, and
only while the terminal is in line mode, not while a pager reads single keys. If standard input is a
pipe or a file (*ls | mosix-run less*), the job receives keys as soon as that input reaches its end.

In the background, *mosix-run* neither reads the terminal nor changes its modes. If the job then
reads its terminal or changes its modes, SIGTTIN or SIGTTOU stops it until the user brings it to the
foreground. If the process group is orphaned, so that no shell would continue it, the job waits
instead of stopping.

# SIGNALS

*mosix-run* forwards the signals that it receives to the job's first process. Signals for the whole
process group of *mosix-run*, such as those of the terminal and of *timeout*(1), go to the job's
process group. SIGTSTP also stops *mosix-run*, and SIGCONT continues the job. The job starts by
ignoring the signals that the caller ignores, so *nohup mosix-run* works.

SIGKILL and SIGSTOP cannot be forwarded. But the job ends whenever *mosix-run* dies, and its process
group stops within about a second when *mosix-run* is stopped.

# SERVERS

With *--net*, the job has its own network, as a container does. Its address, listening sockets and
connections move with it, and clients notice only a pause. The outside sees only the home: clients
connect to the ports that *-p* publishes there, and the job's own connections come from there.
Programs on the home, and other jobs of that home that have their own network, can also reach all
ports of the job at its address, which *mosixctl ps* shows.

```
mosix-run -p 8080:80 python3 -m http.server 80 &
mosixctl migrate $! n2      # downloads from port 8080 go on
mosix-run -d -p 127.0.0.1:6379:6379 redis-server ./redis.conf
mosix-run --net curl -O https://example.org/large.iso
mosix-run --home-port 5432 psql -h localhost -f long.sql
mosix-run --replicas 4 -p 8080:80 ./server
```

A server must stay in the foreground, unless *--wait-all* is given. If clients get no answer, see
FIREWALLS in *mosix-gateway*(8), and "Listens only on 127.0.0.1 or ::1" in *mosix*(7).

## Replicas

Each replica is a job, which starts as with *--best* and *--cpu-bound* unless other options say
otherwise. Replicas read _/dev/null_, have no terminal, and share the output of *mosix-run*.

Each new connection goes to one replica, chosen by chance and weight. The weight rises with the CPU
time that the replica can get on its node. A replica gets no connections until it listens on all
published ports, or while it is stopped, frozen or unreachable. If no replica is ready, clients
wait.

*mosix-run* replaces each replica that ends, whatever its exit status. If the replica ran for less
than 5 seconds, the next one starts after a pause that doubles from 0.1 to 10 seconds.

To replace a replica without a failed request, use *mosixctl kill* with TERM, INT or QUIT. The
replica gets no new connections, and receives the signal when its TCP clients have disconnected, but
after 10 seconds at most. A second signal ends this wait. A replica that still runs 40 seconds after
the command gets connections again.

Signals to *mosix-run* go to all replicas, without waiting for clients. It forwards SIGHUP, SIGUSR1
and SIGUSR2. It also forwards SIGTERM, SIGINT and SIGQUIT, but then replaces no more replicas, waits
until all have ended, and kills itself with that signal. A second of these three signals kills the
replicas. If a replica dies of a forwarded SIGHUP, the service ends in the same way.

Until one replica has run for 5 seconds, *mosix-run* gives up if a replica cannot start, or ends
five times in a row. It then ends the others, and exits with the status of that replica, or with 125
if that status was 0 or a signal killed it.

# ENVIRONMENT

*MOSIX_CONTROL*
	As in *mosixctl*(1).

*MOSIX_JOB*, *MOSIX_CPUS*, *MOSIX_MEMORY_MIB*
	Set in a job of the queue to its number, its CPUs and, with *-m*, its memory.

*MOSIX_ARRAY*, *MOSIX_INDEX*
	Set in a task to the number of its array, and to its index.

*MOSIX_RESTARTS*
	Set from the second try of a job on, to the number of earlier tries.

*MOSIX_NODE_FILE*
	Set in a job with *--nodes* to a file that names its node for each of its CPUs. A queued job
	with one node gets it if *--cpus* is above 1, and finds *localhost* there.

*MOSIX_REPLICA*
	Set in each replica to its number, from 1 to _N_. A replacement gets the same number.

*MOSIX_WIDE*
	With *--wide*: the number of workers for a pool, from 1 to 1024. If it is not set, *mosix-run*
	sets it for the job.

# EXAMPLES

```
mosix-run -b -r n1,4-7 -m 2G ./render scene >result &
id=$(mosix-run --detach --output log ./batch)
mosixctl wait "$id" || echo "it has failed"
```

# SEE ALSO

*mosix*(7), *mosix-checkpoints*(7), *mosix-spread*(7), *mosix-batch*(1), *mosixctl*(1),
*mosixd*(8), *mosix-gateway*(8)
