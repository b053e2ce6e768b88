mosixctl(1)

# NAME

mosixctl - inspect and control the jobs and nodes of a MOSIX cluster

# SYNOPSIS

*mosixctl* _COMMAND_ [_OPTION_...] [_ARG_...]

# DESCRIPTION

*mosixctl* sends requests to the daemon of this node (*mosixd*(8)), which contacts other nodes as
needed. Users can see and control their own jobs. Root can see and control all jobs.

On any node, you can specify a job by its number, such as *1.17*. You can also give the ID of a
process on this node: either the job's *mosix-run*(1) or, if the job runs here, any of its
processes.

Commands that take several jobs accept *--waiting*, *--name* and *--user* instead. They then act on
your jobs of this home that match all these options when the command begins. If none matches, they
fail, except for *wait*, which warns if no ended job has that name either. The same options
filter the list of *ps*.

# COMMANDS

*status* [*-j*]
	Show the state of this node: its daemon, kernel, load, memory and number of jobs.

*nodes* [*-jlA*] [*--history*] [*-w* [_SECONDS_]]
	List the nodes of the cluster. An asterisk marks this node.

	STATE is alive, suspect (the node does not answer), dead, left (it left in an orderly way),
	unknown (it has never been heard from) or unlinked (it is alive, but this node has no
	connection to it). A load of 1.00 means one busy process on each CPU of a standard machine.
	SPEED is the speed of each CPU, where 1 is the standard CPU. CPUS and MEMORY are the
	resources that the node may use. AGE is the age of these figures.

	VERSION is the version of the node's running *mosixd*, or "-" if it is not known yet. For a
	node that is down, it is the last known one. Without a link to the node, a new version
	appears a few seconds after the upgrade. Release 0.2.0 calls itself 0.1.0. This column
	appears on a terminal, or with *-l*. Without it, NOTES names each version that differs from
	this node's.

	NOTES lists the node's restrictions: "no guests", "full" (it has its maximum number of
	guests), "draining", "no moves", "owner busy", "memory low" and "no balancing". It also
	explains why the node is not linked, or why jobs cannot move there.

	With *-w*, refresh the list every second, or every _SECONDS_, until you press *q*. If the
	output is not a terminal, print the list repeatedly.

	On a narrow terminal, *nodes*, *ps* and *top* omit the less important columns. They never
	omit columns selected with *-o*, nor VERSION while the nodes' versions differ.

*usage* [*-j*] [*--by* _KEYS_] [*--since* _TIME_] [*--until* _TIME_]
	Sum the number, CPU time and memory time of your ended jobs in the whole cluster; root sees
	all users. Memory time is resident memory times its duration: 2 GiB for three hours are
	6 GiB h. Each home answers for its own jobs. If one does not, *usage* names it and exits
	with status 1.

	A job counts in the hour in which it ends, in the time zone of its home. Each node gets
	what the job has used there, and the last one counts the job. A family is one job, and so
	are all tries of a job. A lost job counts up to its last report.

	A home keeps about 50,000 sums. Beyond that, it joins the old hours of the users with the
	most sums into days, then into months, and then into the period *earlier*. It warns if
	*--since* or *--until* cuts through such a sum. Node *-* stands for jobs that ended on no
	node, and for sums that have lost theirs.

*nproc* [*-j*]
	Print how many tasks at a time keep the cluster busy, for *make -j* or *xargs -P* under
	*mosix-run --spread*. That is two for each usable CPU, and at most 1024. A part of a CPU
	counts as one. Nodes that are down or draining do not count, nor do other nodes that take no
	guests. If the daemon does not answer, *nproc* fails but still prints 1, because *make -j*
	without a number has no limit.

*ps* [*-jacelt*] [*-o* _FIELDS_] [*-s* _FIELD_]
	List the jobs whose home is this node and the jobs that run on it. With *-c* (*--cluster*),
	list the jobs of all nodes; if a node does not answer, list the jobs of the others and exit
	with status 1. With *-e* (*--ended*), list the detached jobs that ended within the last
	week, and how they ended; only *-a*, *-c*, *-l*, *-j*, *--name* and *--user* can be combined
	with it. *-a* includes the jobs of all users (root only), and *-l* shows more columns. *-o*
	selects columns from this table, separated by commas:

