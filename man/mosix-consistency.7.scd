mosix-consistency(7)

# NAME

mosix-consistency - when programs on different nodes see each other's changes to files

# DESCRIPTION

Each file is stored on one node, its _server_. The other nodes are its _clients_. Programs on a
client reach the file through _/mfs_ or, if they are jobs, through the "/" of their home. This page
describes the guarantees that these programs can rely on. Some depend on the kernel;
_doc/manual/versions.md_ has the versions. *mosix-mfs*(8) lists further differences.

The tests check these rules with a server on ext4, XFS, btrfs, tmpfs, ext4 with times in whole
seconds, NFS 4, and a FUSE file system that fails. They have not run on ZFS, Ceph or Lustre.

# WHEN A CHANGE IS SEEN

The setting *change_log* makes one exception to these rules; see *mosixd.conf*(5).

*Contents.* A program that opens a file, on any node, sees all earlier writes. A program that
already has the file open sees another program's *write*(2) as soon as that call has returned.

*Names and attributes changed on a client.* All nodes see the change when the call returns. But
while a client writes to a file in quick succession and no other program has it open,
*stat*(2) and *truncate*(2) on the server do not wait for the writes in flight. Those writes have
arrived by the time *close*(2) or *fsync*(2) returns, and before any _news_ from the job.

*News from a job* is its output to pipes and terminals, its signals and exit status, and all that
*mosix-run* passes on for it: data, a shutdown or a close on a connection within its home, and with
*--spread* a semaphore's post. News waits up to two seconds for the job's earlier writes. A message
through any other socket does not wait, nor does a change on another file system; call *fsync*(2)
first.

*Names and attributes changed on the server.* Clients see the change shortly afterwards, usually
within a millisecond. A job sees the changes at its home before it starts, before it continues after
a move, and before it receives any later signal, or input from *mosix-run*, which includes that of
connections within its home. Clients do not cache names and attributes that changed in the last two
seconds (ten on older kernels), so they see further changes at once. A client does cache a file that
it has just created, and sees *chmod*(2) or *truncate*(2) of that file by name shortly afterwards.

*Times.* Access times may be out of date. The modification time may also be out of date if a process
on the server changes the file through a mapping. This lasts until that process unmaps the file, and
at most ten minutes.

*Calls that do not ask.* *sendfile*(2), *splice*(2) and *copy_file_range*(2) may show a file as it was
at its last *open*(2), *read*(2) or *fstat*(2). A program that keeps a file open while others write
it must call *fstat*(2) first. If it has opened the file for writing, *read*(2) may not be enough.

*Appends.* Writes with O_APPEND from several nodes all land at the end, each in one piece of up to
1 MiB. If *fcntl*(2) has set that flag on a file that was opened with O_RDWR, another node's
write can come between the pages of one; *mosix-run* warns of that.
A reader may get zeros for bytes that another process on its
client appends at that moment. For *read*(2) that is ruled out if the writer had the file open at the reader's
*open*(2), or had appended within the minute before.

*Programs.* Nobody can open a program for writing while a job runs it: "Text file busy", or on the
server before Linux 6.14 "Operation not permitted". This does not hold for programs that root owns,
nor for the server's own processes on a network file system.

*Working directories.* A job's working directories keep their file systems mounted. *getcwd*(3) and
".." follow a rename on another node within a second, or later on a node with hundreds of processes
in jobs.

*Deleted files.* An open file stays usable after it is deleted.

*NFS.* If the server has a file on NFS and another machine changes it, a job sees that when it
starts or moves, and when it locks or opens the file. But in its first five seconds on a node, an
open may show the file as it was at the start. Changed names and attributes may show a minute late.
A write on the server to a file that was unchanged for a minute is seen
shortly afterwards, like a change of its attributes. Mount NFS with *lookupcache=positive* or *noac*
to keep clients from caching it. They never cache other network file systems.

