mosix-mfs(8)

# NAME

mosix-mfs - mount the files of all nodes of the cluster

# SYNOPSIS

*mosix-mfs* [OPTION...] _MOUNTPOINT_

# DESCRIPTION

*mosix-mfs* shows the file tree of every node in one directory, usually _/run/mosix/mfs_. The
subdirectory _3_ is the "/" of node 3, and a symbolic link with the node's name points to it. Use
*mount.mfs*(8) to show the same files in another place, such as _/mfs_.

*mosixd*(8) starts *mosix-mfs*, tells it which nodes exist, and restarts it if it dies. It also
replaces one that leaves all waiting operations untouched for 30 seconds. Operations wait for the
new process, and files stay open on the kernels that _doc/manual/versions.md_ lists; on others they
are lost. They survive an upgrade, or an exit of *mosixd*, on all kernels.

*mosix-mfsd*(8) says how the node that stores a file checks permissions, and *mosix-exports*(5)
limits what it offers. Nodes cache each other's files until they change; *mosix-consistency*(7) has
the rules.

A program that a user may execute but not read runs only on the node that stores it. On any other
node, the user could read the program from the memory of the process. Jobs can run such programs
from their *sealed_trees* (*mosixd.conf*(5)), where the kernel prevents that.

A job whose home is another node reaches the files of a third node through a separate connection,
which serves the jobs of that home. The job therefore shares those files with the other processes on
this node as if it ran on a different node.

FIFOs and sockets connect only processes on the same node. A job that its user has not put there gets
FIFOs of its own, so that it comes home to meet others. A user who lacks read or write permission
on one can still open it, but gets a separate FIFO or socket under that name, which does not connect
to the permitted users.

# DIFFERENCES

System calls behave the same on files of other nodes as on local files, except as described in
*mosix-consistency*(7) and here:

- Groups that a process has added or dropped with *setgroups*(2) do not count; see *mosix-mfsd*(8).
- If several errors apply, a call may report a different one than it would locally. A user who may
  not search a directory can also learn the size and times of a file in it, if the user knows the
  file's name and somebody on the same node has used or listed the file.
- *chattr*(1) and *lsattr*(1) fail. Flags that were set on the node that stores the file apply on
  all nodes.
- *fallocate*(2) cannot collapse or insert ranges, because FUSE does not forward these requests.
- *filefrag*(8) fails, because FUSE has no request for the location of a file on disk. *lseek*(2)
  with SEEK_DATA and SEEK_HOLE does find a file's holes.
- *statx*(2) does not report the creation time of a file.
- *fanotify*(7) reports only what processes on the same node do through the mount. File leases
  (F_SETLEASE) likewise protect only against those processes. *inotify*(7) reports more; see
  *mosix*(7).
- All files have one device number, so *find -xdev* and the like fail with "Invalid cross-device
  link" at another file system. Only the files of a job's home have their own (see *mosix*(7)).
- Files on a disk with 64-bit inode numbers, such as CIFS, may report another block size than 64 KiB.

A server does not know about open fifos,
sockets and O_PATH descriptors. When their file is deleted, *fstat*(2) reports the attributes
that the client saw last, and calls that would change or reopen the file fail with "Stale file
handle". So does *fstat*(2) if another node has deleted a regular file or a directory that is held
only with O_PATH.

F_GETLK gives the PID of a holder on the caller's node, and 0 for one on another node. For an open
file description lock it gives the process that took it, not -1. _/proc/locks_ and
_/proc/PID/fdinfo_ on a client do not show these locks; on the server they appear as locks of
*mosix-mfsd*. On a file that only root may write, *flock*(2) with LOCK_NB may take a second to fail.

# MAPPINGS

This section applies to programs that are no jobs, to jobs with *--no-tether*,
and to a job's files on other nodes than its home. *mosix-consistency*(7) describes the rest.

If no client locks a file, only one of the nodes that write to it can map it. If a program opens
such a file for reading and writing, *mmap*(2) fails with "No such device" (ENODEV) in either of
these cases:

- Another node has the file open for writing.
- A process on the server has the file open for writing and holds no *fcntl*(2) lock.

The program can still do everything except map the file. The kernel (Linux 6.9 or later) applies the
refusal to all programs on the node. Until the last of them has closed the file, none of them can
map it (even read-only), use it with O_DIRECT ("Invalid argument") or execute it ("Text file busy").

On the server, *mmap*(2) fails with "Device or resource busy" (EBUSY) if a program on another node
opened the file for reading and writing first, and is no job that can come home. This check needs
Linux 6.14 and ext4, xfs or btrfs on the server. *Other kernels and file systems allow the mapping,
and the two programs do not see each other's changes.*
Start such programs with *mosix-run -h*, or set *guard_opens* in *mosixd.conf*(5).
That setting does not catch files opened with O_APPEND, with *openat2*(2), through io_uring or by
32-bit programs.

The kernel also cannot refuse a mapping on a node where a program has the file open for reading, or
when the file is opened with O_DIRECT. In these cases, opening the file for reading and writing
fails with EBUSY instead, as long as a program on another node has it mapped.

An open is never refused if it uses O_TRUNC, or if it comes before the other program has mapped the
file.

# UNREACHABLE NODES

If a node does not answer, an operation that needs it fails after ten seconds with "No route to
host", and later operations fail sooner. If the node returns in time, the operation continues. A
waiting process can be killed at any time.

Writes that were already reported as done wait for the node. A job's writes to a third node fail once
its home too has been lost for the *grace* of *mosixd.conf*(5), because home may then run the job again.

Open files stay open, even if the other node's *mosix-mfsd*(8) was restarted. The exceptions are
deleted files and files on a file system without file handles, such as overlayfs. Operations on them
fail with "Stale file handle".

# OPTIONS

*-t*, *--timeout* _SECONDS_
	Set how long operations wait for an unreachable node. The minimum is 6 and the default is
	10.

*-K*, *--kept*
	Use file descriptor 4 as _/dev/fuse_ and file descriptor 5 as a memory file, which is
	initially empty. If 6 is another _/dev/fuse_ and 7 an epoll instance, also mount
	_/run/mosix/sealed_ for the system trees of jobs. The process that starts *mosix-mfs* keeps
	these open. If an earlier *mosix-mfs* used them, the new one takes over from it.

*-s*, *--socket* _PATH_
	Connect to this node's own server at _PATH_. The default is _/run/mosix/mfsd.sock_.

The following options are for tests without a daemon:

*-n*, *--node* _N_=_ADDRESS:PORT_
	Add node _N_, whose server listens at _ADDRESS:PORT_. _N_=self declares this node. This
	option can be given more than once.

*-k*, *--key* _FILE_
	Read the cluster key from _FILE_.

*-p*, *--plain*
	Use no key and no encryption.

# SIGNALS

SIGTERM and SIGINT unmount the file system. If the mount is busy, *mosix-mfs* detaches it and exits
when the last user has gone. SIGHUP is ignored.

# SEE ALSO

*mosix-consistency*(7), *mosix-exports*(5), *mosix-mfsd*(8), *mount.mfs*(8), *mosixd*(8)