|[ *job*, *pid*, *user*
:< job number, process ID at home, owner
|  *name*, *command*, *cwd*
:  name, command line, current directory
|  *home*, *start*, *node*
:  home node, node where the job started, node where it runs now
|  *state*
:  current state of the job
|  *pcpu*, *pmem*, *rss*
:  CPU use in percent of one CPU, memory in percent of the node's memory, resident memory
|  *demand*
:  number of running or runnable tasks
|  *procs*, *cpu*, *elapsed*, *moves*
:  number of processes, CPU time, time since the start, number of moves
|  *net*, *netrate*
:  bytes sent and received, in total and per second (see below)
|  *address*, *ports*
:  IPv4 address of a job with its own network; its first four published ports
|  *weight*
:  a replica's weight for new connections: 100 for a standard CPU of its own, 0 while it is not
   ready
|  *parent*, *children*
:  the root of a child; the number of a root's living children
|  *priority*, *cpus*, *after*
:  these options of a job with *--queue*; *after* shows the first four jobs
|  *submitted*, *tries*
:  when such a job was queued; how often it has started
|  *declared*, *limit*
:  the job's *--memory* and *--time-limit*
|  *saved*, *unsaved*
:  with *--checkpoint-every*: when the job was last saved; why the last try has failed

	Waiting and parked jobs have no node. Only their home lists them, the waiting ones last.

	Only the job's home knows *address*, *ports* and *weight*. Without *-o*, *ps* adds the first
	two if a listed job has them.

	For a job with its own network, *net* and *netrate* count all packets that enter or leave
	the job, with their headers. For other jobs they count only TCP connections, because Linux
	has no such counters for UDP, and they may miss a connection that opens and closes within a
	second. Traffic through /mfs is not included.

	A job that was started with *mosix-run --spread* is the root of a family. It has one row,
	whose CPU use, memory, processes and traffic include those of its children on all nodes.
	With *-t*, each child has a row below its root, and each row shows only its own use. The CPU
	time of ended children always counts for the root. Only its home knows a family: other nodes
	list the children that run there as separate jobs.

	Inside a family, *ps* always lists that family's children. It shows the process IDs that
	the family sees, and none for the other jobs of this home.

*top* [*-atA*] [*-d* _SECONDS_] [*-o* _FIELDS_] [*-s* _FIELD_] [*-b*] [*-n* _N_]
	Show the same jobs and fields as *ps* on a full screen, with the highest CPU use first, and
	refresh every two seconds until you press *q*. Press *P* to sort by CPU, *M* by memory, *T*
	by time, *D* by demand, *N* by node and *J* by job number. The arrow and page keys scroll.
	*t* lists or hides the children of families. With *-b* or *-n*, print plain text for scripts.
	*top* and *mon* count all waiting jobs, but list only the oldest 500.

*mon* [*-A*] [*-d* _SECONDS_]
	Show each node as a bar on a full screen, and refresh every second. The bars show load
	(*l*), memory (*m*; the light part is free), capacity (*s*; CPUs times speed), guests with
	the node's own jobs stacked above them (*g*), or utilisation (*u*). *t* shows a table
	instead. Nodes that need attention are yellow. Dead nodes are red, and *d* hides them. Node
	names appear below the bars if they fit, and drained nodes are marked *draining*.

	The arrow keys, page keys, *Home* and *End* select a node, whose details appear below the
	bars. The display scrolls if not all nodes fit. *w* changes the width of the bars. *D*
	drains or undrains the selected node.

	*Tab* or *j* switches to the list of jobs. There, *Enter* asks for a node and moves the
	selected job to it, *b* brings the job home, *L* locks or unlocks it, *f* freezes or
	continues it, and *K* kills it. *o* changes the sort order. Children stand below their root.

	*h* shows help and *q* quits. In a UTF-8 locale, the bars are drawn with block characters.

*web* [*-jq*] [*-p* _PORT_]
	Print a secret address, and serve a live page of the cluster there (see *mosix-web*(7)).

*moves* [*-ja*] [*--last* _N_] [_JOB_]
	List the latest moves of your jobs in the whole cluster, or those of _JOB_. REASON is load,
	memory, owner, drain, files or room for a move by balancing. Otherwise it is request, bring,
	pull (the job needs its home), spread, park, resume, recover or unknown. A home keeps the
	last 64 moves of each job. It keeps those of 2,000 ended jobs, until *mosixd* restarts.

*migrate* [*-jq*] [*--mode* *live*|*stop*] [*--trace*] _PID_|_JOB_ _NODE_|*home*
	Move a job to _NODE_, which is a number, a name or an address. Print how long the job was
	frozen, how long the whole move took, and how much data was sent. On a terminal, also show
	the progress of the memory copy. Ctrl-C cancels the move unless the job is already frozen.
	Other signals end *mosixctl* but not the move. If the move fails, the job continues unharmed
	on its old node and *mosixctl* prints the reason.

*checkpoint* [*-jq*] _PID_|_JOB_ _FILE_
	Save a job to _FILE_ on its home node, with the permissions of the job's user. The job keeps
	running. *mosix-run --restore* starts a new job from the file (see
	*mosix-checkpoints*(7)). An existing _FILE_ is replaced only if it is a checkpoint. If _FILE_ is the
	job's *--checkpoint-file*, the checkpoint becomes part of that series. The command waits
	while the job starts, moves or is being saved. Ctrl-C cancels the checkpoint.

*checkpoint --verify* [*-jq*] [*--roll-back*] _FILE_
	Say whether you could restore _FILE_ on this node now, list the obstacles, and note what a
	restore would do to your files. The command changes nothing. The exit status is 1 if there is
	an obstacle.

*checkpoint --info* [*-j*] _FILE_
	Show the job, the processes and the files that _FILE_ holds. If it is damaged or another
	user's, the command may show only its unchecked header, and exits with status 1.

*wait* [*-jq*] _PID_|_JOB_...
	Wait for the jobs to end, and exit with the status of the last one. The status is 128 plus
	the signal number if a signal killed the job, 125 if the job was lost or its result is
	unknown, 127 if there is no such job, and 3 if no daemon runs on this node. The result of a
	detached job stays available for a week. The wait continues across a restart of *mosixd*.
	The status is 124 if the job has reached its time limit. If options choose the jobs, it is 0
	however they end; *ps --ended* shows their results.

	*wait* also prints the _notices_ of a detached job: the warnings that *mosix-run*(1) would
	have printed had it stayed, for the job or for its children. *explain* lists them too, and
	*ps --ended* adds them to the command, after a *#*. They do not change the status. A job
	keeps its first eight and its last eight.

*kill* [*-*_SIGNAL_] _PID_|_JOB_...
	Send a signal to the job's first process. _SIGNAL_ is a number or a name, and defaults to
	TERM. KILL ends all processes of the job. A replica may finish its requests first (see
	SERVERS in *mosix-run*(1)). A signal that would end a process ends a waiting job. Of
	several jobs, the waiting ones get the signal first, so they do not start in the others' room.

	If the first process ends after TERM, the others get TERM a second later. They then have ten
	seconds to end, as to write a restart file. With *mosix-run --wait-all* they run on instead,
	and get the next signal. If any process of a parked job handles TERM, the signal waits until
	the job resumes.

*explain* [*-j*] _PID_|_JOB_
	Report whether the job can move now and, if not, what prevents it. Then show what load
	balancing would do with the job now, followed by its earlier decisions. The figures are the
	saving on the current node if the job left, the cost on the best other node, the loads, the
	expected duration of the move, and how much slower the job runs away from its files or from
	the node that it talks to. The job moves when the saving exceeds the threshold. The exit
	status is 1 if the job cannot move.

	For a waiting or parked job, report what it waits for and who is ahead of it.
	For a detached job that has ended, report how; the exit status is 1. The notices of a
	detached job come last (see *wait*).

	The root of a family never moves; *explain* counts its children. For a child, it names the
	root. It advises *--spread* if several processes of another job wait for a CPU while other
	nodes have one free, unless the job has its own network, was restored, or must stay on its
	node.

*lock*, *unlock* [*-j*] _PID_|_JOB_...
	Keep jobs on their current node, or allow them to move again. A lock also prevents
	*migrate*.

*freeze*, *continue* [*-j*] _PID_|_JOB_...
	Stop all processes of the jobs, or resume them. A frozen job keeps its memory but uses no
	CPU. A waiting job that is frozen does not start.

*park* [*-j*] _PID_|_JOB_...
	Save the jobs to disk and free their memory. They stay parked until *continue* lets them go
	on where there is room, or until *migrate* resumes them on a given node. Like a stopped process,
	a parked job keeps its open files when they are renamed, replaced or removed.

*priority* [*-j*] _N_ _PID_|_JOB_...
	Set the priority of jobs that were started with *--queue* to _N_, from -100 to 100 (see THE
	QUEUE in *mosix-run*(1)).

*bring* [*-jqaW*] [_NODE_]
	Move your jobs whose home is _NODE_ back to that node. With *-a*, move the jobs of all users
	(root only).

*mfs* [*-j*]
	Show the state of the cluster file system on this node: its mounts, the share of operations
	that did not wait for another node, the nodes whose files this node uses, and the nodes that
	use this node's files. STATE is _up_, _down_, or _uncached_ while nothing is delegated.
	EARLY counts the writes that were acknowledged before they reached the other node, and
	UNSENT shows how many of their bytes are still in flight. DIRS and FILES count the current
	delegations. The figures are up to a second old, and are reset when a file system process
	restarts.

*metrics* [*--openmetrics*]
	Print this node's metrics in the Prometheus text format, as read by *promtool* and the
	textfile collector. _doc/manual/metrics.md_ lists them. Set *[metrics] listen* in
	*mosixd.conf*(5) to let Prometheus fetch them.

	The last line is *# EOF*.

*init* [*-jq*] [*--address* _ADDRESS_]
	Make this machine the first node of a new cluster. The command creates the key, starts
	*mosixd*(8) and mounts /mfs. It also enables both at boot, /mfs through a line in
	_/etc/fstab_. It keeps any existing key, map, seeds or fstab line, so you can run it again
	after a failure. The other nodes reach this machine at _ADDRESS_, which defaults to the
	address that the machine uses for outgoing traffic. Root only.

*join* [*-jq*] [*--address* _ADDRESS_] [*--token*] [_USER_@]_HOST_
	Add this machine to the cluster that _HOST_ belongs to, and set it up as *init* does. The
	command fetches the key over *ssh*(1), either as root or as a _USER_ who can run *sudo*(8)
	on _HOST_ without a password. With *--token*, it reads a token printed by *invite* from
	standard input and fetches the key over the cluster's port instead. If the cluster has its
	own port, _grace_ or map, *join* copies them to this machine. A machine that belongs to
	another cluster must *leave* it first. Root only.

*leave* [*-jq*] [*--force*] [_NODE_]
	Remove this machine from its cluster permanently. The command moves the jobs of other nodes
	away, unmounts /mfs, stops and disables *mosixd*, and deletes the key. It renames the map to
	_mosix.map.old_. In _mosixd.conf_, it disables _seeds_, and also the port and _grace_ if
	*join* wrote them. Root only.

	The command fails, and the machine remains a node, if jobs started here still run or wait,
	if jobs of other nodes cannot leave, or if files below /mfs are in use. With *--force*, it
	ends those jobs instead; jobs that can leave still do. No job can leave while *mosixd* is
	not running, so start it first.

	Anyone who was root on this machine may have a copy of the key. If that is a concern, create
	a new key for the remaining nodes.

	With _NODE_, make the cluster forget a node that is gone and cannot announce this itself.
	You must also remove a departed node from every map that lists it (see *mosix.map*(5)). The
	exit status is 1 if a map still lists the node.

*check* [*-jq*]
	Query all nodes, and report each problem in the cluster with its remedy. The command checks
	that the nodes answer, that their TCP and UDP ports are reachable in both directions, and
	that keys, clocks, user IDs and cluster-wide settings match. It also checks *criu*(8), and
	which nodes have CPUs that let them exchange jobs. It finds firewalls that block the
	networks of jobs, and processes that still run old code after an upgrade. Hints point out
	things that work but may be surprising. The exit status is 1 if there is a problem. Root
	only.

*invite* [*-jq*] [_NAME_ [_ADDRESS_]]
	Print a token that lets one machine *join* the cluster. The token works once, and expires
	after an hour or when *mosixd* restarts. Keep it secret: whoever uses it first gets the key,
	and with it root access to all nodes. With *-q*, print only the token. _NAME_ and _ADDRESS_
	identify the joining machine, if you know them. If this node is its own only seed, the
	command adds the current nodes and the joining machine to its seeds. Root only.

*invite* *--print-key* [_NAME_ [_ADDRESS_]]
	Print, as JSON, the data that a machine needs to join the cluster: the key, node addresses
	and a free node number. *join* runs this command over ssh. It refuses to print to a
	terminal.

*keygen* [*-f* _FILE_]
	Create a new cluster key in _/etc/mosix/cluster.key_ or in _FILE_. The command never
	replaces an existing file. All nodes need the same key.

*config check* [*-j*] [_FILE_]
	Check _/etc/mosix/mosixd.conf_ or _FILE_, the map and the key that it names, and
	_/etc/mosix/exports_. Each error is reported with its file and line. This command works
	without a daemon.

*help* [_COMMAND_]
	List the commands, or explain _COMMAND_ as its *--help* option does. For an unknown command
	or option, *mosixctl* suggests the closest match.

## Nodes

Only root can use these commands. _NODE_ is a number, name or address, and defaults to this node.
The settings persist when the daemon restarts; *expel* is a one-time action and does not.

*drain* [*-jqW*] [_NODE_]
	Move all jobs off the node, including those started there, and accept no jobs until
	*undrain*. Use this before maintenance or before you remove the machine. The command waits
	until all jobs have left, and shows how many remain. If no node can currently take a job, it
	lists the job on standard error with the obstacle on each node; the job leaves as soon as a
	node can take it. Interrupting *mosixctl* ends only the wait, not the drain.

	The exit status is 1 if all remaining jobs are held, which means that they are locked, are
	bound to the node, or have failed to move three times. It is also 1 if switching the node
	off would end jobs because their *mosix-run* runs there. The node's detached jobs would wait
	for it to return. The jobs in its queue go on starting on other nodes, but not while it is
	down; *drain* says how many there are.

*undrain* [*-jq*] [_NODE_]
	End a drain, so that the node accepts jobs again.

*expel* [*-jqW*] [_NODE_]
	Move the node's guests to other nodes or to their homes, and wait as *drain* does. No guests
	arrive automatically until all have left or the remaining ones are held. *unblock* cancels
	this command.

*block*, *unblock* [*-jq*] [_NODE_]
	Refuse new guests, or accept them again. Guests that are already on the node can stay.

*stay*, *unstay* [*-jq*] [_NODE_]
	Stop the jobs whose home is this node from leaving it automatically, or allow that again.
	Jobs that are already on other nodes can stay there, and *migrate* still works.

*speed* [*-jq*] [_NODE_] _VALUE_
	Set the speed of the node's CPUs. 10000 is the standard CPU, and 0 selects the measured
	speed.

*balance* [*-jq*] *on*|*off* [_NODE_]
	Set whether jobs leave the node, or come to it, because of load. With *off*, they still
	leave when memory runs out.

# OPTIONS

*-j*, *--json*
	Print results and errors as JSON (see JSON below).

*-a*, *--all*
	*ps*, *top*, *moves*, *bring*: include the jobs of all users.

*-c*, *--cluster*
	*ps*: list the jobs of all nodes.

*-t*, *--tree*
	*ps*, *top*: list the children of each family below their root. In a sorted list, a family
	takes the place of the member that would come first.

*-e*, *--ended*
	*ps*: list detached jobs that have ended.

*--waiting*
	Choose the jobs that wait in the queue for their start.

*--max-waiting* _N_
	*ps*: consider only the oldest _N_ waiting jobs of each home.

*--name* _PATTERN_
	Choose the jobs whose name matches this shell pattern. '\*' matches all.

*--user* _USER_
	Choose the jobs of _USER_ instead of your own (root only).

*-w*, *--watch*
	*nodes*: refresh the list until you press *q*.

*--history*
	*nodes --json*: add the last ten minutes of up to 1024 nodes, since this *mosixd* started.

*--last* _N_
	*moves*: list up to _N_ moves instead of 64, and at most 1000.

*-p*, *--port* _PORT_
	*web*: listen on this port instead of a free one.

*-d*, *--delay* _SECONDS_
	*top*, *mon*: set the time between updates. It may have a unit, as in _500ms_ or _2m_.

*--openmetrics*
	*metrics*: print the same samples in the format OpenMetrics 1.0.

*-b*, *--batch*
	*top*: print plain text for scripts.

*-n*, *--count* _N_
	*top*: print _N_ updates.

*-A*, *--ascii*
	*nodes*, *top*, *mon*: use only ASCII characters, whatever the locale.

*-l*, *--long*
	*nodes*, *ps*: show more columns.

*-o*, *--fields* _FIELDS_
	*ps*, *top*: show these columns.

*-s*, *--sort* _FIELD_
	*ps*, *top*: sort by this field. *-*_FIELD_ sorts in descending order.

*-q*, *--quiet*
	*migrate*, *init*, *join*, *leave*, *check* and the node commands: print nothing on success.
	*init* and *join* still print problems of the cluster. *wait*: do not report a job's notices,
	why it has failed, or that *mosixd* is down. *invite*, *web*: print only the token or the
	address.

*--verify*, *--info*
	*checkpoint*: examine a file instead of saving a job.

*--roll-back*
	*checkpoint --verify*: assume that option of *mosix-run*(1).

*--trace*
	*migrate*: print the duration of each step on each node.

*--mode* *live*|*stop*
	*migrate*: copy the job's memory while the job runs (*live*), or only after freezing it
	(*stop*). The default comes from _live_ in *mosixd.conf*(5).

*-B*, *--by* _KEYS_
	*usage*: print a row for each *user* (the default), *node*, and *hour*, *day*, *week* or
	*month*. Separate several keys by commas.

*-S*, *--since* _TIME_; *-U*, *--until* _TIME_
	*usage*: count only these hours. _TIME_ is like *2026-12*, *2026-12-31*,
	*"2026-12-31 18:00"*, *18:00*, *today*, *yesterday*, *7d* or *"2 weeks ago"*. *--until*
	includes the day or month that it names.

*-W*, *--no-wait*
	*drain*, *expel*, *bring*: start the operation and exit without waiting.

*-f*, *--file* _FILE_
	*keygen*: write the key to _FILE_.

*--address* _ADDRESS_
	*init*, *join*: set the address at which the other nodes reach this machine.

*--force*
	*leave*: end the jobs that prevent leaving, and unmount /mfs even if it is in use.

*--token*
	*join*: read a token from standard input instead of using ssh.

*--print-key*
	*invite*: print the key and everything else that a new node needs.

*-?*, *--help*
	List the commands. After a command, explain that command.

*-V*, *--version*
	Print the version.

# EXIT STATUS

|[ *0*
:< success
|  *1*
:  the request was refused or failed, and the reason was printed; *explain*: the job cannot move;
   *check*: there is a problem
|  *2*
:  the command line is invalid
|  *3*
:  no daemon runs on this node

*wait* exits with the status of the job, as described under COMMANDS.

# JSON

Fields keep their names and meanings, but new fields may be added. Job numbers are strings such as
"1.17". Sizes are in bytes, and loads are in hundredths.

A command that fails prints one object with the fields _error_ (the message that it also prints on
standard error) and _exit_status_.

*status* prints _version_ (of the daemon), _uptime_s_, _nodes_, _nodes_up_ and _self_, which is
either null or a node object as printed by *nodes*.

*nodes* prints an array _nodes_ of objects:

|[ *node*, *name*, *address*
:< number, name, address
|  *self*, *up*
:  true for this node; true if the node is linked
|  *state*, *incarnation*, *age_ms*
:  state as in the table; how often the node has announced anew that it is alive; age of the figures
   (null if unknown)
|  *problem*, *flags*
:  why the node cannot be used, or ""; the flags that the node announces
|  *load*, *runnable*, *speed*
:  load in hundredths; running or runnable tasks in thousandths; CPU speed, where 10000 is the
   standard CPU
|  *cpus*, *memory_bytes*, *memory_free_bytes*
:  the machine's CPUs, memory and free memory
|  *cpus_usable*, *memory_usable_bytes*
:  the CPUs (in thousandths) and memory that the node may use
|  *jobs*, *guests*
:  jobs whose home is the node; jobs of other nodes that run on it
|  *waiting*, *parked*
:  such jobs whose home is the node; 0 without a link to it
|  *kernel*, *criu*, *version*
:  the node's versions of Linux, criu and MOSIX; _version_ is "" if it is not known
|  *history*
:  with *--history*: the arrays _runnable_ and _memory_used_mib_, with a sample or null for each
   _step_ms_, the oldest first

*web* prints _url_ and _port_.

*moves* prints _missing_ as *ps --cluster* does, and an array _moves_, the oldest first. Its objects
have _job_, _name_, _uid_, _user_, _at_ms_ (since 1970), _from_ and _to_ (0 for a job on disk),
_reason_ and _text_. _downtime_usec_, _total_usec_ and _bytes_ are as for *migrate*, or null.

*usage* prints an array _usage_ and an object _total_, with _jobs_, _cpu_usec_ and
_memory_byte_seconds_. The rows also have the keys of *--by*: _period_ (null for *earlier*), _uid_
and _user_, and _node_. _exact_ is false if the sums cover more hours than were asked for, and
_missing_ is as for *ps --cluster*.

*nproc* prints _nproc_, and the numbers of _cpus_ and _nodes_ that it has counted.

*ps* prints an array _jobs_ of objects:

|[ *job*, *name*, *command*
:< number, name, command line
|  *pid*
:  process ID of the job's *mosix-run* at home, or 0 if unknown
|  *uid*, *user*
:  the job's owner
|  *home*, *node*, *start_node*
:  numbers of the home node, the current node and the node where the job started
|  *state*
:  waiting or parked (_node_ is then 0), starting, running, stopped, frozen, moving, killed,
   unreachable (the job's node is not linked),
   or ended (a guest has ended, but its home does not know yet)
|  *cpu_usec*, *rss_bytes*, *moves*
:  total CPU time of all processes, current memory, number of moves
|  *started*
:  start time in seconds since 1970; for a waiting job, the time when it was queued
|  *memory_declared_bytes*, *time_limit_s*
:  the job's *--memory* and *--time-limit*, or null
|  *cpus*, *priority*, *retries*, *after*
:  the options of a job with *--queue*; otherwise null, and an empty array
|  *submitted*, *tries*
:  when such a job was queued, in seconds since 1970; how often it has started
|  *saved*, *save_problem*
:  the time of the last checkpoint in its series; why the last try has failed; or null
|  *lock*, *frozen*
:  whether the job is locked to its node; whether it is frozen
|  *used*, *demand*
:  CPUs that the job gets; running or runnable tasks (both in thousandths)
|  *net_bytes*, *net_rate*
:  bytes sent and received on all nodes, in total and per second
|  *address*, *address6*
:  IPv4 and IPv6 address of a job with its own network, or null
|  *ports*
:  an array of the published ports, with _host_address_ (null for all addresses), _host_port_,
   _port_ (of the job) and _protocol_ (tcp or udp)
|  *weight*
:  weight of a replica, or null
|  *spread*, *parent*, *children*
:  whether the job was started with *--spread*; the job number of a child's root, or null; the number
   of a root's living children, which follow it in the array with *--tree*
|  *processes*, *cwd*, *memory_total_bytes*
:  number of processes; current directory; memory of the node where the job runs

With *--cluster*, an additional array _missing_ lists the nodes that did not answer. Its objects
have _node_, _name_ and _text_ (the reason). With *--max-waiting*, _waiting_ counts all waiting jobs.

*ps --ended* and *wait* print an array _jobs_ of objects:

|[ *job*, *name*, *command*, *uid*, *user*
:< as above
|  *home*, *node*
:  numbers of the home node and of the node where the job last ran
|  *exit_status*
:  the status that *wait* returns for the job
|  *signal*
:  number of the signal that killed the job, or null
|  *lost*, *problem*
:  true if the job was lost instead of ending by itself; why it was lost, could not start or was
   ended by MOSIX, or null
|  *timed_out*
:  true if its time limit has ended the job
|  *notices*
:  an array of messages (see *wait*)
|  *cpu_usec*, *moves*
:  as above
|  *max_rss_bytes*
:  peak memory, or null if it is not known
|  *started*, *ended*
:  start and end time in seconds since 1970

A home keeps all of these fields for each user's last 1,000 jobs. For the last 200,000, *wait* still
knows the user, the node, and when and how the job ended; the other fields are 0 or empty.

*wait* adds _ok_ and _text_. _ok_ is true if the result is known, even if the job failed or was lost.
If the result of a job is unknown, _ok_ is false and _text_ gives the
reason. The only other fields are then _job_ (as given on the command line) and _exit_status_.

*migrate* prints _job_, _from_ and _to_ (node numbers, or null if unknown), _downtime_usec_,
_total_usec_, _bytes_, and an array _warnings_ if there are any.
*--trace* adds an array _steps_ of objects with _node_, _step_ (the
action), _at_usec_ (the time since the move was requested, by the clock of the job's home) and
_took_usec_ (the time since the previous step on the same node).

*checkpoint* prints _file_, _downtime_usec_, _total_usec_ and _bytes_ (the size of the file).

*checkpoint --verify* prints _file_, _restorable_ and the arrays _obstacles_ and _notes_. Their
objects have _check_ (seal, base, home, groups, node, job, network, memory, mounts, init or files)
and _text_.

*checkpoint --info* prints _file_, _bytes_, _format_, _saved_ (seconds since 1970), _criu_, _job_,
_home_, _uid_, _user_, _command_, _cwd_, _base_ (a file name or null), _memory_bytes_ and the arrays
_children_ (file names), _processes_ (names), _obstacles_ and _files_. Each file has _name_, _bytes_,
_written_ and _kept_ (the checkpoint holds its contents).

*explain* prints _movable_, an array _reasons_ of messages, and an array _decisions_. For a job
with *--checkpoint-every*, it adds the message _checkpoint_. For a member of a family, or to
advise *--spread*, it adds the message _family_. A root has no decisions. The first decision is the
one that would be made now, and the others are past decisions:

|[ *at*
:< time in seconds since 1970; null for the decision that would be made now
|  *reason*, *stays*, *text*
:  the reason as one word; whether the job stays; the outcome
|  *from*, *to*
:  node numbers
|  *cost_here*, *cost_there*, *threshold*
:  the saving on the current node; the cost on the other node; the value that the saving must exceed
|  *load_here*, *load_there*
:  loads in hundredths
|  *move_ms*, *downtime_ms*
:  expected duration of the move; the part of it in which the job would be frozen (null from an
   older node)
|  *age_needed_ms*
:  the age that the job must reach before the move pays off
|  *files_node*, *files_time*
:  the node whose files the job uses most or to which it talks most, or 0; the time that the job
   loses away from that node, as a share of its CPU work

*explain* also prints the array _notices_. For a job that has ended, it adds the object _ended_, as
printed by *ps --ended*.

For a waiting or parked job, *explain* adds an object _waiting_. It has _reason_ (after, cpus,
memory, turn, nodes or user), an array _messages_, _ahead_ (the number of jobs of the same user and
home that go first) and an array _jobs_ (those that it waits for, or the first ones ahead).

*lock*, *unlock*, *freeze*, *park*, *continue* and *priority* print an array _jobs_ of objects with
_job_ (as given on the command line), _ok_ and _text_ (the reason for a failure).

*drain*, *bring* and the other node commands print _node_ (null for this node) and _text_. Commands
that move jobs add:

|[ *done*, *left*
:< number of jobs that have moved; number that remain
|  *waited*
:  false with *-W*, in which case jobs may still be moving
|  *stays*
:  an array of up to 32 jobs that are not leaving, with _job_, _text_ (the reason) and _held_ (false
   if the job leaves as soon as a node can take it)

If *drain* has waited, it also reports what switching the node off would do to the node's own jobs.
_ending_ is an array of up to 32 jobs that would end, with _job_, _held_ and _text_. _waiting_ is
the number of detached jobs that would wait for the node, and _queued_ that of the jobs in its
queue. *drain*, *expel* and *bring* print all of this even when they are interrupted.

*init*, *join* and *leave* print _changed_ (false if nothing needed to change) and an array _steps_
of objects with _step_, _changed_ and _text_. *init* and *join* add _node_, _name_, _address_,
_nodes_ (the number of linked nodes) and _problems_ (as for *check*).

*invite* prints _token_, _address_ (of this node) and _seconds_ (how long the token is valid).

*check* prints _ok_, _nodes_ (their number) and the arrays _problems_ and _hints_. Their objects
have _check_ (nodes, ports, keys, clocks, users, names, cpus, criu, boot, settings, firewall or
upgrade), _text_ and _remedy_.

*mfs* prints _mounts_ (paths), _operations_, _hits_ and the arrays _servers_ and _clients_. Their
objects have _node_, _connected_, _delegating_, _open_files_, _requests_, _read_bytes_ and
_written_bytes_. Servers also have _early_writes_, _unsent_bytes_ and _for_home_ (the home of the
jobs that use this connection, or null). Clients also have _delegated_directories_,
_delegated_files_ and _recalls_.

*config check* prints _ok_, an array _problems_ of messages, and the settings that it found:
_config_ (null if the file does not exist), _map_, _key_, _nodes_ (their number), _node_ (0 if the
node is identified by its address) and _port_.

# ENVIRONMENT

*MOSIX_CONTROL*
	The path of the daemon's socket. The default is _/run/mosix/control.sock_.

# EXAMPLES

```
ssh root@n4 mosixctl join n1
mosixctl migrate 1.17 n2
mosixctl migrate $! home
mosixctl mon
mosixctl drain n3 && ssh n3 reboot
mosixctl ps --json | jq -r '.jobs[] | select(.node != .home) | .job'
```

# SEE ALSO

*mosix*(7), *mosix-web*(7), *mosix-run*(1), *mosixd*(8), *mosixd.conf*(5), *mosix.map*(5)