*ZFS and overlayfs.* Clients see a rollback of ZFS some seconds late. On overlayfs they may miss
root's stores to a mapping whose file is closed, if only root may write that file.

# WRITE ERRORS

Three kinds of write can fail after they have returned:

- When writes follow each other within 5 ms, the client acknowledges up to 8 MiB of them before they
  reach the server. The next *write*(2), *fsync*(2) or *close*(2) reports their error. Each write
  waits for the server if less than 256 MiB is left on the disk or under a quota, on btrfs with
  quotas, and with O_SYNC, O_DSYNC or O_DIRECT.
- A network file system of the server may find a full disk only at *close*(2), which reports that.
- Stores to a mapping fail when their pages are written back. *msync*(2) reports that.

The job's user gets a warning that names the file. The job does not move, and *mosix-run* ends with
125 instead of 0, until a *write*(2) or *fsync*(2) has reported the error, or the job's own
*close*(2) on a network file system. After failed stores that lasts for good, because at home the
job would have got SIGBUS.

This holds on all nodes of a job with *--nodes*, which therefore ends only when each has reported.
If one of them dies first, the status is 125 too.

# LOCKS

Both *flock*(2) and *fcntl*(2) locks on files exclude processes on all nodes. A job that calls
*flock*(2) on a directory comes home, and stays there while it has the lock. For a job that cannot
come, which gets a warning, and for other programs, such a lock holds only on their node. A client keeps its locks for
one minute after its connection breaks. After that, or if *mosix-mfsd* dies, the locks are free until
the client has connected and taken them again. If another process holds a lock then, all further
operations on that open file fail with "Input/output error". They also fail if the server cannot
take over the lock of a job that leaves home.

A program gets no error if the other process has released the lock already. So *mosix-run* warns
whenever the server has lost a lock that its job still holds, and the job runs on. For a detached
job the warning is in the log of its home, and for other programs in that of the client.

A *flock*(2) lock or an open file description lock ends with the last *close*(2) of its file. The
server knows that before the job's later changes of files, locks and news take effect. The same holds
for the close of a program that the job has written. A message through any other socket can overtake
the close, and so can anything after two seconds without an answer. If a child of *--spread* has
brought the locked file from home, its output to a pipe, a terminal or a shared socket can also
overtake the close, by a moment.

On a file that only root may write, another user's *fcntl*(2) lock may also last until that last
close, unless the program unlocks it; a job that holds it for two seconds gets a warning.

Away from home, a job's output reaches its pipe or terminal before the job gives up a lock, whether by
a call, a close or its exit. So jobs can take turns at one pipe. If the reader takes nothing for ten
seconds, it may be waiting for that lock; *mosix-run* then warns, and the job's unlocks wait no more
until it moves. An unlock does not wait at the close of a file that only root may write.

At home no unlock waits, but the job writes to the caller's pipe itself, which keeps the same order.
A job that calls *flock*(2) on the pipe of its output comes home for that. Lines can still mix at home
in these cases:

- The output is a terminal, a socket, a named pipe, another user's pipe, or a file for which the job
  gets a pipe (see *mosix-run*(1)). A lock on such an output keeps nobody out.
- Earlier output was still waiting for its reader when the job came home, resumed or was restored. A
  move waits a tenth of a second for the reader. If the job has used locks, it waits three seconds,
  and *mosix-run* then warns.

# MAPPINGS

A program that opens a file sees the data that others have written before, and all that processes
on the server have stored through mappings. A program that keeps the file open sees later stores
once the file's modification time changes. That happens at the next *msync*(2) on most file systems,
and never on tmpfs.

Programs on several nodes can share memory through a file if they protect it with locks on that
file. A process that takes a lock sees everything that other processes had stored in their mappings
when they released their locks. Changes that no lock protects reach other nodes late. A client
writes back only the bytes that it has changed, so all that others write to the rest of the file
stays. With locks it writes back groups of four bytes, and beyond 16 MiB of a file whole pages. On
a network file system, it may overwrite a process of the server that opens the file later. Mutexes
inside a mapping, which LMDB uses, do not work between nodes.

