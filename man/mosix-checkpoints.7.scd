mosix-checkpoints(7)

# NAME

mosix-checkpoints - saving jobs to files, and restoring them

# EXAMPLES

```
mosix-run -d -o log --checkpoint-every 10m --recover ./simulate
mosixctl checkpoint 1.17 run.ckpt
mosixctl checkpoint --verify run.ckpt
mosix-run -d --restore run.ckpt
```

# SAVING

*--checkpoint-every* and *mosixctl checkpoint* save a job while it runs. A checkpoint is compressed
and encrypted, except for its header, which names the command, its directory and the user. The file
gets its name only when it is complete. Most files in a series hold only the changes since an
earlier file, so copy all of them together. Checkpoints remain after the job ends.

A series removes only the files that it has written for the same job, before or after a restore. The
checkpoints of an earlier job stay, as do those that you have saved or copied, and those of releases
before 0.6.0. If the series takes the name of a single checkpoint, that one gets a number.

A series pauses for five minutes after Ctrl-C, and after a SIGTERM, SIGINT or SIGHUP that comes through
*mosix-run*, *mosixctl kill* or *--time-limit*. A job that is saved while it stops would merely finish
stopping.

A checkpoint fails rather than use the last 256 MiB of a disk, or the last twentieth of a small one. It
does not know your quota.

The obstacles to a move (see *mosix*(7)) also prevent a checkpoint. File locks do not, except for a
write lease (F_SETLEASE).
A job that runs away from its home cannot be saved to a file below _/mfs_.

*mosix-spread*(7) covers the checkpoint of a family.

If a periodic checkpoint fails, the job runs on and its earlier checkpoints stay. Until one succeeds,
*mosixctl ps* at its home calls the job _unsaved_, and *mosixctl explain* says why. The home tries
again after two seconds. If that fails too, it reports each reason once on the job's standard error.
For a detached job it uses the *--output* file, which must be your own and no symbolic link.

# RESTORING

A restore rolls back the job's processes, memory, own _/dev/shm_, the deleted files that it has open,
and its position in each open file.

The restore tells you what it has cut, set aside, copied and put back, and names each file that may
be wrong. For a detached job and a recovery, these lines go to the job's output and to *mosixctl
explain*. *mosixctl checkpoint --verify* tells the same beforehand.

Only the job's user can restore it. The user must still be in the job's groups, and have permission
to open its files. End the original job first; otherwise both jobs write to the same files. The home
may lack the mounts that the job does not use.

A job that was saved at home is restored there, unless you ask for other nodes or for the queue; it may
move later. If it needs its home for a lock on a directory, or for a file that it and others map, it
is restored there even if you have chosen another node. Only *--lock* overrides that. A restore fails
if its node lacks the memory, swap included; choose another with *--node*.

A job that had a terminal needs one again. If the job read from pipes, supply the same input from the
beginning; the restore skips what the job has already read. A file on standard input goes on where it
was. The job writes to the new standard output through a pipe, even if it had a file there. A program
that seeks in its output, as *zip*(1) does, needs *--same-output*.

With *--recover*, the home does not wait for a node that stays unreachable. If the job has no
checkpoint yet, it is lost. If the job ended on that node but could not report this to its home, it
runs again from its last checkpoint. A recovery waits while no node suits the job or one of its
children, and while the home cannot write to _/var/lib/mosix/jobs_. *mosixctl explain* says so. End
the wait with *mosixctl kill -KILL* before you restore the job by hand. If children need another CPU
than home's, and the nodes that have it lack room for some of them, the recovery gives up after three
tries; the checkpoint stays.

A checkpoint holds the *mosix-init* with which the job started, so it outlives an upgrade or a new
system disk. If an old checkpoint lacks that program, the restore uses
_/usr/libexec/mosix/mosix-init.BUILD-ID.SIZE_. The package keeps this copy at an upgrade; if it is
missing, root can copy it from another node.

# FILES OF THE JOB

A checkpoint holds the files that the job has open or mapped, and its programs and libraries, up to
*--keep-files*. A warning names what it leaves out. A series keeps programs and large inputs once, in
_FILE.files-ID_; copy these with it.

A restore puts back the user's files that are gone, with their directories. If a program or library
has changed, or another file has replaced an input, the job uses a private copy of the saved one. So
it does not get a library's security fix. Putting a file back needs hard links, which FAT and exFAT lack.

Any other file that has changed in place causes a warning, unless you give *--roll-back*. If another
file has replaced one that the job writes, the restore needs *--roll-back*. A recovery does not, and
a warning says where it has put the other file.

The restore fails if another file has replaced one that the checkpoint does not hold. If that is a
true copy, with the same modification time, use *--overwrite*.

Restore or recover a database with *--roll-back*. Without it, the restore fails if a database with an
SQLite journal has changed; but it does not know the journals of most other databases. End the
database's other users first.

If the job had locked a part of a file, as SQLite does in WAL mode and in a transaction, a restore or
recovery fails if another file has taken its place, and the checkpoint warns of that. If the restore
itself brings the file back, it only warns of the new inode number. A job with *--no-tether*, or from a release
before 0.7.0, must also run on the node that saved it, where a reboot may change the device number; so
run such a job at home. Such a file in the job's own _/dev/shm_ prevents a checkpoint.
*mosix-run --renumber-files* lifts these rules, at a risk. For any other file that was open for
update, other numbers draw a warning.

## Later writes

A restore cuts off what the job alone has appended to a file since the checkpoint, and keeps that
part beside the file as _.NAME.later-N_. Remove such files when you no longer need them. This covers
the *--output* file, and closed files such as that of *echo >>log*. It covers standard output and
error if you give the restore the same files: *mosix-run --restore saved >>out 2>>err*.

