mosix-mfs(8)

# NAME

mosix-mfs - mount the files of all nodes of the cluster

# SYNOPSIS

*mosix-mfs* [OPTION...] _MOUNTPOINT_

# DESCRIPTION

*mosix-mfs* shows the file tree of every node in one directory, usually _/run/mosix/mfs_. The
subdirectory _3_ is the "/" of node 3, and a symbolic link with the node's name points to it. Use
*mount.mfs*(8) to show the same files in another place, such as _/mfs_.

*mosixd*(8) starts *mosix-mfs*, and restarts it if it dies or hangs. Open files survive that on the kernels that
_doc/manual/versions.md_ lists, and an upgrade on all.

A program that a user may execute but not read runs only on the node that stores it. Jobs can run such programs
from their home's *sealed_trees* (*mosixd.conf*(5)).

Jobs of different homes share a third node's files as if they ran on different nodes.

FIFOs and sockets connect only processes on the same node. A user who lacks permission for one can still open it, but
reaches nobody there.

# DIFFERENCES

System calls behave the same on files of other nodes as on local files, except as described in
*mosix-consistency*(7) and here:

- Groups that a process has added or dropped with *setgroups*(2) do not count; see *mosix-mfsd*(8).
- If several errors apply, a call may report another one.
- A user may learn the size and times of a file in a directory that the user cannot search, if somebody on the
  same node has used that file.
- *chattr*(1) and *lsattr*(1) fail. Flags that were set on the server still apply.
- *fallocate*(2) cannot collapse or insert ranges, *filefrag*(8) fails, and *statx*(2) reports no creation time.
- *fanotify*(7) and file leases notice only the processes on the same node.
- All files have one device number, so *find -xdev* and the like fail with "Invalid cross-device
  link" at another file system. Only the files of a job's home have their own (see *mosix*(7)).
- Files on a disk with 64-bit inode numbers, such as CIFS, may report another block size than 64 KiB.
- Calls on a FIFO, a socket or an O_PATH descriptor may give old attributes or "Stale file handle" once its file is
  deleted.
- F_GETLK gives the PID 0 for a holder on another node, and a PID instead of -1 for an open file description lock.
  _/proc/locks_ shows these locks only on the server, as those of *mosix-mfsd*.
- On a file that only root may write, *flock*(2) with LOCK_NB may take a second to fail.

# MAPPINGS

This section applies to programs that are no jobs, to jobs with *--no-tether*,
and to a job's files on other nodes than its home. *mosix-consistency*(7) describes the rest.

Without locks, only one of the nodes that write a file can map it:

- On a client, *mmap*(2) fails with "No such device" if the program and another node both have the file open for
  writing. Until all programs on that client have closed the file, none of them can map it, execute it or use O_DIRECT.
  Where the kernel cannot refuse the mapping, the open fails with EBUSY instead, unless it has O_TRUNC or comes before the
  other mapping.
- On the server, *mmap*(2) fails with EBUSY if a client has the file open for reading and writing. That needs Linux 6.14
  and ext4, XFS or btrfs. Otherwise an open for reading and writing fails with EPERM while a client has the file mapped.
  That misses opens with O_APPEND, with *openat2*(2), through io_uring or by 32-bit programs, and all on a network file system.

# UNREACHABLE NODES

If a node does not answer, an operation that needs it fails after ten seconds with "No route to
host". Writes that have already returned wait for the node. A job's writes to a third node fail once its home too has
been lost for the *grace* of *mosixd.conf*(5).

Open files survive a restart of the other node's *mosix-mfsd*(8). Deleted files and those on overlayfs or FAT do not, and
give "Stale file handle".

# OPTIONS

*-t*, *--timeout* _SECONDS_
	Set how long operations wait for an unreachable node. The minimum is 6 and the default is
	10.

*-K*, *--kept*
	Take over the mounts and the state of an earlier *mosix-mfs* from the file descriptors 4 to 7, which
	*mosixd* keeps open.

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
