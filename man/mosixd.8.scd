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
*mosixctl init* and *mosixctl join* set that up; _doc/manual/setup.md_ shows how to do it by hand.
The key protects all links, and anyone who has it controls the whole cluster.

When it starts, *mosixd* raises the kernel settings _fs.inotify.max_user_instances_ and
_fs.fanotify.max_user_groups_ to 32768, unless they are higher.

# OPTIONS

*-c*, *--config* _FILE_
	Read _FILE_ instead of _/etc/mosix/mosixd.conf_ (see *mosixd.conf*(5)).

*-r*, *--reload*
	Make the running daemon reload its configuration, map and key, and replace old helpers (see
	UPGRADES). If it rejects the files, it keeps all its old settings, and this command prints
	the reason and exits with 1. *systemctl reload mosixd* runs this command.

*-V*, *--version*
	Print the version.

*-?*, *--help*
	Print a short help text.

# STOPPING AND RESTARTING

The daemon can be stopped, restarted, upgraded or killed at any time. Jobs, their connections and
mounted file systems lose nothing, because the next daemon takes over from the journal. Until then
no job can start or move on that node, and no job's end is reported.

When a node reboots or loses power, its jobs end if they have a terminal or a waiting *mosix-run*.
Its detached jobs (*mosix-run -d*) survive if they run on other nodes. They block as soon as they
need the node's files, and continue with their files still open when it returns. Running *mosixctl
drain* before a reboot therefore moves the detached jobs away, and lists the jobs that would end. It
waits for the end of resident jobs that run on the node itself.

If the home has lost power, those jobs may have lost their last writes (*mosix-consistency*(7)). A
job's next *fsync*(2) on each file or directory that it had changed then fails with EIO, unless the
job has moved since.

*systemctl stop mosixd* does not remove guests from a node. Move them away first.

# CHANGING THE KEY

. Create a new key with *mosixctl keygen -f* _FILE_.
. Copy _FILE_ to _/etc/mosix/cluster.key_ on every node, with owner root and mode 0600.
. Run *systemctl reload mosixd* on all nodes within the _grace_ period (see *mosixd.conf*(5)).

A reloaded node has no links to nodes that still use the old key, and *mosixctl nodes* shows which
nodes those are. Jobs keep running in the meantime. After the _grace_ period, a node with the old
key also loses access to the files of the other nodes.

# UPGRADES

Each release has a protocol number, and programs with different numbers refuse each other. Before you
install a release with another number, run *mosixctl upgrade*. Its package then stops the daemon and
all helpers, and starts the new ones. _doc/manual/setup.md_ has the steps.

A release with the same number is installed under running jobs. When the daemon starts or reloads,
it replaces *mosix-mfsd*(8), *mosix-mfs*(8) and *mosix-relay*(8) if their programs or libraries have
changed. Open files, locks, mounts and the connections of jobs survive that. If a replacement would
harm a job, the daemon logs the reason and tries again at least every 30 seconds.

The daemon itself gets new code only from a restart, and the *mosix-guest*(8) of a job only from a
move. *mosixctl check* names all that still run old code. The daemon notices by itself when
*criu*(8) is installed, replaced or removed.

# NODES THAT CANNOT BE REACHED

The daemon drops a link that is silent for 5 seconds, and redials until the link is up again. In the
meantime, jobs on both sides keep running, and their output and signals are queued. A job is lost
only if its home or the node where it runs is lost.

A node that answers nobody becomes suspect, and within 10 seconds dead. _grace_ in *mosixd.conf*(5)
sets how long jobs outlive a dead node. A node that comes back counts
as alive at once.

If a node loses contact with a job's home late in a move, its copy stays frozen until it learns the
home's decision.

# SIGNALS

*SIGHUP*
	Reload as with *--reload*, but report errors only in the log. A reload cannot change the
	node's own number or the port.

*SIGTERM*, *SIGINT*
	Stop the daemon and nothing else. The other nodes are unaffected if it returns within a few
	seconds.

*SIGPWR*
	Tell the other nodes that this node is leaving, stop serving files to them, and flush their
	changes to disk. The service sends this signal when the machine shuts down.

# CONTROL GROUPS

Jobs run in _mosix-jobs.service_, which _mosixd.service_ starts. Stopping or restarting either unit
does not end them. *mosixd* sets the CPU weight of that unit, so that niced jobs give way to the
programs of the node's users. Each job has its own memory cgroup there, which gives its size and lets
*systemd-oomd*(8) choose it. *MemoryMax=* and *CPUQuota=* on that unit make the node smaller.

Jobs run in _mosixd.service_ instead, without these advantages:

