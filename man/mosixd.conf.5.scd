mosixd.conf(5)

# NAME

mosixd.conf - configuration of a MOSIX node

# SYNOPSIS

_/etc/mosix/mosixd.conf_

# DESCRIPTION

The file is optional. It consists of section names in brackets and lines of the form _key_ = _value_:

```
[guests]
max = 20        # a comment; ";" starts one too
owner_first = yes
```

Case does not matter in names, or in *yes* and *no*, for which you can also write *true* and *false*, *on* and
*off*, or *1* and *0*. The retired settings *change_log* and *late_pages* have no effect.

Sizes, times and rates may have a unit: _512M_ or _1.5 GiB_ (all powers of 1024); _500ms_, _1h30m_ or _1d_;
_100M_ or _1 Gbit/s_; _50%_. A plain number is in the unit that is given below.

After a change, run *mosixctl config check* and *systemctl reload mosixd*. After an error the old
settings stay.

# [NODE]

*number* = _N_
	The number of this node in the map. The default, 0, selects the node that has one of this
	machine's addresses. A change takes effect only when the daemon restarts while the node has
	no jobs.

*port* = _PORT_
	The TCP and UDP port on which the nodes reach each other. It must be the same on all nodes.
	A change takes effect when the daemon restarts. Default: 7250.

*map* = _FILE_
	The list of nodes; see *mosix.map*(5). Default: _/etc/mosix/mosix.map_.

*key* = _FILE_
	The cluster key. The file must be readable only by root. Default: _/etc/mosix/cluster.key_.

# [CLUSTER]

*seeds* = _ADDRESS_[:_PORT_], ...
	The nodes that this node asks for the members of the cluster: up to 16 IPv4 addresses or
	names from _/etc/hosts_. The first node of a cluster without a map lists itself. Default: none.

	A node that is not in the map gets its previous number, *number*, or a free one. It uses the address from
	which it reaches the first seed.

*mesh* = _N_
	Up to _N_ nodes keep links to each other. A larger cluster opens links on demand. Default: 16.

*same_trees* = _DIRECTORY_ ...
	Up to 8 directories, separated by spaces or commas, that hold the same files on all nodes.
	Jobs of this home read them on the node where they run, which spares home's link. *MOSIX does not check
	that the contents are the same*: a job sees, and may change, the files of the node that it is on. To a
	job, each directory looks like a separate file system. Its path must contain no symbolic link.
	Default: none.

*grace* = _SECONDS_
	How long jobs outlive a lost node. A job that has lost its home is frozen after this time, and killed after
	twice this time. Ten seconds after that, its home counts it as lost. A detached job is lost only after a week,
	unless it has *--retry* or can be recovered from a checkpoint. The value must be the same on all nodes. Default: 120.

# [GUESTS]

*max* = _N_
	How many jobs of other nodes may be here at a time; 0 allows none. If you lower it, the
	excess guests leave. Default: four for each CPU of this node, but at least 100.

*classes* = _N_ ... | *all* | *none*
	The classes of guests (see *--class* in *mosix-run*(1)) that may come to this node
	automatically. List numbers from 0 to 7, or ranges such as _0-3_. Default: *all*.

*owner_first* = *yes* | *no*
	With *yes*, guests leave one at a time when the programs of this node's own users have to
	wait for a CPU, and no guests arrive while those programs use half of the CPUs. Guests also
	give way to those programs, as if they had the nice value 19. Default: *no*.

# [USERS]

*strict* and *allow* say who may start jobs on this node, or move them here. Root is always admitted, and an
expired account never is.

If a user is no longer admitted, running jobs go on and can come home; *mosixctl end-user* ends them. Waiting,
parked and lost jobs do not start. A change of an account applies within a minute, and while the user database
does not answer, its last answer applies. A detached job of the queue or an *--on-end* command starts without the
groups that its user has lost meanwhile.

*strict* = *yes* | *no*
	A new installation has *yes* in its file. Default: *no*. With *yes*:

	- A user needs an account at home, and must pass the *account* rules in /etc/pam.d/mosix on
	  each node that knows the user. A password that is due does not matter. For Active Directory and
	  FreeIPA, see _doc/manual/nfs-and-ldap.md_.
	- A job does not get a group from which its user has been removed. A parked or lost job that has
	  such a group waits.
	- A caller in a sandbox is refused, root too, because its job would be free of the sandbox.
	  That includes a service that has namespaces, a system call filter, or fewer privileges than mosixd.
	- A user cannot undo root's *freeze* or *park*, move such a job, or raise a *priority* that root has set.

*allow* = _USER_, *@*_GROUP_, ...
	Only these users, and the members of these groups, may have jobs here. Give names or numbers.
	Put a name with blanks in quotes: *"@domain users"*. For a user who has no
	account on this node, give the UID. An empty list admits only root. Default: everybody.

The other settings limit the combined resource use of each user's jobs on this node, whatever their
home. Root is exempt. A changed limit applies at a reload, but not to jobs that came while no limit was set.
The limits need the *memory*, *pids* and *cpu* controllers of control groups. No setting limits how long a job runs.

*memory* = _MIB_
	Beyond this much memory, the kernel's OOM killer ends processes. Jobs under this limit get
	no swap, unless some of that user's were in the swap when you set it. Default: 0 (no limit).

*processes* = _N_
	The maximum number of processes and threads, including two of MOSIX in each job. Default: 0 (no limit).

*cpus* = _PERCENT_
	CPU time in percent of one CPU. Default: 0 (no limit).

# [QUEUE]

