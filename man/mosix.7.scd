mosix(7)

# NAME

mosix - a cluster of Linux machines that works like one

# DESCRIPTION

MOSIX lets ordinary, unmodified programs run on any node of a cluster, and move to another one while
they work. To whoever started it a program looks as if it had never left: terminal, signals, exit
status, paths, files and process numbers stay what they were.

```
$ mosix-run ./simulate &
$ mosixctl migrate $! n3
moved 1.17 n1 → n3, downtime 23 ms, total 120 ms, 1.2 MiB
$ fg
```

# CONCEPTS

*Node*
	A machine of the cluster, with a number and a name (see *mosix.map*(5)). On each runs *mosixd*(8).

*Job*
	A program that was started by *mosix-run*(1), with all processes that it makes. Its number is
	_HOME.NUMBER_, like *1.17*, in the whole cluster. A job moves as a whole.

*Home*
	The node on which a job was started. The job sees the home node's files, wherever it is, decides
	nothing without it, and ends with it.

*Guest*
	A job on a node that is not its home.

*Deputy*
	The process *mosix-run* at home: what the shell knows of the job. Signals and input go to it,
	output and the exit status come from it, and its end ends the job.

*Move*
	The job is frozen, its state is sent to the other node, and one decision at the home node lets
	the copy there run and removes the one here. If anything fails before that, the job goes on
	where it was. There are never two copies.

*/mfs*
	The files of all nodes: _/mfs/NODE/path_, for every user with his own permissions (see
	*mount.mfs*(8)). On node 1 _/mfs/1_ is a symbolic link to "/".

# WHAT A JOB SEES

A job runs in a container of its own.

- "/" is the home node's, with all file systems that are mounted there, at home directly and elsewhere
  over the network.
- _/proc_ shows the processes of the job alone, whose numbers do not change by a move. They begin at a number by
  chance, as programs name files in _/tmp_ by them. _/dev/shm_ is
  the job's. _/dev_ has null, zero, full, random, urandom, tty and the job's terminals. _/run_ is empty:
  there are no daemons of the host to talk to. _/sys_ is that of the node where the job is.
- The host name is that of the home node; the network is that of the node where the job is.
- Set-user-ID and set-group-ID programs and file capabilities have no effect.
- System calls that cannot be moved say that they do not exist: io_uring, mq_open, keyctl, bpf,
  userfaultfd, fanotify, perf events, Landlock; so does multipath TCP. Programs that can do without use
  something else. A job that is bound to its home (*mosix-run -h*) has all of them.
- When the first process ends, the job ends; what it left in the background is killed.

# LIMITS

A job cannot move while it holds what cannot be carried along. *mosixctl explain* names it, and a move
that is refused leaves the job as it was:

- a connected internet socket, a socket bound to an address of the node, vsock;
- a UDP socket with datagrams that it has not read yet; a unix socket with a connection that it has not
  accepted yet, or with a descriptor that it has not received yet;
- a unix socket at which it listens and whose name was removed;
- a unix socket whose other end is outside of the job (but connections to SSSD and winbind are no obstacle:
  the C library makes new ones);
- devices other than those of its _/dev_;
- _/dev/tty_, as long as it is open and stands for the job's own terminal (a move waits a little for that
  to end);
- a deleted directory; a deleted file that takes more than 1 GiB; a file below _/proc/PID/task_;
- a deleted file that a process outside of the job has open, too, if one of them can write to it;
- a shared mapping of a file that the job opened for writing, if a process outside of the job maps the file on
  the same node and nobody holds an *fcntl*(2) lock on it;
- descriptors of userfaultfd and perf events, secret memory, AMX state in the CPU;
- a process that was started by *linux32* or *setarch*;
- a timer that signals a thread which has ended.

A job keeps the files that it has open, whatever becomes of their names. While a file's name stands for
another file (somebody has replaced it, as when a log is rotated), the job may have to stay where it is;
the message names the file. A deleted file that is still open comes along as a copy with another inode number.

Nor does it move while it reads directories (as *find*(1) and *rm -r* do), or holds a file locked
exclusively or for writing (*flock*(2), *fcntl*(2)): a move waits two seconds for the end of that. Shared
locks come along.

Of a session that a job has started on a terminal of its own making (*script*, *tmux*, *expect*) only the
leader can open _/dev/tty_ after a move; the others keep the terminals that they have open. The job's
own terminal has no such limit.

Jobs move only among nodes with the same kind of CPU: the target must have all features that the nodes
had where the job was.

Programs that wait for changes of files (*inotify*(7), such as *tail -f*) hear of them wherever they run, and of
those that are made while they move as soon as they go on, but elsewhere than at home not of files that are only opened
or read. After a move a program may hear once more of what it has heard just before. It may hear late of changes in the
first second after it has begun to watch, or has come to another node than its home. Each user can watch 10,000 files
and directories that way.
Files that are not on ext4, xfs, btrfs, f2fs or tmpfs at home change without a word.

Not everything stays the same in a move: CPU times of processes start again at zero (*mosixctl ps* adds
them up), and _st_dev_ of files is not the same at home and elsewhere.

Elsewhere than at home inode numbers have 64 bits: 32-bit programs that were built without support for
large files get EOVERFLOW from *stat*(2) there.

All nodes trust each other: whoever is root on one, is root on all. A cluster is one domain of trust
with one key, in which a user has the same number everywhere.

# REQUIREMENTS

Linux 6.7 or newer on x86-64 with control groups v2, and *criu*(8): 4.2 or newer on Linux 6.16 or newer.
The daemon runs as root.

# FILES

_/etc/mosix/mosix.map_, _/etc/mosix/mosixd.conf_, _/etc/mosix/cluster.key_
	Nodes, configuration, key.

_/run/mosix_
	Sockets, the journal, what belongs to jobs.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-sim*(1), *mosixd*(8), *mosix.map*(5), *mosixd.conf*(5), *mount.mfs*(8),
*mosix-consistency*(7)
