mosix-checkpoints(7)

# NAME

mosix-checkpoints - saving jobs to files, and restoring them

# EXAMPLES

```
mosix-run -o log --checkpoint-every 10m --recover ./simulate
mosixctl checkpoint 1.17 run.ckpt
mosixctl checkpoint --verify run.ckpt
mosix-run -d --restore run.ckpt
```

# SAVING

*mosixctl checkpoint* saves a running job once, and *--checkpoint-every* writes a _series_ of checkpoints. The
files of a series build on each other, so copy all of them together, including _FILE.files-ID_. Checkpoints
remain after the job ends. A series removes only the old files that it has written itself for this job.

A checkpoint is compressed and encrypted, except for its header, which names the command, its directory and the
user. The file gets its name only when it is complete. A checkpoint fails rather than use the last 256 MiB of a
disk (less of a small one), but it does not know your quota.

The obstacles to a move (see *mosix*(7)) also prevent a checkpoint, except for ordinary file locks. So does
any connection to a program at home, such as a database. A job that
is away from home cannot be saved to a file below _/mfs_. *mosix-spread*(7) covers the checkpoint of a family.

If a periodic checkpoint fails, the job runs on and its earlier checkpoints stay. *mosixctl ps* at its home calls
the job _unsaved_, and *mosixctl explain* says why. If a second try fails too, the reason goes to the job's
standard error. A detached job gets it in its *--output* file, if that is your own and no symbolic link.

A series pauses for five minutes when you ask the job to stop, so that it does not save a job that is ending. That
is after Ctrl-C, or a SIGTERM, SIGINT or SIGHUP from *mosix-run*, *mosixctl kill* or *--time-limit*.

# RESTORING

Only the job's user can restore it, and must still have the job's groups and the right to open its files. End the
original job first; otherwise both jobs write to the same files.

A restore brings back the job's processes, memory, own _/dev/shm_, the deleted files that it has open, and its
position in each open file. It tells you what it does to your other files, and names each that may be wrong. For a
detached job, these lines go to the job's output and to *mosixctl explain*.

A job that was saved at home is restored there, unless you ask for other nodes or for the queue. Use *--node* if
home lacks the memory. The node's CPU needs all features of those on which the job has run; see DIFFERENT CPUS in *mosix*(7).

A job that had a terminal needs one again. If the job read from pipes, supply the same input from the
beginning; the restore skips what the job has already read. A file on standard input goes on where it
was. The job gets its new standard output as a pipe, so a program that seeks in its output, as *zip*(1) does,
needs *--same-output*.

A checkpoint holds the *mosix-init* with which the job started, so it outlives an upgrade or a new
system disk. If an old checkpoint lacks that program, the restore uses
_/usr/libexec/mosix/mosix-init.BUILD-ID.SIZE_. The package keeps this copy at an upgrade; if it is
missing, root can copy it from another node.

# RECOVERY

With *--recover*, home restores the job by itself if the job's node stays unreachable. If home itself
is down, the job goes on only when home is back. A job without a checkpoint is
lost. A job that has ended on that node, but could not tell its home, runs again from its last checkpoint.

A recovery waits while no node suits the job, or while home's disk is full. *mosixctl explain* says so. End the wait
with *mosixctl kill -KILL* before you restore the job by hand. If three recoveries lead to no new checkpoint, home
gives up, and the checkpoints stay.

# FILES OF THE JOB

A checkpoint holds the files that the job has open or mapped, and its programs and libraries, up to
*--keep-files*. A warning names what it leaves out. A restore compares them with today's files:

[[ *If*
:< *Then*
|  A file of yours is gone
:  The restore puts it back, except on FAT and exFAT.
|  A program or library has changed, or an input was replaced
:  The job uses a private copy of the saved one. So it does not get a library's security fix.
|  Any other file has changed in place
:  You get a warning. With *--roll-back*, the job gets the saved contents.
|  A file that the job writes was replaced
:  The restore needs *--roll-back*. A recovery sets the other file aside by itself.
|  A file that the checkpoint left out was replaced
:  The restore fails. If the new file is a true copy with the same modification time, use *--overwrite*.

## Databases

Restore or recover a database with *--roll-back*, and end its other users first. Without that option, the restore
refuses an SQLite database that has changed if it has a journal, but most other databases get only a warning.

A file of which the job had locked a part must keep its device and inode numbers (DATABASES in
*mosix-consistency*(7)). So do not replace it with a copy. Keep it out of the job's own _/dev/shm_, and run such a
job at home if it has *--no-tether*.

## Later writes

A restored job repeats all that it did after the checkpoint. So the restore cuts off what the job has appended to
its files since, and keeps that part beside each file as _.NAME.later-N_. This covers standard output and error if
you give the restore the same files: *mosix-run --restore saved >>out 2>>err*.

A warning names the files and directories that the job has created since. *--roll-back* renames them
to _.NAME.later-N_, so that *make*(1) does not take a half-written file for finished. No restore can undo a removal
or a rename by the job. Files that you have moved away stay as they are.

In these cases the restore warns instead of cutting, and the job's lines may appear twice:

- Another program may have written the file, or has it open for writing at home.
- The saved job still runs.
- The job has a new home, or the file is on NFS, ZFS, overlayfs or a subvolume of btrfs. The warning then names only
  open files.

To get such a file as it was, rename it, and the restore puts back the saved one. That does not work for a file that
the checkpoint lacks, or that the job has inherited, as by a redirection.

After a power cut at home, files may lack data from before the checkpoint, unless the job had called
*fsync*(2). If a file changed just before the power failed, the restore cuts it only with *--roll-back*.

## Copies

The job may write over what is newer than its checkpoint. So the restore first copies the job's files that have
changed since. If the job has made, removed or renamed a directory since, it copies all that is there now. Without room for the
copies it fails, unless you give *--overwrite*.

The copy of an open file is _.NAME.later-N_ beside it. Other copies go to the directory _.mosix-later-N_ beside the
checkpoint. Keep the checkpoints out of a tree that the job reads as a whole, and mind that a job like
*rsync --delete* may remove hidden files. Remove the copies when you have checked the results.

Copy important results yourself before a restore, because it makes no copy of these files:

- a file that the job had yet to write;
- on NFS and at a new home, any file that is not in the checkpoint;
- a file that the job wrote only before its first checkpoint, if it is hidden or empty, if another job has
  written it too, or if it is not among the first 1,024 names below the working directories (temporary files
  do get a copy);
- the files that the job wrote first, if it has written more than about 8,000;
- at home, sometimes the files in a directory that a forked process made just before it ended.

## Temporary files

A checkpoint also holds the files and directories that the job has made and closed in _/tmp_,
_/var/tmp_, *$TMPDIR* and its working directories, and a restore puts back those that are gone. With
*--roll-back* it resets only those that are temporary and private, as *mktemp*(1) makes them.

The checkpoint finds these files by their names in the job's memory. It may miss a name that the job computes anew,
without a warning, so keep such files in a directory from *mktemp -d*. It may also take a file that the job only
looks for, such as a stop file or another program's lock. So check what the restore has put back.

## Pipes, sockets and watches

A checkpoint holds named pipes with their unread data, unix sockets and *inotify*(7) watches. The job misses the
events and data that came between checkpoint and restore.

The restore fails if another program uses the name of such a pipe or socket. It cannot see the socket of
another job on a third node, so it warns if it replaces a socket that is newer than the checkpoint.

# VERIFYING

*mosixctl checkpoint --verify* reads the whole checkpoint, and says what would prevent a restore and what a restore
would do to your files. It starts no process of the job, so it misses these obstacles:

- a port or a file lock that another program has taken;
- a program that the checkpoint does not hold, if another of the same size was written over it;
- a CPU with other registers, to which the job cannot be adapted.

# A NEW HOME

Restore a job on its home while that node is up. If it is gone for good, use *mosix-run --restore*
_FILE_ *--new-home* on another node of the cluster. That node must see the job's files under the same
names, for example through NFS. A job with *--net* needs its address, so the new home must have the
same _pool_ (*mosixd.conf*(5)). A home that was installed anew under its old number needs no option.

The restore ends the saved job on all nodes that it can reach. *If the old home is only cut off, the job may still
run there*, and both jobs then write to the same files. When that home returns, it kills the saved job, unless the
restored one has ended by then. In that case, end the saved one yourself.

The restore also creates the empty file _mosix-JOB.new-home-ID_ beside the job's series, or else
_.mosix-JOB.new-home-ID_ in its working directory. That file keeps the old home from starting the job again.
Remove it if the restore has failed and you expect the old home back.

If the saved job was itself restored with *--new-home*, the jobs that it had replaced are killed too.
First check that none of them still runs and has made more progress.

Remove the old home's checkpoints once the new home has saved the job.

Another node cannot open a checkpoint from before a change of the cluster key, or one in format 1
(see *--info*). Root must then give it the
old home's _/var/lib/mosix/checkpoint.key_ from a backup.
Choose a node that has no checkpoints or parked jobs of its own, because those need its present key.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix*(7), *mosix-spread*(7), *mosixd*(8)
