mosix-consistency(7)

# NAME

mosix-consistency - when programs on different nodes see each other's changes to files

# DESCRIPTION

Each file is stored on one node, its _server_. The other nodes are its _clients_. Programs on a
client reach the file through _/mfs_ or, if they are jobs, through the "/" of their home. *mosix-mfs*(8) lists further
differences from a local disk.

These rules are tested on ext4, XFS, btrfs, tmpfs and NFS 4, but not on ZFS, Ceph or Lustre.

# WHEN A CHANGE IS SEEN

*Contents.* A program that opens a file, on any node, sees all earlier writes. A program that
already has the file open sees another program's *write*(2) as soon as that call has returned.

*Names and attributes.* If a client changes them, all nodes see that when the call returns. If a program on
the server changes them, clients see that shortly afterwards, usually within a millisecond. A job sees
all earlier changes at its home when it starts, moves, or gets a signal or input through *mosix-run*.

*Messages.* A job's writes to files arrive before its later messages. That holds for output to pipes and
terminals, signals, the exit status, connections within its home, and semaphores with *--spread*. A message waits
up to two seconds for the writes. Call *fsync*(2) before you notify others through any other socket, or through a
file on another file system.

*Output.* Away from home, a job's output arrives before its later output and its later changes to files. So do its semaphore posts,
the close of a pipe, and what it sends through connections within its home. Each waits up to one second, so that a full pipe cannot
stop the job. Quick writes that alternate between two pipes may arrive in groups.
A program that has the job's output file open already, such as *tail -f*, may see a line a moment late.

*Appends.* Writes with O_APPEND from several nodes all land at the end, each in one piece of up to
1 MiB. Give that flag to *open*(2), not to *fcntl*(2).

*Programs.* Nobody can open a program for writing while a job runs it. This does not hold for programs that root
owns, nor for the server's own processes on a network file system.

*Deleted files.* An open file stays usable after it is deleted.

## Exceptions

*Writes in flight.* On the server, *stat*(2) and *truncate*(2) may overtake a client's latest writes to a file
that no other program has open. Those writes have arrived when the client's *close*(2) or *fsync*(2) returns.

*Times.* Access times may be out of date. So may the modification time of a file that a process on the server
changes through a mapping, for up to ten minutes.

*Old data.* *sendfile*(2), *splice*(2) and *copy_file_range*(2) may miss what others have written since you
opened the file. Call *fstat*(2) first. A job needs that only before a *splice*(2) without an offset.

*Zeros.* A reader may get zeros for bytes that another process on the same client is just appending. With
*read*(2), that happens only if the writer opened the file after the reader, and has not appended for a minute.

*Working directories.* *getcwd*(3) and ".." follow a rename on another node about a second late.

*NFS.* If the server has a file on NFS and another machine changes it, a job sees that when it
starts or moves, and when it locks or opens the file. In its first five seconds on a node, an
open may still show the old contents. Changed names and attributes may show a minute late, and
the server's own writes a moment late. Mount NFS with *lookupcache=positive* or *noac*
to keep clients from caching it. They never cache other network file systems.

*ZFS and overlayfs.* Clients see a rollback of ZFS some seconds late. On overlayfs they may miss
root's stores to a mapping whose file is closed, if only root may write that file.

# WRITE ERRORS

Up to 8 MiB of writes may return before they reach the server. The next *write*(2), *fsync*(2) or *close*(2)
reports their error, and *msync*(2) that of a mapping. A write waits for the server with O_SYNC, O_DSYNC or
O_DIRECT, and if less than 256 MiB are free there.

*mosix-run* warns of each such error. If the program has not been told of it, the job cannot move, and ends with 125
instead of 0.

# LOCKS

Both *flock*(2) and *fcntl*(2) locks on files exclude processes on all nodes. A lock on a directory holds
only on one node, so a job comes home to take one.

Locks move with their job, even while others wait for them. There are exceptions. A job that needs its home under such
a lock may wait for good, so start it with *mosix-run -h*.

- A POSIX write lock, as of *lockf*(3), cannot leave home while another program has the file open. To come home, it
  briefly stops your programs there that have the file open. It cannot come if one is traced or is another user's, or if
  the file is another user's.
- Once such a lock has come home, it stays there while the job has the file mapped, as LMDB does.
- A *flock*(2) cannot come home past a program that has the file open if the job has used O_DIRECT, or has set O_APPEND
  after the *open*(2).
- No write lock moves if its file is deleted, or if the job has locks of several kinds on that file.

