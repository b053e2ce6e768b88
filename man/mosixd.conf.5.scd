mosixd.conf(5)

# NAME

mosixd.conf - configuration of a MOSIX node

# SYNOPSIS

_/etc/mosix/mosixd.conf_

# DESCRIPTION

The file has sections in brackets and lines of the form _key_ = _value_. What follows a *#* or *;*
at the start of a line or behind a blank is a comment; a value in quotes may have them. The letter case
of sections, keys and words such as *yes* does not matter. Unknown sections and keys are errors, so that a
typing mistake does not pass for a setting. Everything has a default; the file need not exist. It may have
up to 1 MiB.

After a change: *systemctl reload mosixd*. It fails if the file has an error: the old settings stay, and
*systemctl status mosixd* names the line. *mosixctl config check* tells before that.

# [NODE]

*number* = _N_
	The number of this node in the map. The default, 0, means the node with one of this machine's
	addresses. Takes effect only on a restart of a node without jobs.

*port* = _PORT_
	The TCP and UDP port on which the nodes reach each other, the same on all of them. Default 7250. Takes
	effect on a restart of the daemon.

*map* = _FILE_
	Default _/etc/mosix/mosix.map_; see *mosix.map*(5).

*key* = _FILE_
	Default _/etc/mosix/cluster.key_. Must be readable by root alone.

# [CLUSTER]

*seeds* = _ADDRESS_[:_PORT_], ...
	Nodes that can be asked who is in the cluster: up to 16 IPv4 addresses, or names that _/etc/hosts_
	has. With seeds there need
	not be a map: a node that the map does not name joins with the number that it had before (kept
	in _/var/lib/mosix/node_), or *number* above, or one that the seeds find free; all others learn
	its number, address and name. The first node of such a cluster names itself. Default: none.

*mesh* = _N_
	Up to so many nodes all keep links to all. In a larger cluster a link is made when it is
	needed, and dropped after a minute without use. Default 16.

*same_trees* = _DIRECTORY_ ...
	Directories that hold the same files on all nodes, up to 8 with spaces between them; _/usr_ where
	all nodes have the same packages. Jobs of this node read them where they run instead of from here,
	which saves many programs most of their requests. Nothing checks that they are the same: a
	job sees, and may change, those of the node that it is on. For jobs each is a file system of
	its own, as if it were mounted there. A directory that is not there, or has a symbolic link on the
	way to it, does not count. Default: none.

*grace* = _SECONDS_
	For how long jobs outlive a node that is lost. After it, jobs of a lost home are frozen where
	they are; after twice as long they are killed, and 10 s later the home of a job gives it up if
	the node is lost where it runs. Whoever comes back before goes on. Default 120. It must be the
	same on all nodes.

# [GUESTS]

*max* = _N_
	How many jobs of other nodes may be on this node at a time; 0 = none. Default 100. If there are
	more when the number is lowered, those above it leave, to other nodes or home.

*classes* = _N_ ...
	Which classes of jobs (*mosix-run*(1) *--class*) of other nodes may come by themselves: numbers
	from 0 to 7 with spaces between them, where 0 stands for jobs without a class. Default: all.

*owner_first* = *yes* | *no* (or *true*, *on*, *1* and *false*, *off*, *0*, as everywhere)
	With *yes*, jobs of other nodes leave one after another when what this node's own users run has to
	wait for a CPU, and none come while that takes half of the CPUs. Default *no*: all are equal.

# [USERS]

Limits for the jobs of each user on this node, wherever their home is; all jobs of a user count together.
Root has none. They hold for jobs that start or arrive here while there is any limit; new numbers count at
once after a reload. They need the controllers *memory*, *pids* and *cpu* of control groups v2.

*memory* = _MIB_
	How much memory. What exceeds it is killed by the kernel (OOM), as in any control group. Default 0: no
	limit.

*processes* = _N_
	How many processes and threads; more cannot be forked. Default 0: no limit.

*cpus* = _PERCENT_
	How much CPU time, in percent of one CPU: 250 is two and a half. Default 0: no limit.

# [BALANCE]

*enabled* = *yes* | *no*
	Whether jobs are placed and moved by their cost. Default *yes*. With *no*, jobs start at home
	unless their user says otherwise, and none leaves for the sake of load; when memory runs out
	or the node is drained they leave all the same. *mosixctl balance off* does the same without a
	change of the file.

*home_threshold* = _LOAD_
	New jobs stay at home as long as the load of this node is below this, in units of which 100 are
	one full process on one CPU of standard speed. Default 50.

*residency* = _SECONDS_
	How long a job stays at least where it came, unless memory runs out or it must leave.
	Default 1.

*hysteresis* = _PERCENT_
	By how much what a move gains must exceed what it costs. Default 30.

*memory_reserve* = _MIB_
	How much memory is to stay free on this node: below that, jobs leave. 0 stands for 5 %, at
	least 64 MiB. That is the default.

# [MOVES]

*live* = *yes* | *no*
	Whether the memory of a job is copied to the other node while the job still runs, so that it stands still
	only for what it has changed last. With *no* it stands still for all of its memory. Counts for jobs whose
	home is this node; *mosixctl migrate --mode* decides for one move. Default *yes*.

*bandwidth* = _MBITS_
	Limit the copy to this many Mbit/s, for each job that leaves this node. The limit counts compressed bytes,
	and does not apply while the job stands still. 0 means no limit. Default 0.

*downtime* = _MILLISECONDS_
	The copy ends when the job has written so little meanwhile that the rest is sent in this time, or when the
	rest does not shrink any more. Then the job stands still until the rest is sent, and until its processes are
	saved and restored. Default 30.

# [FILES]

*guard_opens* = *yes* | *no*
	Two programs damage a file if they map it on different nodes without locks. Linux 6.14 can refuse such a mapping
	to this node's programs on ext4, xfs and btrfs. With *yes*, other kernels and file systems refuse to open the file for
	reading and writing (EPERM) while another node has it mapped. That also hits programs that would not map it.
	Counts for files that other nodes open from then on; see *mosix-consistency*(7). Default *no*.

# [METRICS]

*listen* = _ADDRESS_:_PORT_ | *off*
	Serve the numbers of *mosixctl metrics* by HTTP at _/metrics_, for Prometheus, on that IPv4
	address and port, like _127.0.0.1:9251_. Everybody who reaches it can read them. Default *off*.
	An example for Prometheus and a dashboard for Grafana are in doc/metrics of the sources.

# [LOG]

*level* = *error* | *warning* | *info* | *debug*
	What is logged. Default *info*.

# EXAMPLE

```
[guests]
max = 20

[log]
level = warning
```

# SEE ALSO

*mosixd*(8), *mosix.map*(5)
