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

Nodes keep names, attributes and contents of each other's files until somebody changes them.
*mosix-consistency*(7) says when a change is seen, and what holds for mappings, locks, databases and crashes.
*mosix-exports*(5) limits what a node offers, and *mosixctl mfs* shows who uses what.

A program that a user may execute, but not read, runs only at its own node: elsewhere he could read it in
the memory of the process.

To jobs of another home, the files of a third node are on another node than to everybody else here: they share
those as if they ran elsewhere.

Fifos and sockets connect processes on one node. Who may not both read and write one finds one of his own
under its name, in which nobody else is.

The directories _/proc_, _/sys_, _/dev_ and _/run_ of other nodes are empty, and so are
mounts of file systems of that kind elsewhere; a mount of this file system cannot be entered
through another node.

# DIFFERENCES

System calls on files of other nodes do what they do on the local file system, except for what *mosix-consistency*(7)
says and:

- The node that has the files looks up the groups of a user in its own user database. Groups that a
  process has added or dropped (*setgroups*(2)) change nothing there.
- A user who may not both read and write a fifo can open it all the same. Nobody is at its other end.
- Where several errors apply, a call may report another one than locally. So a user who may not search a
  directory can learn the size and the times of a file there that somebody on the same node has used or listed, if he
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

*mosix-consistency*(7), *mosix-exports*(5), *mosix-mfsd*(8), *mount.mfs*(8), *mosixd*(8)