A client loses its locks if its connection is broken for a minute, or if *mosix-mfsd* dies. It then takes them again.
If another process holds one by then, all further operations on that open file fail with "Input/output error".
*mosix-run* warns of every lost lock, because another process may have come and gone. For detached jobs and other
programs, only the log does.

When a job closes a file, its *flock*(2) and open file description locks end before anybody hears from the job
(see *Messages* above). The exception is a child of *--spread* that has inherited the locked file: its output or exit
may arrive first. On a file that only root may write, another user's *fcntl*(2) lock may last until the file's last
descriptor is closed; unlock it explicitly.

## Taking turns at one output

Jobs can use a lock to take turns at one pipe, because a job's output arrives before its lock ends. A job that
calls *flock*(2) on that pipe itself comes home. Lines can still mix in these cases:

- The job is away, and ends its lock by closing a file that only root may write.
- The job is at home, and its output is a terminal, a socket, another user's pipe, or a file for
  which it gets a pipe (see *mosix-run*(1)). So it is with a named pipe, if the job has moved or has *--spread*. A lock on such an output keeps nobody out.
- Earlier output was still unread when the job came home, resumed or was restored.

# MAPPINGS

A program that opens a file sees all that processes on the server have stored through mappings. While it keeps the
file open, it sees later stores only after their *msync*(2). On tmpfs it never sees them.

Programs on several nodes can share memory through a file if they protect it with locks on that
file. A process that takes a lock sees everything that other processes had stored in their mappings
when they released their locks. Mutexes inside a mapping, which LMDB uses, do not work between nodes.

Changes that no lock protects reach other nodes late. A client writes back only the bytes that it has changed,
so others can write to the rest of the file. With locks it writes back groups of four bytes; beyond 16 MiB of a
file, it writes back whole pages. On a network file system, it may overwrite the data of a process on the server that opens
the file later.

Without locks, only the processes of one node can share a file's pages. So a job comes home to map a file
that another node writes too. If it cannot come, a writable *mmap*(2) fails, and *mosix-run* says why. A job also
comes when a program at home maps its file to write, or opens it in _/dev/shm_. MAPPINGS in *mosix-mfs*(8) covers other
programs.

A mapping shows what other nodes write with *write*(2) only later, or after *fstat*(2) or a lock. Until then,
storing the value that the mapping already shows has no effect. A job that only reads the mapping comes home for such a
writer, but may miss a brief one.

# DATABASES

SQLite works from several nodes at once, both with a rollback journal and in WAL mode. LMDB works on
one node at a time. A database server such as PostgreSQL runs as one job. It stays at home, unless it has
*--own-ipc*.

If the device or inode number of an open file changes, SQLite refuses to write or loses committed rows, and
gfortran's second OPEN overwrites the earlier records. A job keeps the numbers of its home's files, so it can move
with open databases.

The numbers do change in a job's own _/dev/shm_, in _same_trees_, and with *--no-tether*. MOSIX refuses a move,
or warns, if such a file is open for update and not mapped for writing. *mosix-run --renumber-files* allows
the move. That is safe if the job only reads its database, or opens it anew before it writes.

# CRASHES AND POWER LOSS

Data that *fsync*(2) has confirmed survive these failures, unless *mosix-run* warns that a job's large mapping may have
overwritten them. Other writes fare as follows:

*mosix-mfs*, *mosix-mfsd* or *mosixd* is killed
	No data is lost. But on some kernels (_doc/manual/versions.md_), the death of *mosix-mfs* breaks the open
	files and loses the writes in flight. On any, it can shift a modification time by 3 ns for one *stat*(2). A
	deleted file that is still open ends with *mosix-mfsd*.

The link is cut, or the client is frozen
	The writes in flight arrive when the client returns. After two seconds, other programs stop
	waiting and see the file without those writes. If one of them writes the file, its data
	win. The client's late and further writes to that open file then fail with "Connection timed
	out", unless they append. The O_TRUNC of a job's own new file can arrive late too.

The client crashes or loses power
	Up to 8 MiB of the last writes to files that were still open may be lost. Files that were
	closed are complete.

The server crashes or loses power
	Data that its kernel had not written to disk is lost, as it would be for a local program.
	That is usually the last half minute. On a client that wrote during that time, the next
	*fsync*(2) fails with "Input/output error".

# SEE ALSO

*mosix*(7), *mosix-mfs*(8), *mosix-mfsd*(8), *mosix-exports*(5)
