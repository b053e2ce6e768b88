mosixd(8)

# NAME

mosixd - the node daemon of MOSIX

# SYNOPSIS

*mosixd* [*-c* _FILE_]

*mosixd* *--reload*

# DESCRIPTION

*mosixd* runs on every node of a MOSIX cluster. It gossips with the other nodes about who is alive and how loaded, starts jobs for
*mosix-run*(1) here or there, moves them while they run, answers *mosixctl*(1), and supervises the
processes of the cluster's file system. It is started by the service manager:

	systemctl enable --now mosixd

The nodes of the cluster and their addresses are in _/etc/mosix/mosix.map_, the same file on all of
them (see *mosix.map*(5)), or nodes find each other by a seed (_seeds_ in *mosixd.conf*(5)). Nodes trust each other by a common key, _/etc/mosix/cluster.key_, which
*mosixctl keygen* makes; it must be copied to every node by a safe way and readable by root alone.
Whoever has it, has the cluster. All links are encrypted with keys derived from it (TLS 1.3).

# OPTIONS

*-c*, *--config* _FILE_
	Read _FILE_ instead of _/etc/mosix/mosixd.conf_ (see *mosixd.conf*(5)).

*-r*, *--reload*
	Have the mosixd that runs read configuration, map and key again, and wait until it has. Exit status 1
	if it refuses them, with the reason; then all of the old stays. *systemctl reload mosixd* does this.

*-V*, *--version*
	Print the version.

*-?*, *--help*
	Print a short help.

# STOPPING AND RESTARTING

Jobs, guests (jobs of other nodes that run here) and mounted file systems do not depend on the
daemon: it may be stopped, restarted, upgraded or killed at any time. What is under way is written
in _/run/mosix_; the next daemon takes it over, and jobs lose nothing. While no daemon runs on a
node, no job can be started or moved there, and the end of a job is reported only later.

When a node is rebooted or loses power, its jobs with a terminal or a waiting *mosix-run* end. Detached
jobs (*mosix-run -d*) that run on other nodes stand still as soon as they need its files, and go on when it is
back, with their open files. So *mosixctl drain* before a reboot saves all detached jobs; it says which
others would end. Their records are in _/var/lib/mosix/jobs_, also for a week after their end.
What a job wrote in the last half minute before its home lost power may be missing from its files, although the job
goes on; not what an *fsync*(2) had confirmed by then. So that the job does not take the rest for saved, its next
*fsync*(2) of each file or directory that it had changed fails with EIO, if it has not moved in between.

To rid a node of its guests, move them away first; *systemctl stop mosixd* does not.

# ANOTHER KEY

To change the key of the cluster, copy a new one to all nodes and run *systemctl reload mosixd* on each,
within the _grace_ of *mosixd.conf*(5). A node that was reloaded has no links to nodes with the old key, and
*mosixctl nodes* names them. Jobs go on meanwhile. After the _grace_ a node with the old key has no files of the
others either.

# NODES THAT CANNOT BE REACHED

A link that is silent for 5 seconds is dropped and dialled again until it is up. Jobs go on
meanwhile on either side; their output and signals wait. A job is lost only when its home or the
node where it runs is.

A node that does not answer is tried by others as well, then suspected, and dead to all within 10
seconds unless it says otherwise; *mosixctl nodes* shows it. For how long jobs outlive that says
_grace_ in *mosixd.conf*(5); detached jobs wait for a week. A node that comes back is alive again at once.

In a move the home node of the job decides, and writes the decision down before it tells anybody.
Whoever loses it from sight before that goes back to where the job was; afterwards both sides wait
frozen for its word, so that there are never two copies.

# SIGNALS

*SIGHUP*
	As *--reload*, without an answer: if anything is wrong only the log says so. The node's own number
	and the port cannot change this way.

*SIGTERM*, *SIGINT*
	End the daemon, and nothing else. The other nodes do not mind, if it is back within seconds.

*SIGPWR*
	Tell the other nodes that this one leaves, serve them no more files, and write what they have changed to
	disk. The service does so by itself when the machine is shut down.

# REQUIREMENTS

Linux 6.7 with control groups v2 at _/sys/fs/cgroup_, and root. Without a usable *criu*(8), 4.2 or
newer where the kernel is 6.16 or newer, jobs can be started on any node but not moved; *mosixctl
nodes* shows which nodes that is true of, and why.

Nodes must reach each other on one TCP and UDP port, 7250 if not configured otherwise.

# FILES

_/etc/mosix/mosixd.conf_
	Configuration; need not exist.

_/etc/mosix/mosix.map_
	The nodes.

_/etc/mosix/exports_
	Limits which files other nodes may use; need not exist. See *mosix-exports*(5).

_/etc/mosix/cluster.key_
	The key of the cluster: 64 hexadecimal digits, mode 0600.

_/run/mosix/control.sock_
	Where users' commands connect.

_/run/mosix/jobs_, _/run/mosix/guests_
	The journal: jobs whose home is here, and copies that are here.

_/run/mosix/reserved-memory_
	An empty file. Its locks record the memory that moves to this node have reserved.

_/run/mosix/mfs_
	The files of all nodes, below their numbers and names.

_/var/lib/mosix_
	The next numbers of jobs and moves. If lost, write a number that was not yet used to
	_job.seq_ and _move.seq_. _speed_ has the speed of a CPU, measured at the first start or set;
	without the file it is measured again.
	What *mosixctl* *drain*, *block*, *stay* and *balance off* have set is in _controls_, a word a line.
	_node_ says which machine this is, and the number that it has without a map. _nodes_ has the nodes that
	are or were in the map, so that those that have left it stay away. By _mfs-era_ other nodes see whether
	this one has lost power. *Back up* _checkpoint.key_: without it, no checkpoint of this node's jobs can be restored.

# DIAGNOSTICS

The daemon logs to the journal (*journalctl -u mosixd*). Every move has a number, such as 3:17, by
which all nodes that take part name it.

# SEE ALSO

*mosixd.conf*(5), *mosix.map*(5), *mosix-run*(1), *mosixctl*(1), *criu*(8)
