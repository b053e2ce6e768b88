mosixd(8)

# NAME

mosixd - the node daemon of MOSIX

# SYNOPSIS

*mosixd* [*-c* _FILE_]

*mosixd* *--reload*

# DESCRIPTION

*mosixd* runs on every node. It exchanges liveness and load with the other nodes, starts and moves
jobs, answers *mosixctl*(1), and supervises *mosix-relay*(8) and the processes of the cluster file
system.

A node needs the cluster key, and either _seeds_ (*mosixd.conf*(5)) or a map (*mosix.map*(5)).
*mosixctl init* and *mosixctl join* set that up.

When it starts, *mosixd* raises the kernel settings _fs.inotify.max_user_instances_ and
_fs.fanotify.max_user_groups_ to 32768, unless they are higher.

# OPTIONS

*-c*, *--config* _FILE_
	Read _FILE_ instead of _/etc/mosix/mosixd.conf_ (see *mosixd.conf*(5)).

*-s*, *--shut-down*
	Clear the node as described under SHUTDOWN, and wait for that. The node takes no job until the daemon restarts.

*-r*, *--reload*
	Make the running daemon reload its configuration, map and key, as *systemctl reload mosixd* does. After an
	error, it keeps its old settings, and this command exits with 1.

*-V*, *--version*
	Print the version.

*-?*, *--help*
	Print a short help text.

# STOPPING AND RESTARTING

The daemon can be stopped, restarted, upgraded or killed at any time. Jobs, their connections and
mounted file systems lose nothing. Until it is back, no job can start or move on that node, and no job's end is
reported. *systemctl stop mosixd* does not remove guests from a node.

# SHUTDOWN

When the machine shuts down, _mosix-shutdown.service_ first clears the node, and shows its progress on the console:

- Guests move away. One that cannot is parked at its home, and goes on when a node can take it.
- The node's own detached jobs are parked, wherever they run, and go on after the boot. They get back their files in _/tmp_
  and _/dev/shm_ as they left them, up to *--keep-files*. One that cannot be parked moves away if it can, and waits there for its home.
- A job that can do neither gets 30 seconds for its obstacle to pass, and all jobs together get ten minutes. What remains
  gets SIGTERM, and SIGKILL ten seconds later. It counts as lost.

The node's other jobs end with their *mosix-run*.

After a power cut at home, the detached jobs on other nodes go on. But they may have lost their temporary files and their last
writes (*mosix-consistency*(7)), so they end with status 125 instead of 0. So does a job that could not be parked at a
shutdown, if its user had a directory or a new file in _/tmp_, _/dev/shm_ or _/run/lock_. If the job's files are whole, use
*mosixctl continue* before it ends.

# CHANGING THE KEY

. Create a new key with *mosixctl keygen -f* _FILE_.
. Copy _FILE_ to _/etc/mosix/cluster.key_ on every node, with owner root and mode 0600.
. Run *systemctl reload mosixd* on all nodes within the _grace_ period (see *mosixd.conf*(5)).

Jobs keep running in the meantime. *mosixctl nodes* shows which nodes still have the old key.

# UPGRADES

_doc/manual/setup.md_ has the steps. A release with another protocol needs *mosixctl upgrade* first.

You can install a release with the same protocol while jobs run. When the daemon starts or reloads, it replaces *mosix-mfsd*(8),
*mosix-mfs*(8) and *mosix-relay*(8) as soon as that harms no job. The daemon itself gets new code only from a restart,
and the *mosix-guest*(8) of a job only from a move. *mosixctl check* names all that still run old code.

# NODES THAT CANNOT BE REACHED

While a link is down, jobs on both sides keep running, and their output and signals are queued. A job that was about
to finish a move stays frozen. A node that answers nobody counts as dead within 10 seconds, and _grace_ in
*mosixd.conf*(5) sets how long jobs outlive that.

# SIGNALS

*SIGHUP*
	Reload, and report errors in the log.

*SIGTERM*, *SIGINT*
	Stop the daemon and nothing else.