Only the processes of one node share a file's pages. So if a job maps a file while it and
another node have it open for writing, and nobody locks it, all those jobs come home first. They also
do when a program at home maps the file, if home has Linux 6.14 and ext4, XFS or btrfs. If one cannot
come, *mmap*(2) fails with "No such device", or at home with "Device or resource busy", and
*mosix-run* says why. Two jobs that already share the file on another node cannot. MAPPINGS in *mosix-mfs*(8) covers other homes, programs that are no jobs,
and jobs with *--no-tether*.

A mapping does not at once show what other nodes write with *write*(2), and a store that leaves
such an old byte as it is does not reach them. *fstat*(2) or a lock refreshes it. *mosix-run* warns if a job
maps a file for reading while another node has it open for writing, and nobody locks it. It looks
once a second, and less often in an idle or large job.

# DATABASES

SQLite works from several nodes at once, both with a rollback journal and in WAL mode. LMDB works on
one node at a time. A database server such as PostgreSQL runs as one job and moves with all of its
processes.

Many programs know an open file by its device and inode numbers. Under others, SQLite refuses to write
or loses committed rows, and gfortran's second OPEN overwrites the earlier records. A job keeps the
numbers of its home's files, so it moves with its open databases. The rest of this section concerns
the exceptions: files in the job's own _/dev/shm_ or in _same_trees_, jobs with
*--no-tether*, and jobs or nodes of a release before 0.7.0.

While such a job has a file open for reading and writing, balancing and *--spread* leave it where it
is; *mosixctl explain* names the file. A drain, a shortage of memory, parking, a need for its home,
*mosixctl migrate* and a restore still move it, with a warning.

While it has locked a part of a file, as SQLite does in WAL mode and in a transaction, it neither
moves nor is parked. Start it where it is to run, or close the file during long computations.
Neither rule concerns a file that the job has mapped for writing.

*mosix-run --renumber-files* lifts these rules, and leaves only the warnings. It is safe if the job
only reads its database, or opens it anew before it writes.

# CRASHES AND POWER LOSS

Data that *fsync*(2) has confirmed survives all of the following failures, with one exception. A job
that alone has written a large mapping may overwrite whole pages that others write while it has no
connection to the server; *mosix-run* warns of that. Other writes are affected as follows:

*mosix-mfs*, *mosix-mfsd* or *mosixd* is killed
	No data is lost, unless the kernel cannot resend FUSE requests (see *mosix-mfs*(8)). On such
	a kernel, the death of *mosix-mfs* breaks the open files and loses the writes in flight.
	A file that is deleted but still open ends with *mosix-mfsd*. After the death of *mosix-mfs*,
	the first *stat*(2) of a file may show a modification time that is up to 3 ns off.

The link is cut, or the client is frozen
	The writes in flight arrive when the client returns. After two seconds, other programs stop
	waiting and see the file without those writes. If one of them writes the file, its data
	stay: the late writes and all further ones of that open file fail with "Connection timed
	out", unless they append. If a job has just opened a new file of its own with O_TRUNC, that
	arrives late too. Once a home has given a job up as lost, or has killed it while its node had
	no link, it refuses all that was still on its way from that job.

The client crashes or loses power
	Up to 8 MiB of the last writes to files that were still open may be lost. Files that were
	closed are complete. With *change_log*, up to 48 changes and 1 MiB of a job's last new files
	may be lost too, if nobody has heard from the job since.

The server crashes or loses power
	Data that its kernel had not written to disk is lost, as it would be for a local program.
	That is usually the last half minute. On a client that wrote during that time, the next
	*fsync*(2) fails with "Input/output error".

# SEE ALSO

*mosix*(7), *mosix-mfs*(8), *mosix-mfsd*(8), *mosix-exports*(5)