*binding* = *yes* | *no*
	With *yes*, a job of the queue gets at most the CPU time of its *--cpus* on this node. If it has
	declared *--memory*, it gets no more than that and no swap; beyond it, the kernel ends a process. A
	reload applies this to running jobs. Default: *no*.

	A job gets no limit on memory if it has *--spread*, or if it already exceeds the limit on arrival or at the
	reload. The processes that leave with *--spread* get no limit on CPU time either.

# [BALANCE]

*enabled* = *yes* | *no*
	With *no*, jobs start at home unless their user chooses a node, and leave only when memory runs out or
	the node is drained.
	Default: *yes*.

*home_threshold* = _LOAD_
	New jobs stay at home while the load of this node is below this value. 100 stands for a LOAD of
	1.00 in *mosixctl nodes*. Default: 50.

*residency* = _SECONDS_
	The minimum time that a job stays on a node after it arrives, unless memory runs out or the
	job must leave. Default: 1.

*hysteresis* = _PERCENT_
	The margin by which the gain of a move must exceed its cost. Default: 30.

*memory_reserve* = _MIB_
	The amount of memory to keep free on this node. Jobs leave when less is free. The default,
	0, means 5 % of the memory, but at least 64 MiB.

*memory_guard* = *yes* | *no*
	With *yes*, a node that is about to run out of memory and swap freezes or parks the jobs that grow, until
	there is room. With *no*, it thrashes, or the kernel's OOM killer ends a job. Default: *yes*.

*any_cpu* = *yes* | *no*
	With *yes*, the jobs of this home may use any kind of CPU, as with *--on all*. Use it if all programs are
	built for the least CPU of the cluster. See DIFFERENT CPUS in *mosix*(7). Default: *no*.

# [MOVES]

*live* = *yes* | *no*
	With *yes*, a move copies the job's memory while the job runs, and freezes it only for the
	latest changes. With *no*, the job is frozen throughout. This applies to the jobs of this
	home. Default: *yes*.

*bandwidth* = _MBITS_
	Limit the live copy to this many Mbit/s for each job that leaves this node. Default: 0 (no limit).

*downtime* = _MILLISECONDS_
	The live copy ends when the remaining changed memory can be sent in this time, or when it
	stops shrinking. The job's real downtime also includes saving and restoring its processes
	and their memory. Default: 30.

# [FILES]

*sealed_trees* = *yes* | *no*
	With *yes*, this node's new jobs read its _/usr_, _/etc_ and _/opt_ through a faster mount
	on other nodes, if their user can change nothing in that tree. The log names any file that
	prevents this. See "Files away from home" in *mosix*(7). Default: *yes*.

*kernel_fixes* = *yes* | *no*
	With *yes*, this node assumes that its kernel has the three fixes of FUSE that Linux 7.1.4 has: for resent
	requests (CVE-2026-64265), cached symbolic links, and the expiry of absent names. _doc/manual/versions.md_
	says what they bring. Set it only if your vendor confirms all three, and reboot. If one is missing, the node
	can crash, or programs can see wrong links and miss new files. Default: *no*.

*own_nfs* = *yes* | *no*
	With *yes*, a job of this home that starts on another node uses NFS directly, if both nodes mount the export
	at the same path. That is faster, but the job and its home may miss each other's new files for up to a minute, and
	they share no FIFOs or sockets there.

	If home mounts such an export, each job that starts elsewhere stays on its node, as with *mosix-run -L*. If you unlock
	and move the job, it may miss its own new files for a minute. The setting does not
	apply to jobs with *--spread*, or to an automounter's directories. Default: *no*.

# [NETWORK]

These settings apply to the jobs whose home is this node. See SERVERS in *mosix-run*(1).

*default* = *yes* | *no*
	With *yes*, *--net* is the default for new jobs. Default: *no*.

*pool* = _NETWORK_/_LENGTH_ | *off*
	The IPv4 addresses for jobs with their own network; _LENGTH_ is from 8 to 29. The first
	usable address is the _gateway_, at which the jobs reach this node. Choose a range that your
	site does not use; all nodes may have the same one. A new range takes effect when no job
	uses the old one. With *off*, this node cannot be the home of such jobs. Default: _10.213.0.0/16_.

*agent_check* = _ADDRESS_:_PORT_ | *off*
	Answer the agent checks of HAProxy on this IPv4 address and port, for example
	_127.0.0.1:9252_. Anyone who can reach the port can ask. Default: *off*.

## Agent checks

The client sends one line, or nothing to ask about this node:

*node* _NODE_
	Ask about any node, by number, name or address.

*job* _JOB_
	Ask about the jobs of this home that have this number or name, or that publish the TCP port
	given as *:*_PORT_. The weights of several jobs add up. If jobs of several users have the
	name, only the user of the oldest one counts.

The answer is one line:

|[ *up* _N_*%*
:< the weight; 100 means that a server gets a standard CPU to itself
|  *up 0%*
:  the node is being drained, or none of the jobs can take connections now
|  *down #*_REASON_
:  the node is unreachable, there is no such node or job, or the question is invalid

HAProxy multiplies a server's configured weight by the percentage:

```
backend web
    balance roundrobin
    default-server weight 100 agent-check
    default-server agent-addr 127.0.0.1 agent-port 9252
    server a 127.0.0.1:8081 agent-send "job :8081\\n"
    server b 192.168.1.12:80 agent-send "node n2\\n"
```

# [METRICS]

*listen* = _ADDRESS_:_PORT_ | *off*
	Serve *mosixctl metrics* to Prometheus by HTTP, at _/metrics_ on this IPv4 address and port,
	for example _127.0.0.1:9251_. Anyone who can reach the port can read the metrics. Default:
	*off*.

# [LOG]

*level* = *error* | *warning* | *info* | *debug*
	The least severe level to log; *err* and *warn* work too. Default: *info*.

# SEE ALSO

*mosixd*(8), *mosix.map*(5), *mosix-gateway*(8)
