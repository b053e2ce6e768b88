mosix-mfsd(8)

# NAME

mosix-mfsd - serve the files of this node to the cluster

# SYNOPSIS

*mosix-mfsd* [OPTION...]

# DESCRIPTION

*mosix-mfsd* serves the files of this node to *mosix-mfs*(8) on other nodes. *mosixd*(8) starts it.
Its connections are encrypted with the cluster key.

It performs each request with the user ID that the client names, and with the groups that this
node's user database lists for that ID, which it caches for a minute. Only the superuser has
capabilities, and is the superuser on all nodes.

It serves all file systems below "/", but no devices, pipes or sockets. _/proc_, _/sys_, _/dev_ and _/run_ appear
empty, except for _/run/lock_, _/run/user_ and _/dev/shm_. *mosix-exports*(5) sets further limits.

A served file system can be unmounted when no other node has a file open on it or has used it in the
last few seconds.

On file systems without file handles (overlayfs, FAT and most network file systems), the server
needs one file descriptor for each file that clients know. When it runs out of descriptors, further
lookups fail with "Too many open files in system".

# WHAT THIS COSTS LOCAL PROGRAMS

A process that opens a file waits until the clients have given up what they cache of it, usually for less than a
millisecond. A client that does not answer delays it by up to two seconds.

For root's files below _/usr_, _/etc_, _/opt_, _/var/lib_ and _/nix_, an open for writing with O_NONBLOCK can fail once
with "Resource temporarily unavailable". *truncate*(1) opens files in that way.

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