*SIGPWR*
	Tell the other nodes that this node is leaving, stop serving files to them, and flush their
	changes to disk. The service sends this signal when the machine shuts down.

# CONTROL GROUPS

Jobs run in _mosix-jobs.service_; stopping it does not end them. There, niced jobs give way to the programs of the
node's users, and *systemd-oomd*(8) can choose single jobs. *MemoryMax=* and *CPUQuota=* on that unit make the node smaller.

In two cases, jobs run in _mosixd.service_ instead, without these advantages:

- You have given _mosixd.service_ a weight, or have limited it or _system.slice_, as with *MemoryMax=*, *CPUQuota=* or
  *AllowedCPUs=*. These settings then cover the jobs.
- _mosix-jobs.service_ does not run. Use this to apply other settings of _mosixd.service_ to jobs, such as
  *IPAddressDeny=*. Stop the unit first and mask it afterwards, because systemd kills all processes of a masked unit
  when it stops.

A node changes between the two places only when it has no job, so drain it.

With systemd before 254 or after 257, do not stop _mosix-jobs.service_ while the node has jobs: starts and arriving
moves can then fail. These versions also need that unit for the limits of *[users]*.

# ACCOUNTS

The helpers that read the network run as _\_mosix_. The packages create that account; after an
installation from source, run *systemd-sysusers*. MOSIX also reserves the user IDs from 4026531840
upwards. Give none of them to an account, not even as a subordinate ID; MOSIX cannot see those of a directory service.

# FILES

_/etc/mosix/mosixd.conf_, _mosix.map_, _exports_
	The configuration, the node map and the exports, all optional.

_/etc/mosix/cluster.key_
	The cluster key: 64 hexadecimal digits, mode 0600.

_/run/mosix/control.sock_, _jobs_, _guests_
	The socket for user commands, and the journal of this node's jobs and guests.

_/var/lib/mosix/job.seq_, _/var/lib/mosix/move.seq_
	The next job number and the next move number. If one of these files is lost, stop *mosixd*,
	write a number above all used ones to the file, and start *mosixd* again.

_/var/lib/mosix/jobs_, _queue_
	The detached and the waiting jobs.

_/var/lib/mosix/accounts_, _statuses_
	The sums for *mosixctl usage*, the *--on-end* commands that are due, and exit statuses. A power cut loses
	the entries of the last second, or all since the disk became full.

_/var/lib/mosix/speed_
	The speed of one CPU. If the file is missing, the daemon measures it.

_/var/lib/mosix/controls_, _upgrade_, _node_, _nodes_, _mfs-era_, _lost-copies/_
	Further state of the node, such as its number and whether it is drained.

_/var/lib/mosix/trails/_
	Up to 256 MiB of logs that say which files saved jobs have written since their checkpoints.

_/var/lib/mosix/parked/_
	The images of this node's parked jobs. It must lie on a disk, and the nodes that run those jobs
	must be allowed to write it (*mosix-exports*(5)).

_/var/lib/mosix/reserve/_
	32 MiB that let other jobs start when a scratch folder has filled the same disk.

_/var/spool/mosix/mosix-scratch/_
	The folders of jobs with *mosix-run --scratch*. Only the users' quotas limit them, so consider mounting
	another disk at _/var/spool/mosix_.

_/var/lib/mosix/checkpoint.key_
	The key for checkpoints. *Back up this file*: you need it for checkpoints from before a change of the cluster key
	(A NEW HOME in *mosix-checkpoints*(7)).

# DIAGNOSTICS

The daemon logs to the systemd journal (*journalctl -u mosixd*). Each move has a number, such as
3:17, which all participating nodes use in their logs.

_doc/manual/troubleshooting.md_ explains common messages, and _doc/manual/metrics.md_ all metrics.

# SEE ALSO

*mosixd.conf*(5), *mosix.map*(5), *mosix-run*(1), *mosixctl*(1), *mosix-relay*(8),
*mosix-gateway*(8), *criu*(8)
