mosix-consistency(7)

# NAME

mosix-consistency - what programs on several nodes see of each other's changes to files

# DESCRIPTION

Each file lives on one node, its _own node_. Programs on other nodes, the _clients_, reach it through _/mfs_, or as jobs
through the "/" of their home. This page says what they can rely on.

# WHEN A CHANGE IS SEEN

*Contents.* A program that opens a file, on any node, sees all earlier writes. A program that has it open sees each
*write*(2) of others as soon as that call has returned.

*Names and attributes that a client changes.* All nodes see the change when the call returns. There is one exception.
While a client writes a file in quick succession and nobody else has it open, *stat*(2) and *truncate*(2) at the file's
own node do not wait for the writes that are on their way. They have arrived when *close*(2) or *fsync*(2) returns.

*Names and attributes that a process at the own node changes.* Clients see the change a moment later, usually within a
millisecond, and before any job that is started or moved afterwards runs. Names and attributes that had changed in the
last two seconds are not kept, so further changes are seen at once. Before Linux 6.13 that time is ten seconds.

*Times.* Access times may be old. So may the modification time of a file that a process at its own node changes through
a mapping: until that process unmaps the file, and for ten minutes at most.

*copy_file_range*(2) ends where the file ended when its size was last asked for. A program that copies a file while
others make it longer has to call *fstat*(2) first.

Clients keep nothing of files on network file systems and overlayfs, and ask their node each time.

# WHAT THIS COSTS LOCAL PROGRAMS

A process that opens a file waits until the clients have given up what conflicts with that. A client that does not
answer holds others up for two seconds at most, once. It drops all that it keeps when it has not heard the server for
one second.

While other nodes read, write or keep a file, *open*(2) at its own node may wait for *mosix-mfsd*. Root's files below _/usr_, _/etc_, _/opt_,
_/var/lib_ and _/nix_ are exempt, so that the machine does not depend on that process. Opening one of those for writing
with O_NONBLOCK, as *truncate*(1) does, can fail once with "Resource temporarily unavailable".

# WRITE ERRORS

A client answers writes that follow each other within 5 ms before the file's node has them, up to 8 MiB. If such a write
fails, the next *write*(2), *fsync*(2) or *close*(2) reports the error, and a job does not move until it has heard of it.
This happens with a quota or a broken disk. With less than 256 MiB free, and with O_SYNC, O_DSYNC or O_DIRECT, each write
waits and reports its own error.

# LOCKS

Both *flock*(2) and *fcntl*(2) locks exclude processes on all nodes. A client keeps its locks for a minute after its
connection has broken. If the server restarts, the client takes them again. Where another process was faster, the file
gives "Input/output error" from then on.

# MAPPINGS

A mapping sees what others have written if the file was opened after they had written it. Clients see the stores of a
process at the file's own node when the file's modification time changes. That is at the next *msync*(2) on most file
systems, and never on tmpfs.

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

# DATABASES

SQLite works from several nodes at once, with a rollback journal and in WAL mode. LMDB works on one node at a time.
A server such as PostgreSQL runs as one job, and moves with all of its processes.

# CRASHES AND POWER LOSS

What *fsync*(2) has confirmed survives every failure below. For other writes:

*mosix-mfs*, *mosix-mfsd* or *mosixd* is killed
	Nothing is lost. On kernels that cannot repeat FUSE requests (see *mosix-mfs*(8)), the death of *mosix-mfs* fails
	the open files, and loses the writes that were on their way.

The link is cut, or the client is frozen
	Nothing is lost. Writes that were on their way arrive when the client is back. After two seconds others stop
	waiting for them and see the file without them, and the late writes overwrite what others wrote to the same bytes.

The client's node crashes or loses power
	The last writes to files that were still open may be missing, 8 MiB at most. Files that were closed are whole.

The own node crashes or loses power
	What its kernel had not written to disk is lost, as for a local program: usually the last half minute. The next
	*fsync*(2) of a client that wrote then fails with "Input/output error".

# SEE ALSO

*mosix*(7), *mosix-mfs*(8), *mosix-mfsd*(8), *mosix-exports*(5)
