mosix-checkpoints(7)

# NAME

mosix-checkpoints - saving jobs to files, and restoring them

# EXAMPLES

```
mosix-run -d -o log --checkpoint-every 10m ./simulate
mosixctl checkpoint 1.17 run.ckpt
mosixctl checkpoint --verify run.ckpt
mosix-run -d --restore run.ckpt
```

# SAVING

*mosixctl checkpoint* saves a running job once, and *--checkpoint-every* writes a _series_ of checkpoints. The
files of a series build on each other, so copy all of them together, including _FILE.files-ID_. Checkpoints
remain after the job ends.

A checkpoint is compressed and encrypted, except for its header, which names the command, its directory and the
user.

Most obstacles to a move (see *mosix*(7)) also prevent a checkpoint. So does a connection to a program at home, such as a
database. A job that is away cannot be saved below _/mfs_.

If a periodic checkpoint fails, the job runs on and its earlier checkpoints stay. *mosixctl ps* then calls
the job _unsaved_, and *mosixctl explain* says why.

When *mosix-run* or *mosixctl kill* passes on a SIGTERM, SIGINT or SIGHUP, the series pauses for five minutes, so that
it does not save a job that is ending.

# RESTORING

Only the job's user can restore it. End the original job first; otherwise both jobs write to the same files.

A restore brings back the job's processes, its memory, and its position in each open file. It tells you what it does to
your files. For a detached job, these lines go to its output and to *mosixctl explain*.

A job with *--checkpoint-every* goes on saving. From the latest checkpoint of its series it continues that series, and
otherwise it begins _mosix-JOB.ckpt_ or your *--checkpoint-file*.

The restore also brings back the job's own _/dev/shm_ and System V objects (*--own-shm* and *--own-ipc* in *mosix-run*(1)).

A job that was saved at home is restored there, unless you ask for other nodes or for the queue. Use *--node* if
home lacks the memory.

If the job read from pipes, supply the same input from the beginning;
the restore skips what the job has already read. A file on standard input goes on where it
was. The job gets its new standard output as a pipe, so a program that seeks in its output, as *zip*(1) does,
needs *--same-output*.

A checkpoint outlives an upgrade or a new system disk. One from an early release may need the file
_/usr/libexec/mosix/mosix-init.BUILD-ID.SIZE_. An upgrade keeps that file, and root can copy it from another node.

# RECOVERY

Home restores a detached job with *--checkpoint-every* if its node reboots or stays unreachable. If the job has finished there
but home has not heard of it, its last part runs again. A job that has no checkpoint yet waits for its node, and is lost if
that has rebooted. While home is down, nobody restores the job.

With *--retry*, home also restores a job that has failed. If it cannot, the job ends with the status of that failure.

A recovery may have to wait for a node, or for you if it cannot undo the job's changes to files; the job is then
_stalled_. *mosixctl explain* says
why. Then mend the files and use *mosixctl continue*, or give *--roll-back* or *--overwrite* to *mosixctl update*. End the
wait with *mosixctl kill -KILL* before you restore the job by hand. Home gives up after three recoveries without a new
checkpoint.

# FILES OF THE JOB

A checkpoint holds the files that the job has open or mapped, and its programs and libraries, up to
*--keep-files*. A warning names what it leaves out.

A restored job repeats all that it did after the checkpoint. So the restore first undoes the job's changes:

- It puts back the saved files that are gone.
- It cuts off what the job has appended to a file, and keeps that part beside it as _.NAME.later-N_. This covers standard
  output and error if you give the restore the same files: *mosix-run --restore saved >>out 2>>err*.
- It renames the job's newer files and directories to _.NAME.later-N_.
- It rolls back the saved files that the job has rewritten or replaced, such as a database or a status file. The newer
  contents stay in _.NAME.replaced-N_.

With *--roll-back*, the restore rolls back open files and private temporary files even if another program has written them. End a
database's other users first, and do not replace it with a copy (DATABASES in *mosix-consistency*(7)).

If a program or library has changed, or an input was replaced, the job uses a private copy of the saved file. So the job
misses later security fixes.

## Refusals

If the restore finds any other change, it names the files, changes nothing and fails. Such changes are:

- a file that the job has removed or renamed, if the checkpoint does not hold it;
- a file that it has rewritten, unless the checkpoint holds it and home knew its length (see below);
- a new name that the job has given to a file by *rename*(2) or *link*(2);
- a file of the job that another program has written too, or has open for writing. Files below the working directory that
  changed before the first checkpoint count as the job's, and so may older ones that somebody has removed since;
- a closed file to which the job has appended, if home did not know its length. Home knows the visible files below the
  working directory, and those that the job has written between earlier checkpoints.

The restore also fails if home has not seen all that the job did since the checkpoint. That happens:

- at a new home, and after a restart of home's *mosix-mfsd*;
- after a power cut at home. A recovery still succeeds if the job's directories were quiet. No file may have come or gone
  there in the last seconds, and no other job or program may have changed one then or since;
- if the job works or appends on NFS, ZFS, overlayfs or a subvolume of btrfs;
- if the job has written thousands of files;
- after 64 later checkpoints, or the restore of an earlier one.

*--overwrite* then goes on with the files as they are, so lines may appear twice. Together with *--roll-back*, the restore
first undoes as much as it can. Neither keeps a
copy of what the job writes over. Both options also hold for the job's later recoveries.

If the job works elsewhere, home does not see its changes to closed files on NFS and the like. After a power cut, files may
lack data from before the checkpoint, unless the job had called *fsync*(2).

## Temporary files

A checkpoint also holds the files and directories that the job has made and closed in _/tmp_,
_/var/tmp_, _/dev/shm_, *$TMPDIR* and its working directories, and a restore puts back those that are gone.

The checkpoint finds these files by their names in the job's memory. It may miss a name that the job computes anew,
without a warning, so keep such files in a directory from *mktemp -d*. It may also save a file that the job only
looks for, such as a stop file or another program's lock. So check what the restore has put back.

## Pipes, sockets and watches

A checkpoint holds named pipes with their unread data, unix sockets and *inotify*(7) watches. The job misses the
events and data that came between checkpoint and restore. A job with watches is restored at home.

# VERIFYING

*mosixctl checkpoint --verify* says what would prevent a restore, and what a restore would do to your files. It
misses a port or lock that another program has taken, and a CPU to which the job cannot be adapted. It can also miss a
change of a program that the checkpoint does not hold.

# A NEW HOME

If a job's home is gone for good, use *mosix-run --restore* _FILE_ *--new-home --overwrite* on another node of the cluster. That
node must see the job's files under the same names, for example through NFS. For a job with *--net*, it must have the
same _pool_ (*mosixd.conf*(5)). A home that was installed anew under its old number needs no option.

The restore ends the original job on all nodes that it can reach. *If the old home is only cut off, the job may still
run there*, and both jobs then write to the same files. When that home returns, it kills the original job, but only
if the restored job still exists. Otherwise kill the original yourself.

The restore also creates the empty file _mosix-JOB.new-home-ID_ beside the job's series, or else
_.mosix-JOB.new-home-ID_ in its working directory. That file keeps the old home from starting the job again.
Remove it if the restore has failed and you expect the old home back.

If you use *--new-home* a second time, it kills all earlier copies of the job. Check first that none has got further.

Another node may lack the checkpoint's key, for example if the cluster key has changed since.
Root must then give it the old home's _/var/lib/mosix/checkpoint.key_ from a backup.
Choose a node that has no checkpoints or parked jobs of its own, because those need its present key.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix*(7), *mosix-spread*(7), *mosixd*(8)