- if you have limited _mosixd.service_ or _system.slice_, as with *MemoryMax=*, *CPUQuota=* or
  *AllowedCPUs=*, or have given that service a weight, so that this covers the jobs;
- if _mosix-jobs.service_ does not run. Stop it and then mask it if other settings of
  _mosixd.service_, such as *IPAddressDeny=*, are to cover the jobs. Keep that order, because
  systemd kills all processes of a masked unit when it stops.

A node changes between the two places at the start of a job, when it has no other job. Drain it to
bring that about.

Versions of systemd before 254 or after 257 have two limits. If you stop _mosix-jobs.service_, it starts again only
when the node has no job, and each try can make a start or an arriving move fail. And a node on which *[users]* sets
a limit refuses to run users' jobs in _mosixd.service_.

# ACCOUNTS

The helpers that read the network run as _\_mosix_. The packages create that account; after an
installation from source, run *systemd-sysusers*. MOSIX also reserves the user IDs from 4026531840
upwards, and a node refuses a user's jobs if an account has the ID that would own them, also as a
subordinate ID in _/etc/subuid_. It cannot see subordinate IDs from a directory service. _SECURITY.md_
lists the rights of each process.

# REQUIREMENTS

*mosixd* must run as root with control groups v2 mounted at _/sys/fs/cgroup_; *mosix*(7) has the
other requirements. Nodes must reach each other on one port, by default 7250, with both TCP and UDP.

# FILES

_/etc/mosix/mosixd.conf_, _mosix.map_, _exports_
	The configuration, the node map and the exports, all optional.

_/etc/mosix/cluster.key_
	The cluster key: 64 hexadecimal digits, mode 0600.

_/run/mosix/control.sock_
	The socket to which user commands connect.

_/run/mosix/jobs_, _/run/mosix/guests_
	The journal of the jobs whose home is this node, and of the copies of jobs that are here.

_/var/lib/mosix/job.seq_, _/var/lib/mosix/move.seq_
	The next job number and the next move number. If one of these files is lost, stop *mosixd*,
	write a number above all used ones to the file, and start *mosixd* again.

_/var/lib/mosix/jobs_
	A record of each detached job, until a week after its end.

_/var/lib/mosix/queue_
	The jobs that wait in the queue of this home, with their environments.

_/var/lib/mosix/accounts_, _/var/lib/mosix/statuses_
	The sums for *mosixctl usage* with the *--on-end* commands that are due; the exit statuses of
	detached jobs. New entries wait in _/run/mosix_ for a second, or until the disk has room, and
	a power cut loses those. The daemon skips damaged entries, and logs their number.

_/var/lib/mosix/speed_
	The speed of one CPU, as measured at the first start or set by the administrator. If the
	file is missing, the daemon measures the speed again.

_/var/lib/mosix/controls_
	The settings made by *mosixctl drain*, *block*, *stay* and *balance off*, one word per line.

_/var/lib/mosix/upgrade_
	The nodes that *mosixctl upgrade* has drained from here, until *mosixctl upgrade end*.

_/var/lib/mosix/node_, _nodes_, _mfs-era_, _lost-copies/_
	The identity and number of this machine, the nodes that are or were in its map, a count that tells others of
	a power cut, and the jobs that it has given up.

_/var/lib/mosix/trails/_
	Which files saved jobs have written since their checkpoints. Without it, a restore cuts
	nothing. The oldest entries go when it exceeds 256 MiB.

_/var/lib/mosix/parked/_
	The images of this node's parked jobs. It must lie on a disk, and the nodes that run those jobs
	must be allowed to write it (*mosix-exports*(5)). The daemon removes the images itself.

_/var/lib/mosix/reserve/_
	32 MiB that let other jobs start when a scratch folder has filled the same disk.

_/var/spool/mosix/mosix-scratch/_
	The folders of jobs with *mosix-run --scratch*, which the daemon deletes when the jobs have
	ended. Only the users' quotas limit them, so consider mounting another disk at
	_/var/spool/mosix_; the daemon leaves its other files alone. A home that *mosix-exports*(5)
	restrict gets no such folder.

_/var/lib/mosix/checkpoint.key_
	The key for checkpoints. *Back up this file*: without it, you can restore only checkpoints
	in format 2, while the cluster key stays the same (*mosix-checkpoints*(7)).

# DIAGNOSTICS

The daemon logs to the systemd journal (*journalctl -u mosixd*). Each move has a number, such as
3:17, which all participating nodes use in their logs.

_doc/manual/troubleshooting.md_ explains common messages, and _doc/manual/metrics.md_ all metrics.

# SEE ALSO

*mosixd.conf*(5), *mosix.map*(5), *mosix-run*(1), *mosixctl*(1), *mosix-relay*(8),
*mosix-gateway*(8), *criu*(8)