A file counts only under the name that the job knows. So what you have moved away stays as it is.
The restore cannot undo a removal or a rename of the job, and warns of it.

A warning names the files and directories that the job has created since. *--roll-back* renames them
to _.NAME.later-N_, so that *make*(1) does not take a half-written file for finished.

The restore warns and does not cut a file if another program may have written to it or has it open
for writing at home, or if the saved job still runs. The job's lines may then appear twice.
The same holds at a new home, and for files on
NFS, ZFS, overlayfs or a subvolume of btrfs; there the warning names only open files. To get such a
file as it was at the checkpoint, move it away before the restore. That works only for files that the
job has opened itself, and that the checkpoint holds.

The shell that starts the restore may have the file open, and so may its other commands. If one of
them writes at the very moment of the cut, that line can be lost, and the restore says so.

After a power cut at home, files may lack data written before the checkpoint, unless the job had
called *fsync*(2). Home also cannot tell who wrote in its last seconds, so only *--roll-back* cuts a
file that changed then.

## Copies

The job may write over what is newer than its checkpoint. So the restore first copies the files that the
job has written since, or that others have changed or replaced, and all in a directory that the job has
made, removed or renamed since. The copy of an open file, or of the end of a file, is _.NAME.later-N_
beside it. Other copies go to a directory _.mosix-later-N_ beside the checkpoint, each under its full
path and with a _~_ at its end. A job that reads all files below that place reads them too, so keep its
checkpoints elsewhere. A job that removes hidden files, as *rsync --delete* does, may remove those
beside its own. Remove the copies when you have checked the results.

Without room for the copies, the restore or recovery fails. Then make room, or use *--roll-back*, which
renames the job's new files, or *--overwrite*, which makes no copies.

The restore makes no copy of these files:

- a file that the job had yet to write;
- a file that the job wrote only before its first checkpoint, if it is hidden or empty, or not among
  the first 1,024 names below the working directories; temporary files (see below) do get a copy;
- a file that the job wrote only before that checkpoint, and that another job wrote while this one ran;
- the job's older files, once it has written about 8,000;
- at home, the files in a directory that a forked process made in its last milliseconds, unless that
  process had written a file or started a program;
- on NFS and at a new home, any file that is not in the checkpoint.

## Temporary files

A checkpoint also holds the files and directories that the job has made and closed in _/tmp_,
_/var/tmp_, *$TMPDIR* and its working directories, and a restore puts back those that are gone. With
*--roll-back* it resets only those that are temporary and private, as *mktemp*(1) makes them.

A file of the user counts if it is younger than the job, and the job's memory holds its name or that
of a new directory above it. The search covers 256 MiB, small pieces first. For a numbered file in a
temporary directory a pattern will do, such as _/tmp/part$i_ or _part%d.txt_, if three characters
precede the number. The search misses other names that the job computes anew, without a warning: keep
those files in a directory from *mktemp -d*. It may also take a file that the job only looks for, such
as a stop file or another program's lock; so the restore names what it puts back.

## Pipes, sockets and watches

A checkpoint holds named pipes with their unread data, unix sockets and *inotify*(7) watches. The
restore fails if another program uses the name of such a pipe or socket. It cannot see the socket of
another job on a third node, so it warns if it replaces a socket that is newer than the checkpoint.
A restore needs a CPU with all features of those on which the job has run; see "What the destination
needs" in *mosix*(7). A recovery takes a CPU with other registers only if every node of the job's own
kind is down or drained. If that CPU refuses the job, the recovery waits for its own kind.

A restored job gets no *inotify* events for changes between checkpoint and restore. It also misses the
data that other programs have sent to its named pipe in that time, and the restore warns of that pipe.

A checkpoint cannot hold a watch on a deleted file, a socket whose path has a symbolic link, or a
file open for writing that was deleted but has a name in another directory.

# VERIFYING

*mosixctl checkpoint --verify* reads the whole checkpoint and its base, and checks that they are
authentic. It checks your groups, the CPU, *criu*(8), the mounts, *mosix-init* and the job's files.
It starts no process of the job, so it misses a port or a file lock that another program has taken.
It also misses a program that the checkpoint does not hold, if another of the same size was written
over it. Only the restore shows whether the job can be adapted to a CPU with other registers.

# A NEW HOME

Restore a job on its home while that node is up. If it is gone for good, use *mosix-run --restore*
_FILE_ *--new-home* on another node of the cluster. That node must see the job's files under the same
names, for example through NFS. A job with *--net* needs its address, so the new home must have the
same _pool_ (*mosixd.conf*(5)). A home that was installed anew under its old number needs no option.

The restore ends the saved job on all nodes that it can reach. It also creates the empty file
_mosix-JOB.new-home-ID_ beside the job's series, or else _.mosix-JOB.new-home-ID_ in the job's working
directory. While that file exists, the old home cannot recover, resume or retry the job; so remove it if
the restore has failed and you expect the old home back. *If the old home is
only cut off, the job may still run there*, and both jobs then write to the same files. When that home
returns, it kills the saved job as soon as the restored one reports to its new home, usually within a
second. If the restored job has ended by then, end the saved one yourself.

If the saved job was itself restored with *--new-home*, the jobs that it had replaced are killed too.
So first check whether one of them has survived and come further.

The old home's checkpoints stay. Remove them once the new home has saved the job.

Another node cannot open a checkpoint from before a change of the cluster key, or one in format 1
(see *--info*), which a home writes while some node has an older MOSIX. Root must then give it the
old home's _/var/lib/mosix/checkpoint.key_ from a backup.
Choose a node that has no checkpoints or parked jobs of its own, because those need its present key.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix*(7), *mosix-spread*(7), *mosixd*(8)
