mosix-run(1)

# NAME

mosix-run - run a program as a job that can move among the nodes of a cluster

# SYNOPSIS

*mosix-run* [_OPTION_...] [--] _PROGRAM_ [_ARG_...]

*mosix-run* [_OPTION_...] *--restore* _FILE_

# DESCRIPTION

*mosix-run* starts _PROGRAM_ as a job, here or on another node of the cluster (see *mosix*(7)), and
stands for it until it has ended: it carries the standard descriptors, the terminal and signals to
wherever the job is at the moment, and ends with the job's exit status. To the shell and to other
programs it looks like _PROGRAM_ itself.

The job inherits arguments, environment, current directory, umask, limits and niceness, and sees the
files of the node on which it was started, its _home_, also when it runs elsewhere. _PROGRAM_ is
looked for in *$PATH* if there is no slash in its name.

*mosixctl*(1) moves jobs. It accepts the process number of a *mosix-run* for its job.

# OPTIONS

Options end at _PROGRAM_: what follows belongs to it.

*-n*, *--node* _NODE_
	Start the job on that node: a number, name or address of *mosixctl nodes*, or *home*. Without
	this option and *-h* the cluster decides: while the home node is hardly loaded the job starts
	there, otherwise where it costs the least.

*-b*, *--best*
	Start the job where it costs the least, even if the home node is not loaded.

*-r*, *--on* _NODES_
	Start the job on one of these nodes, and let it move among them only, *mosixctl migrate* too.
	_NODES_ is a list like
	_n1,3-5,192.168.1.9_ of numbers, ranges of numbers, names and addresses; *home* is this node.
	Of a range some nodes may be missing: the job may run there once they have come.

*-F*, *--or-home*
	With *-r*: if none of those nodes can be had, start the job at home. Without it the start fails.

*-h*, *--home*
	Run the job at home, and keep it there.

*-L*, *--lock*
	Keep the job on the node where it starts.

*-m*, *--memory* _SIZE_
	The job will need so much memory; a node with as much free is chosen. _SIZE_ is in MiB, or
	with *K*, *M*, *G* or *T* behind it in those units (of 1024). If no node has so much memory, the
	job is refused.

*-c*, *--cpu-bound*
	The job computes: where its files are does not matter.

*-i*, *--io-bound*
	The job works on files: it is drawn to the node that has them, and CPU counts less.

*-G*, *--class* _N_
	Class of the job, 0 to 7 (default 0). Nodes may refuse guests of some classes.

*-J*, *--name* _NAME_
	Name the job, for *mosixctl ps*. Otherwise it has the program's name.

*-d*, *--detach*
	Print the job's number as soon as it runs, and end. The job lives on by itself, also when this
	node is rebooted, as long as it runs on another one (see *mosixd*(8)). Its standard descriptors
	are _/dev/null_. *mosixctl wait* waits for its end and *mosixctl ps --ended* shows it, for a week.

*-o*, *--output* _FILE_
	With *--detach*: write what the job prints, errors too, to _FILE_, which is emptied before.

*--checkpoint-every* _TIME_
	Save the job this often (see CHECKPOINTS). _TIME_ is in seconds, or ends in *s*, *m*, *h* or *d*.

*--checkpoint-file* _FILE_
	Name the checkpoints _FILE_.1, _FILE_.2, and so on; _FILE_ is a link to the newest one. The default is
	mosix-_JOB_.ckpt in the current directory.

*--keep* _N_
	Keep the last _N_ checkpoints (default 2, at most 1000), and the older one that they build on.

*--recover*
	With *--detach* and *--checkpoint-every*: when the job's node dies, go on from the last checkpoint on another
	node. The job keeps its number. It stands still while its home does not answer for longer than *grace*
	(*mosixd.conf*(5)).

*--restore* _FILE_
	Start a new job from the checkpoint _FILE_. Options of the saved job, such as *--checkpoint-every*, do not
	carry over.

*-v*, *--verbose*
	Say on standard error where the job starts and where it moves.

*-?*, *--help*, *--usage*
	Print a short help.

*-V*, *--version*
	Print the version.

# EXIT STATUS

The job's exit status. If the job was killed by a signal, *mosix-run* kills itself by the same signal
(without a core dump), so that a shell reports 128 plus its number. Otherwise:

|[ *125*
:< *mosix-run* or MOSIX failed: wrong options, the job could not be set up, its output could not be
   written, or it was lost with the node that it ran on
|  *126*
:  no daemon runs on this node, or _PROGRAM_ cannot be executed
|  *127*
:  there is no such program

# STANDARD DESCRIPTORS

Each is one of three things for the job: _/dev/null_ if it is that or closed, the job's terminal if it
is the user's terminal, and otherwise a pipe whose other end *mosix-run* copies from or to what it was
given: a pipe, a file, a socket. No byte is lost or doubled when the job moves or when a daemon is
restarted. If standard output and standard error are one open file (*2>&1*), the order of what is
written to them is kept.

- A reader that goes away (*mosix-run yes | head*) ends the job by SIGPIPE, and a job that closes its
  output early closes it for the reader.
- From standard input up to 256 KiB are read ahead. What the job did not read of a file is given back:
  the next command of *{ mosix-run head -n 1; cat; } <file* goes on at the right place. It is lost if
  standard input is a pipe.
- A job sees a pipe where the caller gave it a file: it cannot seek in its standard descriptors. Let it
  open the file itself where that matters.
- When the program is killed by a signal that was sent to *mosix-run*, and nobody takes the rest of its
  output for 2 seconds, the rest is dropped.

# TERMINAL AND JOB CONTROL

A job of which any standard descriptor is a terminal has a terminal of its own, with the size and modes
of the user's. While such a job is in the foreground, the user's terminal is in raw mode and all keys
go to the job's: *^C*, *^Z*, line editing and programs such as editors and shells work as usual. When
the job stops, the terminal is given back to the shell, and *mosix-run* stops itself with its whole
process group; *fg* and *bg* continue both.

While the node of the job cannot be reached, what is typed waits, except for *^Z*, which gives the
shell back at once.

When standard output is a pipe (*mosix-run ls | less*), others may want to use the terminal, so that it
is left as it is. The job then gets what is typed line by line, and only while the terminal works by
lines: not while a pager reads single keys. When standard input is a pipe or a file (*ls | mosix-run
less*), the keys are the job's as soon as the end of the pipe has come.

In the background *mosix-run* neither reads the terminal nor changes its modes. A job that then reads
its terminal or changes its modes stops, by SIGTTIN or SIGTTOU, until it is brought to the foreground.
Where no shell would continue it (its process group is an orphaned one), it waits instead.

# SIGNALS

Signals that are sent to *mosix-run* are passed on to the job's first process; those that the terminal
makes, to the process group. SIGTSTP stops *mosix-run* as well, SIGCONT continues the job. The job
starts with all signals at their defaults, except for SIGHUP, SIGINT and SIGQUIT where the caller
ignores them, so that *nohup mosix-run* works.

SIGKILL cannot be passed on: the end of *mosix-run*, by whatever signal, is the end of the job.
SIGSTOP cannot either, but the daemon notices within about a second that *mosix-run* is stopped, and
stops the job's process group; SIGCONT continues both.

# CHECKPOINTS

*--checkpoint-every* and *mosixctl checkpoint* save a job while it runs. A checkpoint is compressed and encrypted, and
gets its name only when it is complete. In a series, most files hold only the changes since an earlier one: copy all of
them together. *mosixctl explain* shows when the job was last saved, or why that failed. Checkpoints stay when the job
ends. The file's head, which names the command, its directory and the user, is not encrypted.

With *--recover*, home does not wait for a node that stays silent. A job that has no checkpoint yet is then lost. A job
that has ended there, but could not tell home, runs again from its last checkpoint.

A restore takes back the job's processes and memory, its _/dev/shm_, the deleted files that it has open, and its
position in each open file.

*A restore takes back no other file.* Whatever the job wrote, renamed or removed after the checkpoint stays so, and
the job does it again:

- A file that it writes from start to end comes out right.
- A file that it appends to, such as that of *--output*, gets those lines twice.
- A file that it reads and changes in place, such as a database, may no longer match the job's memory.
- After a power cut at home, files may lack data from before the checkpoint unless the job had called *fsync*(2).

The restore fails if an open file was removed or replaced, if the program or one of its libraries has changed, or if the
user may no longer open a file. End the original job first: otherwise both write to the same files.

Only the job's user can restore it, and only on its home node. A job that had a terminal needs one again. If the job
read a pipe or file as standard input, give it the same input from the start: it skips the part that it has had.

A job that cannot move (see *mosix*(7)) cannot be saved either, but file locks are no obstacle. A checkpoint also cannot
hold named pipes, named unix sockets and *inotify*(7) watches.

# ENVIRONMENT

*MOSIX_CONTROL*
	The daemon's socket, if it is not _/run/mosix/control.sock_.

# EXAMPLES

```
mosix-run -n 3 ./simulate input.dat >result &
mosix-run -b -r n1,4-7 -m 2G ./render scene &
mosixctl migrate $! home
producer | mosix-run filter | consumer
id=$(mosix-run --detach --output log ./batch)
mosixctl wait "$id" || echo "it has failed"
mosix-run -d -o log --checkpoint-every 10m --recover ./simulate
mosix-run -d --restore mosix-1.17.ckpt
```

# SEE ALSO

*mosix*(7), *mosixctl*(1), *mosixd*(8)
