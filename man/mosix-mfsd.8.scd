mosix-mfsd(8)

# NAME

mosix-mfsd - serve the files of this node to the cluster

# SYNOPSIS

*mosix-mfsd* [OPTION...]

# DESCRIPTION

*mosix-mfsd* serves the files of this node to *mosix-mfs*(8) on other nodes. *mosixd*(8) starts it
and passes it their connections, which are authenticated and encrypted with the cluster key, and
survive a restart of *mosixd*.

It performs each request with the user ID that the client names, and with the groups that this
node's user database lists for that ID, which it caches for a minute. Only the superuser has
capabilities, and is the superuser on all nodes.

*mosix-mfsd* serves all file systems mounted below "/", except mounts of the cluster file system
itself and _/proc_, _/sys_, _/dev_ and _/run_. These four directories, and other mounts of their
file system types, appear empty to clients. It serves _/run/lock_, _/run/user_ and _/dev/shm_ all the
same, by their names, because jobs need them. It never opens device files, pipes or sockets for a
client. *mosix-exports*(5) sets further limits.

Clients cache names and files (see *mosix-consistency*(7)) on ext4, xfs, btrfs, f2fs and tmpfs,
where the server hears of local changes and recalls these _delegations_. On overlayfs, ZFS and NFS
it also polls. A local process that opens a delegated file for writing usually waits well under a
millisecond. The server uses an eighth of its file descriptors for delegated files, and these do not
prevent unmounting.

A served file system can be unmounted when no other node has a file open on it or has used it in the
last few seconds.

The server keeps the open files and locks of a disconnected client for a minute.

On file systems without file handles (overlayfs, FAT and most network file systems), the server
needs one file descriptor for each file that clients know. When it runs out of descriptors, further
lookups fail with "Too many open files in system".

The server also records which files a job writes after a checkpoint (*mosix-checkpoints*(7)).

# WHAT THIS COSTS LOCAL PROGRAMS

A process that opens a file waits until the clients have given up any cached state that conflicts
with the open. It also waits for a client that has the file mapped, until that has written its
pages back. A client that does not answer delays others only once, for at most two seconds; but it
delays each open for writing of a program that it uses. A
client drops its whole cache when it has not heard from the server for one second.

While clients read, write or cache a file, *open*(2) on the server may wait for *mosix-mfsd*. Files
of root below _/usr_, _/etc_, _/opt_, _/var/lib_ and _/nix_ are exempt, so that the machine does not
depend on that process. Opening such a file for writing with O_NONBLOCK, as *truncate*(1) does, can
fail once with "Resource temporarily unavailable".

# OPTIONS

*-s*, *--socket* _PATH_
	Listen at _PATH_ for this node's own client. The default is _/run/mosix/mfsd.sock_. An empty
	_PATH_ disables the socket.

*-r*, *--root* _DIRECTORY_
	Serve this tree instead of "/".

The following options are for tests without a daemon:

*-l*, *--listen* _ADDRESS:PORT_
	Accept connections at _ADDRESS:PORT_.

*-k*, *--key* _FILE_
	Read the cluster key from _FILE_.

*-p*, *--plain*
	Use no key and no encryption.

# SEE ALSO

*mosix-mfs*(8), *mount.mfs*(8), *mosixd*(8)
