mosix-mfs(8)

# NAME

mosix-mfs - mounts the files of all nodes of the cluster

# SYNOPSIS

*mosix-mfs* [OPTION...] _MOUNTPOINT_

# DESCRIPTION

*mosix-mfs* shows the tree of every node of the cluster in one directory, usually
_/run/mosix/mfs_: _3_ is the "/" of node 3, and a symbolic link with the node's name leads to
it. *mosixd*(8) starts it, tells it which nodes there are, and starts it again if it dies: files
stay open over that, and operations wait for the next process (before Linux 6.12.96, 6.18.39 and 7.1.4 they
fail, and what was open is lost). A *mosix-mfs* that hangs, or is stopped, is replaced in the same way when
it has begun no operation for 30 seconds although some wait. *mosix-mfs* goes on when *mosixd* ends. Use
*mount.mfs*(8) to have the same at another place, such as _/mfs_.

What a file operation may do is decided by the node that has the file, as if the user with the
same number had asked there: with that node's groups of the user, and with no privileges. The
super-user of a node is the super-user on all of them.

Whatever one node changes, others see: what was changed through the cluster file system by the time
the call returns, what a process at the files' own node has changed a moment later, and before a job
that is started afterwards begins on another node. For that the nodes keep in mind what their kernels
keep: the server of the files delegates names in directories that everybody may search, also that
there is no such name, and files that everybody may read, when they have not been changed for ten
seconds, and recalls that when they are. Files that are not root's, or not an hour old, are delegated
when they have been opened three times within ten seconds. What
has an access control list, what others may not search or read, set-user-id programs, and what is on
network file systems or overlayfs is asked for each time.

Whoever opens a file for writing that others keep waits until they have dropped it. One that does not
answer holds others up for two seconds at most, once; it drops everything by itself when it has not
heard of the server for one second. Access times of what is kept may be old.

Contents of files that are not delegated, which those are that somebody has open for writing, are kept
only as long as the time of modification and the size have not changed, which is checked at each read.
A memory mapping sees what others have written when the file was opened after they had written it. What
a process at the file's own node stores in a mapping is seen when the file's time of modification
changes, which is at the next *msync*(2) on most file systems, and not at all on tmpfs.
*copy_file_range*(2) ends where the file ended when its size was last asked for: a program that copies a
file while others make it longer has to ask (*fstat*(2)) first.

Locks, both *flock*(2) and *fcntl*(2), exclude processes on all nodes.

Programs on several nodes can share memory through a file if they protect it with locks of that file:
whoever takes a lock sees what others had stored in their mappings when they gave theirs up. SQLite does
this in WAL mode. Other nodes see changes late that no lock protects, and two nodes that store in the same four
bytes overwrite each other. Mutexes in a mapping, as LMDB uses them, do not work between nodes.

A file that no client locks can be mapped on one node only of those that write to it. When another node has such a
file open for writing, or a process at the file's own node has and holds no *fcntl*(2) lock, a program that opens it for
reading and writing cannot map it: *mmap*(2) fails with "No such device" (ENODEV). An LMDB database, for
example, opens on one node at a time. Everything but mapping works. The kernel (Linux 6.9 or later) refuses this for all
programs of a node, so until the last of them has closed the file nobody there can map it, not even to read it, use it
with O_DIRECT ("Invalid argument"), or execute it ("Text file busy").

At the file's own node, *mmap*(2) fails with "Device or resource busy" (EBUSY) if a program on another node opened the
file for reading and writing first. This needs Linux 6.14 and ext4, xfs or btrfs there. *Other kernels and file systems
allow the mapping, and the two programs do not see each other's changes.* Start such programs with *mosix-run -h*, or set
*guard_opens* in *mosixd.conf*(5). That setting misses opens with O_APPEND, by *openat2*(2), io_uring or 32-bit programs.

On a node where a program has the file open for reading, and with O_DIRECT, the kernel cannot refuse a mapping either.
Opening the file for reading and writing fails with EBUSY instead, while a program on another node has it mapped.

No open is refused if it has O_TRUNC, or if it comes before the other program has mapped the file.

The node that opened the file first keeps its mappings, and a node that only reads the file
can map it. Neither sees at once what other nodes write with *write*(2).

A program that a user may execute, but not read, runs only at its own node: elsewhere he could read it in
the memory of the process.

To jobs of another home, the files of a third node are on another node than to everybody else here: they share
those as if they ran elsewhere.

Fifos and sockets connect processes on one node. Who may not both read and write one finds one of his own
under its name, in which nobody else is.

While other nodes keep a file, *open*(2) at its own node waits for *mosix-mfsd*. Root's files below _/usr_, _/etc_, _/opt_,
_/var/lib_ and _/nix_ are exempt, so that the machine does not depend on that process. Opening one of those for writing
with O_NONBLOCK, as *truncate*(1) does, can fail once with "Resource temporarily unavailable".

The directories _/proc_, _/sys_, _/dev_ and _/run_ of other nodes are empty, and so are
mounts of file systems of that kind elsewhere; a mount of this file system cannot be entered
through another node.

# DIFFERENCES

System calls on files of other nodes do what they do on the local file system, except for what is said above and:

- The node that has the files looks up the groups of a user in its own user database. Groups that a
  process has added or dropped (*setgroups*(2)) change nothing there.
- A user who may not both read and write a fifo can open it all the same. Nobody is at its other end.
- Where several errors apply, a call may report another one than locally. So a user who may not search a
  directory can learn the size and the times of a file there that somebody on the same node is using, if he
  knows its name.
- *chattr*(1) and *lsattr*(1) fail. The flags that were set at the files' own node are in force everywhere.
- *fallocate*(2) cannot collapse or insert ranges (FALLOC_FL_COLLAPSE_RANGE, FALLOC_FL_INSERT_RANGE): FUSE
  does not pass that on.
- *filefrag*(8) fails, as FUSE has no request for the places of a file on its disk. SEEK_DATA and SEEK_HOLE of
  *lseek*(2) find its holes.
- *statx*(2) does not tell when a file was made.
- *fanotify*(7) reports what processes of the same node do through the mount, and nothing else. File leases
  (F_SETLEASE) guard against the same processes only. *inotify*(7) reports more: see *mosix*(7).

# UNREACHABLE NODES

An operation that needs a node which does not answer fails after ten seconds with "No route to
host"; further operations fail sooner. A process that waits can be killed at any time. When the
node is back in time the operation goes on. Open files stay open, also when the other node's
*mosix-mfsd*(8) was restarted, except those that had been deleted, and those on a file system
that has no file handles (overlayfs, for example), which give "Stale file handle".

# OPTIONS

*-t*, *--timeout* _SECONDS_
	How long operations wait for an unreachable node; at least 6, 10 if not given.

*-K*, *--kept*
	Descriptors 4 and 5 are a _/dev/fuse_ and a memory file (at first empty) that whoever starts
	*mosix-mfs* keeps. If an earlier process has used them this one goes on in its place.

*-s*, *--socket* _PATH_
	Where the server of this very node listens; _/run/mosix/mfsd.sock_ if not given.

Without a daemon, for tests:

*-n*, *--node* _N_=_ADDRESS:PORT_
	There is a node _N_, whose server listens there; may be given more than once. _N_=self is
	this node.

*-k*, *--key* _FILE_
	The cluster key.

*-p*, *--plain*
	Neither key nor encryption.

# SIGNALS

SIGTERM and SIGINT unmount; if the mount is busy it is detached, and the process ends with its
last user. SIGHUP is ignored.

# SEE ALSO

*mosix-mfsd*(8), *mount.mfs*(8), *mosixd*(8)
