mosix-mfsd(8)

# NAME

mosix-mfsd - serves the files of this node to the cluster

# SYNOPSIS

*mosix-mfsd* [OPTION...]

# DESCRIPTION

*mosix-mfsd* gives the other nodes of the cluster access to the files of this node. *mosixd*(8)
starts it and hands it the connections of other nodes' *mosix-mfs*(8), which prove with the
cluster key that they belong to the cluster; everything is encrypted. Connections outlast a
restart of *mosixd*.

Each request is carried out as the user who asks: with the user's number, the groups that this
node's user database gives that number (it is asked again after a minute), and without
capabilities unless the user is the super-user. A node of the cluster is believed when it says
who its user is.

All mounted file systems below "/" are served, except _/proc_, _/sys_, _/dev_, _/run_ and
mounts of such file systems elsewhere, which are empty for others, and mounts of this file
system. Device files, pipes and sockets are never opened for others. *mosix-exports*(5) sets further limits.

Clients are given names and files to keep (see *mosix-consistency*(7)) as far as *fanotify*(7) and file leases
tell of what local processes change, which is so on ext4, xfs, btrfs, f2fs and tmpfs. A local process
that opens such a file for writing waits until the clients have given it back, which is well below a
millisecond as a rule, and two seconds when one of them is dead. Whenever something is mounted or
unmounted, and when changes come faster than they can be told, all is recalled. An eighth of the file
descriptors is used for files that are delegated; they keep no file system from being unmounted.

A mounted file system can be unmounted when no other node has a file of it open and none has
used it for some seconds.

When a client's connection breaks, its open files and locks are kept for a minute.

On file systems without file handles (overlayfs, FAT, most network file systems) one descriptor
is needed for each file that clients know; when these are used up, looking up further files
fails with "Too many open files in system".

# OPTIONS

*-s*, *--socket* _PATH_
	Where the client of this very node connects; _/run/mosix/mfsd.sock_ if not given, none if
	empty.

*-r*, *--root* _DIRECTORY_
	Serve this tree instead of "/".

Without a daemon, for tests:

*-l*, *--listen* _ADDRESS:PORT_
	Accept connections there.

*-k*, *--key* _FILE_
	The cluster key.

*-p*, *--plain*
	Neither key nor encryption.

# SEE ALSO

*mosix-mfs*(8), *mount.mfs*(8), *mosixd*(8)
