mosixctl(1)

# NAME

mosixctl - inspect and control the jobs and nodes of a MOSIX cluster

# SYNOPSIS

*mosixctl* _COMMAND_ [_OPTION_...] [_ARG_...]

# DESCRIPTION

*mosixctl* asks the daemon of this node (*mosixd*(8)), which contacts other nodes as needed. Users
see and control their own jobs, and root all jobs.

```
mosixctl ps                 # my jobs
mosixctl explain 1.17       # why does it wait, or stay?
mosixctl logs -f 1.17       # its output
mosixctl kill 1.17
mosixctl nodes              # the load of the cluster
mosixctl drain n3 && ssh n3 reboot
```

_JOB_ is a job's number, such as *1.17*, and works on any node. *1.17_5* is the task with index 5
of that array. _PID_ is a process on this node: the job's *mosix-run*(1) or, if the job runs here, any of its
processes. _NODE_ is a number, name or address.

Commands that take several jobs accept *--waiting*, *--name* and *--user* instead. They then act on
your jobs of this home that match all these options when the command begins. If none matches, they
fail; *wait* has its own rules. The same options filter the list of *ps*.

# COMMANDS

*help* [_COMMAND_]
	List the commands, or explain _COMMAND_.

## Looking at the cluster

*status* [*-j*]
	Show this node's daemon, kernel, load, memory and number of jobs.

*nodes* [*-jlA*] [*--history*] [*-w* [_SECONDS_]]
	List the nodes of the cluster. An asterisk marks this node.

	STATE is alive, suspect (it does not answer), dead, left (in an orderly way), unknown (never
	heard from) or unlinked (alive, but without a connection to this node). A load of 1.00 means
	one busy process on each CPU of a standard machine. SPEED is that of each CPU, where 1 is
	the standard. CPUS and MEMORY are what the node may use, and AGE is the age of these
	figures.

	VERSION is the last known version of the node's running *mosixd*, or "-". Without a link to
	the node, it lags a few seconds behind an upgrade. The
	column appears on a terminal or with *-l*; otherwise NOTES names each version that differs
	from this node's.

	GPUS says how many cards are free. NOTES lists the node's restrictions, such as "draining" or "full"
	(it has its maximum number of guests), and says why it is not linked or takes no jobs.

	If the CPUs differ, a list of their kinds follows, and says between which of them jobs can move. Scripts
	get that list and the column GPUS only with *-l*. On a narrow terminal, *nodes*, *ps* and *top* omit the
	less important columns.

*usage* [*-j*] [*--by* _KEYS_] [*--since* _TIME_] [*--until* _TIME_]
	Sum the number, CPU time and memory time of your ended jobs in the whole cluster; root sees
	all users. Memory time is a job's size times its duration: 2 GiB for three hours are
	6 GiB h. GPU sums the time for each card. If a home does not answer, *usage* names it
	and exits with status 1.

	A job counts in the hour in which it ends, in the time zone of its home. A family is one job, and so
	are all tries of a job. A lost job counts up to its last report. Each node gets what was used there; the
	node *-* stands for none or an unknown one.

	A home keeps about 50,000 sums. Beyond that, it joins old hours into days, months, and at last the
	period *earlier*.

*usage* [*-j*] *--now*
	Show how many jobs, CPUs, GPUs and memory each user holds on each node. Everybody sees all users. A job of
	the queue holds the CPUs that it has asked for, and any other job those that it keeps busy. A job
	holds the memory that it has declared or that it uses, whichever is more.

*nproc* [*-j*]
	Print how many tasks at a time keep the cluster busy, for *make -j* or *xargs -P* under
	*mosix-run --spread*. That is two for each usable CPU, and at most 1024. Nodes that are down,
	draining or closed to guests from here do not count. If the daemon does not answer, *nproc* fails but
	still prints 1, because *make -j* without a number has no limit.

*ps* [*-jacelt*] [*-o* _FIELDS_] [*-s* _FIELD_] [_PID_|_JOB_...]
	List the jobs whose home is this node and the jobs that run on it. Only their home lists
	waiting and parked jobs. With arguments, list only those jobs, and fail if one is missing.

	An array, a job with *--nodes* or a family (*mosix-spread*(7)) is one row that sums its members;
	*--tree* lists them. Other nodes than its home list a family's children as separate jobs. *-o* selects
	from these fields:

|[ *job*, *name*, *user*, *command*, *state*
:< number, name, owner, command line, state
|  *pid*, *cwd*
:  process ID at home, current directory
|  *home*, *start*, *node*
:  home, node where the job started, node where it runs now
|  *pcpu*, *pmem*, *rss*
:  CPU use in percent of one CPU, memory in percent of the node's memory, size with swapped pages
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
:  a child job's parent; a parent job's number of living children
|  *priority*, *cpus*, *after*
:  these options of a job with *--queue*; *after* shows the first four jobs
|  *gpus*, *index*
:  the GPUs of such a job on each node; the index of a task
|  *why*
:  what it waits for, in one word: see _reason_ of *explain* under JSON
|  *submitted*, *tries*
:  when such a job was queued; how often it has started
|  *declared*, *limit*
:  the job's *--memory* and *--time-limit*
|  *saved*, *unsaved*
:  with *--checkpoint-every*: when the job was last saved; why the last try has failed

	Only the job's home knows *address*, *ports* and *weight*. The CPU time of ended children counts for
	their parent. Inside a family, *ps* always lists its children, with the process IDs that they have there.

	For a job with its own network, *net* and *netrate* count all packets. For other jobs they count only
	TCP connections, and may miss those that last less than a second. They never include /mfs.

*top* [*-atA*] [*-d* _SECONDS_] [*-o* _FIELDS_] [*-s* _FIELD_] [*-b*] [*-n* _N_]
	Show the jobs and fields of *ps* on a full screen, with the highest CPU use first, and
	refresh every two seconds until you press *q*. *P* sorts by CPU, *M* by memory, *T* by time,
	*D* by demand, *N* by node and *J* by job number. The arrow and page keys scroll, and *t*
	lists or hides child jobs. *top* and *mon* count all waiting jobs, but list only the oldest
	500.

*mon* [*-A*] [*-d* _SECONDS_]
	Show each node as a bar on a full screen, and refresh every second. The bars show load
	(*l*), memory (*m*; the light part is free), capacity (*s*; CPUs times speed), guests with
	the node's own jobs stacked above them (*g*), or utilisation (*u*). *t* shows a table
	instead. Nodes that need attention are yellow. Dead nodes are red, and *d* hides them.
	Drained nodes are marked *draining*.

	The arrow keys, page keys, *Home* and *End* select a node, whose details appear below the
	bars, and *D* drains or undrains it. *w* changes the width of the bars.

	*Tab* or *j* switches to the list of jobs. There, *Enter* asks for a node and moves the
	selected job to it, *b* brings the job home, *L* locks or unlocks it, *f* freezes or
	continues it, and *K* kills it. *o* changes the sort order. *h* shows help, and *q* quits.

*web* [*-jq*] [*-p* _PORT_]
	Print a secret address, and serve a live page of the cluster there (see *mosix-web*(7)).

*moves* [*-ja*] [*--last* _N_] [_JOB_]
	List the latest moves of your jobs in the whole cluster, or those of _JOB_. REASON is load,
	memory, owner, drain, files or room for a move by balancing. Otherwise it is request, bring,
	pull (the job needs its home), spread, park, resume, recover or unknown. A home keeps the
	last 64 moves of each job. It keeps those of 2,000 ended jobs, until *mosixd* restarts.

## Controlling jobs

*migrate* [*-jq*] [*--mode* *live*|*stop*] [*--trace*] _PID_|_JOB_ _NODE_|*home*
	Move a job, and print its downtime, the duration of the move and the amount of data sent. A
	terminal also shows the progress. Ctrl-C cancels the move unless the job is already frozen;
	other signals end only *mosixctl*. If the move fails, the job continues on its old node.

*checkpoint* [*-jq*] _PID_|_JOB_ _FILE_
	Save a job to _FILE_ on its home, with the permissions of the job's user (see
	*mosix-checkpoints*(7)). The job keeps running. An existing _FILE_ is replaced only if it is
	a checkpoint. If _FILE_ is the job's *--checkpoint-file*, the checkpoint becomes part of
	that series. The command waits while the job starts, moves or is being saved. Ctrl-C cancels
	the checkpoint.

*checkpoint --verify* [*-jq*] [*--roll-back*] _FILE_
	List what would prevent a restore of _FILE_ on this node now, and what a restore would do to
	your files. The command changes nothing, and exits with 1 if there is an obstacle.

*checkpoint --info* [*-j*] _FILE_
	Show the job, the processes and the files that _FILE_ holds. If it is damaged or another
	user's, the command may show only its unchecked header, and exits with status 1.

*logs* [*-fj*] _PID_|_JOB_
	Print the output file of a detached job, also for a week after its end, and on any node.

*wait* [*-jq*] _PID_|_JOB_...
	Wait for the jobs to end, even across a restart of *mosixd*. Exit with 0 if all have succeeded,
	and otherwise with the status of the last one that has not. That is 128 plus the signal number
	if a signal killed the job, 124 if it reached its time limit, 125 if it was lost or its result
	is unknown, 127 if there is no such job, and 3 if no daemon runs on this node. A job's result
	stays available for a week.

	Without *--waiting*, *--name* also counts the jobs of that name that have ended in the last week. So an
	old failure makes it fail: use a new name for each run. If no job has the name, the status is 127. The other options choose only jobs
	that have not ended.

	*wait* also prints the _notices_ of a detached job: the warnings that *mosix-run*(1) would have
	printed. *explain* and *ps --ended* show them too. A job keeps its first eight and its last eight.

*kill* [*-*_SIGNAL_] _PID_|_JOB_...
	Send a signal to the job's first process. _SIGNAL_ is a number or a name, and defaults to
	TERM. KILL ends all processes of the job. A replica may finish its requests first (see
	SERVERS in *mosix-run*(1)). A signal that would end a process ends a waiting job. Of
	several jobs, the waiting ones get the signal first, so they do not start in the others' room.

	PROCESSES in *mosix-run*(1) says what becomes of the other processes after TERM. If any
	process of a parked job handles TERM, the signal waits until the job resumes.

*explain* [*-j*] _PID_|_JOB_
	Report whether the job can move now and, if not, what prevents it; the exit status is then
	1. Then show what balancing would do with the job, and what it has decided before.

	For a waiting or parked job, report what it waits for and who is ahead of it. For a detached job that
	has ended, report how, and exit with 1. For a family, count the processes that could not leave.

*lock*, *unlock* [*-j*] _PID_|_JOB_...
	Keep jobs on their node, even against *migrate*, or let them move again.

*freeze*, *continue* [*-j*] _PID_|_JOB_...
	Stop all processes of the jobs, which keep their memory, or resume them. A waiting job that
	is frozen does not start.

*park* [*-j*] _PID_|_JOB_...
	Save the jobs to disk and free their memory. They stay parked until *continue* lets them go
	on where there is room, or until *migrate* resumes them on a given node. Like a stopped process,
	a parked job keeps its open files when they are renamed, replaced or removed.

*priority* [*-j*] _N_ _PID_|_JOB_...
	Change the *--priority* of jobs from the queue (see *mosix-run*(1)).

*bring* [*-jqaW*] [_NODE_]
	Move your jobs whose home is _NODE_ back to that node.

## Monitoring

*mfs* [*-j*]
	Show this node's mounts of the cluster file system, the share of operations that did not
	wait for another node, the nodes whose files it uses, and those that use its files. STATE is
	_up_, _down_, or _uncached_ while nothing is delegated. EARLY counts the writes that were
	acknowledged before they reached the other node, and UNSENT shows how many of their bytes
	are still in flight. DIRS and FILES count the current delegations. The figures are up to a
	second old, and are reset when a file system process restarts.

*metrics* [*--openmetrics*]
	Print this node's metrics in the Prometheus text format, ending with *# EOF*.
	_doc/manual/metrics.md_ lists them.

## Setting up

Only root can use *init*, *join*, *leave*, *check* and *invite*.

*init* [*-jq*] [*--address* _ADDRESS_]
	Make this machine the first node of a new cluster. The command creates the key, starts
	*mosixd*(8) and mounts /mfs. It also enables both at boot, /mfs through a line in
	_/etc/fstab_. It keeps any existing key, map, seeds or fstab line, so you can run it again
	after a failure.

*join* [*-jq*] [*--address* _ADDRESS_] [*--token*] [_USER_@]_HOST_
	Add this machine to the cluster that _HOST_ belongs to, and set it up as *init* does. The
	command fetches the key over *ssh*(1), either as root or as a _USER_ who can run *sudo*(8)
	on _HOST_ without a password. If the cluster has its own port, _grace_ or map, *join* copies
	them to this machine. A machine that belongs to another cluster must *leave* it first.

*leave* [*-jq*] [*--force*] [_NODE_]
	Remove this machine from its cluster permanently. The command moves the jobs of other nodes
	away, unmounts /mfs, stops and disables *mosixd*, and deletes the key. It renames the map to
	_mosix.map.old_. In _mosixd.conf_, it disables _seeds_, and also the port and _grace_ if
	*join* wrote them.

	The command fails while jobs of this home run or wait, guests cannot leave, or files below /mfs are in
	use. Guests can leave only while *mosixd* runs.

	Whoever was root on this machine may have a copy of the key; *mosixd*(8) says how to change
	it.

	With _NODE_, make the cluster forget a node that is gone and cannot announce this itself.
	You must also remove a departed node from every map that lists it (see *mosix.map*(5)). The
	exit status is 1 if a map still lists the node.

*check* [*-jq*]
	Report each problem in the cluster with its remedy, and exit with 1 if there is one; hints
	do not count. The nodes must answer, reach each other by TCP and UDP in both directions, and
	agree on keys, clocks, user IDs and cluster-wide settings. The command also checks
	*criu*(8), which CPUs can exchange jobs, firewalls that block the networks of jobs,
	SELinux and AppArmor, and processes that still run old code after an upgrade.

*invite* [*-jq*] [_NAME_ [_ADDRESS_]]
	Print a token that lets one machine *join* the cluster. The token works once, and expires
	after an hour or when *mosixd* restarts. Keep it secret: whoever uses it first gets the key,
	and with it root access to all nodes. _NAME_ and _ADDRESS_ identify the joining machine, if
	you know them. If _seeds_ lists only this node, the command adds the current nodes and the
	joining machine to its seeds.

*invite* *--print-key* [_NAME_ [_ADDRESS_]]
	Print the key, node addresses and a free node number as JSON, but not to a terminal. *join*
	runs this over ssh.

*keygen* [*-f* _FILE_]
	Create a cluster key in _/etc/mosix/cluster.key_ or in _FILE_, unless that file exists.

*config check* [*-j*] [_FILE_]
	Check _/etc/mosix/mosixd.conf_ or _FILE_, the map and the key that it names, and
	_/etc/mosix/exports_. This works without a daemon.

## Nodes

Only root can use these commands. _NODE_ defaults to this node. All but *expel* last beyond a
restart of the daemon.

*drain* [*-jqW*] [_NODE_]
	Move all jobs off the node, including those started there, and accept no jobs until
	*undrain*. The command waits until all jobs have left, and lists those that cannot go yet. An interrupt
	ends only the wait.

	The exit status is 1 if only _held_ jobs remain: those that are locked, are bound to the node, or have
	failed to move three times. It is also 1 if switching the node off would end jobs whose *mosix-run* runs
	there. The node's detached jobs and its queue would wait for it to return.

*undrain* [*-jq*] [_NODE_]
	End a drain.

*expel* [*-jqW*] [_NODE_]
	Move the node's guests to other nodes or to their homes, and wait as *drain* does. No guests
	arrive automatically until all have left or the remaining ones are held. *unblock* cancels
	this command.

*block*, *unblock* [*-jq*] [_NODE_]
	Refuse new guests, or accept them again. Present guests can stay.

*stay*, *unstay* [*-jq*] [_NODE_]
	Keep the node's own jobs from leaving it automatically, or allow that again. Those that have
	left can stay away, and *migrate* still works.

*speed* [*-jq*] [_NODE_] _VALUE_
	Set the speed of the node's CPUs. 10000 is the standard CPU, and 0 selects the measured
	speed.

*balance* [*-jq*] *on*|*off* [_NODE_]
	Set whether jobs leave the node, or come to it, because of load. With *off*, they still
	leave when memory runs out.

*end-user* [*-jq*] _USER_
	Kill the user's running, waiting and parked jobs on all nodes, and wait until they are over.
	No *--on-end* command, retry or recovery follows. _USER_ is a name or a UID. Close the account
	first, with *usermod -e 1* or by *[users] allow* in *mosixd.conf*(5), or the user can start new
	jobs. The exit status is 1 if jobs may be left, as on a node that is down; repeat the command
	when it is back.

*upgrade* [*-jqW*]
	Prepare the whole cluster for a release with another protocol (see _doc/manual/setup.md_).
	The command drains all nodes and parks the detached jobs. It names the other jobs, and waits
	for their end; an interrupt ends only the wait. If a waiting or parked job is not detached,
	the drain begins only after that job has started. The exit status is 1 if a node does not
	answer, or with *-W* if jobs are left.

*upgrade end* [*-jq*]
	Let all jobs go on, after the upgrade or instead of it. Run it on the node where you ran
	*upgrade*. Nodes that were drained before stay so, and frozen jobs stay parked until
	*continue*. If a node does not answer, the exit status is 1; repeat the command later.

# OPTIONS

COMMANDS shows which command takes which option.

*-j*, *--json*
	Print results and errors as JSON.

*-a*, *--all*
	Include the jobs of all users. Only root can see them: for others, *ps* exits with 1 if it has
	to leave some out.

*-c*, *--cluster*
	List the jobs of all nodes. If one is down or does not answer, list the others and exit with 1.

*-t*, *--tree*
	List child jobs below their parent. In a sorted list, a family takes the place of the member
	that would come first.

*-e*, *--ended*
	List how the detached jobs of the last week have ended. Only *-acjl*, *--name* and *--user*
	can be combined with it.

*--waiting*
	Choose the jobs that wait in the queue for their start.

*--max-waiting* _N_
	*ps*: consider only the oldest _N_ waiting jobs of each home.

*--name* _PATTERN_
	Choose the jobs whose name matches this shell pattern. '\*' matches all.

*--user* _USER_
	Choose the jobs of _USER_ instead of your own (root only).

*-w*, *--watch*
	Refresh the list every second, or every _SECONDS_, until you press *q*. Without a terminal,
	print it repeatedly.

*--now*
	With *usage*: show what running jobs hold.

*--history*
	With *--json*, add the last ten minutes of up to 1024 nodes, since this *mosixd* started.

*--last* _N_
	List up to _N_ moves instead of 64, and at most 1000.

*-p*, *--port* _PORT_
	Listen on this port instead of a free one.

*-d*, *--delay* _SECONDS_
	Set the time between updates, as in _500ms_ or _2m_.

*--openmetrics*
	Use the format OpenMetrics 1.0.

*-b*, *--batch*; *-n*, *--count* _N_
	Print plain text for scripts; with *-n*, only _N_ updates.

*-A*, *--ascii*
	Draw with ASCII characters even in a UTF-8 locale.

*-l*, *--long*
	Show more columns.

*-o*, *--fields* _FIELDS_
	Show these columns, separated by commas.

*-s*, *--sort* _FIELD_
	Sort by this field. *-*_FIELD_ sorts in descending order.

*-q*, *--quiet*
	Print nothing on success. *init* and *join* still print problems of the cluster. *wait*: do
	not report a job's notices, why it has failed, or that *mosixd* is down. *invite*, *web*:
	print only the token or the address.

*--verify*, *--info*
	See *checkpoint*.

*--roll-back*
	With *--verify*, assume that option of *mosix-run*(1).

*--trace*
	Print the duration of each step on each node.

*--mode* *live*|*stop*
	Override _live_ in *mosixd.conf*(5) for this move.

*-B*, *--by* _KEYS_
	Print a row for each *user* (the default), *node*, and *hour*, *day*, *week* or *month*.
	Separate several keys by commas.

*-S*, *--since* _TIME_; *-U*, *--until* _TIME_
	Count only these hours. _TIME_ is like *2026-12*, *2026-12-31*, *"2026-12-31 18:00"*,
	*18:00*, *today*, *yesterday*, *7d* or *"2 weeks ago"*. *--until* includes the day or month
	that it names.

*-W*, *--no-wait*
	Exit without waiting for the jobs.

*-f*, *--file* _FILE_
	Write the key to _FILE_.

*-f*, *--follow*
	With *logs*: wait until the job starts, and go on printing until it has ended.

*--address* _ADDRESS_
	Set the address at which the other nodes reach this machine. The default is the one that it
	uses for outgoing traffic.

*--force*
	End the jobs that prevent leaving, and unmount /mfs even if it is in use.

*--token*
	Read a token of *invite* from standard input, and fetch the key over the cluster's port
	instead of ssh.

*--print-key*
	See *invite*.

*-?*, *--help*
	Like *help*.

*-V*, *--version*
	Print the version.

# EXIT STATUS

|[ *0*
:< success
|  *1*
:  the request was refused or failed, and the reason was printed
|  *2*
:  the command line is invalid
|  *3*
:  no daemon runs on this node

COMMANDS gives further statuses, especially for *wait*.

# JSON

Fields keep their names and meanings, but new fields may be added. Job numbers are strings such as
"1.17". Sizes are in bytes, and loads in hundredths. Points in time are in seconds since 1970,
unless their name gives another unit. This lists the jobs that are away:

```
mosixctl ps --json | jq -r '.jobs[] | select(.node != .home) | .job'
```

A command that fails prints one object with the fields _error_ (the message that it also prints on
standard error) and _exit_status_.

*status* prints _version_ (of the daemon), _uptime_s_, _nodes_, _nodes_up_ and _self_, which is
either null or a node object as printed by *nodes*.

*nodes* prints an array _nodes_ of objects:

|[ *node*, *name*, *address*, *self*, *up*
:< number, name, address; true for this node; true if the node is linked
|  *state*, *incarnation*, *age_ms*
:  state as in the table; how often the node has announced anew that it is alive; age of the figures
   (null if unknown)
|  *problem*, *flags*
:  why the node cannot be used, or ""; the flags that the node announces
|  *load*, *runnable*, *speed*
:  load; running or runnable tasks in thousandths; CPU speed, where 10000 is the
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
|  *cpu_kind*, *cpu_moves_to*
:  the number of its kind of CPU in this output (null if unknown); the other kinds to which its
   jobs can move
|  *gpus*, *gpus_free*
:  an array of its cards, each with _model_; how many of them are free, or null if that is unknown
|  *history*
:  with *--history*: the arrays _runnable_ and _memory_used_mib_, with a sample or null for each
   _step_ms_, the oldest first

*web* prints _url_ and _port_.

*logs* prints _file_, its last 64 KiB as _text_, and _skipped_bytes_.

*moves* prints _missing_ as *ps --cluster* does, and an array _moves_, the oldest first. Its objects
have _job_, _name_, _uid_, _user_, _at_ms_ (since 1970), _from_ and _to_ (0 for a job on disk),
_reason_ and _text_. _downtime_usec_, _total_usec_ and _bytes_ are as for *migrate*, or null.

*usage* prints an array _usage_ and an object _total_, with _jobs_, _cpu_usec_, _gpu_usec_ and
_memory_byte_seconds_. The rows also have the keys of *--by*: _period_ (null for *earlier*), _uid_
and _user_, and _node_. _exact_ is false if the sums cover more hours than were asked for, and
_missing_ is as for *ps --cluster*. With *--now* it prints _missing_ and an array _holdings_, with
_node_, _uid_, _user_, _jobs_, _cpus_, _gpus_ and _memory_bytes_.

*nproc* prints _nproc_, and the numbers of _cpus_ and _nodes_ that it has counted.

*ps* prints an array _jobs_ of objects:

|[ *job*, *name*, *command*, *uid*, *user*, *cwd*, *moves*, *weight*
:< as in the table of *ps*; _weight_ may be null
|  *pid*
:  process ID of the job's *mosix-run* at home, or 0 if unknown
|  *home*, *node*, *start_node*
:  numbers of the home, the current node and the node where the job started
|  *state*
:  waiting or parked (_node_ is then 0), starting, running, stopped, frozen, moving, killed,
   unreachable (the job's node is not linked), ending (its *mosix-run* still writes output),
   or ended (a guest has ended, but its home does not know yet)
|  *cpu_usec*, *rss_bytes*, *processes*
:  total CPU time, current memory, number of processes
|  *started*
:  when the job started or, if it waits, was queued
|  *memory_declared_bytes*, *time_limit_s*
:  the job's *--memory* and *--time-limit*, or null
|  *cpus*, *priority*, *retries*, *after*
:  the options of a job with *--queue*; otherwise null, and an empty array
|  *gpus*, *nodes*, *why*, *index*
:  as in the table of *ps*, and the job's number of nodes; the last two may be null
|  *task_of*, *part_of*
:  the array of a task, and the job of a part; or null
|  *tasks*
:  null, or for an array an object with _count_, _running_, _waiting_, _ended_ and _failed_; an array's
   _state_ is waiting until it ends
|  *submitted*, *tries*, *saved*, *save_problem*
:  as in the table of *ps*, which calls the last one *unsaved*; or null
|  *lock*, *frozen*, *spread*
:  whether the job is locked to its node, is frozen, or was started with *--spread*
|  *used*, *demand*
:  CPUs that the job gets; running or runnable tasks (both in thousandths)
|  *net_bytes*, *net_rate*
:  bytes sent and received on all nodes, in total and per second
|  *address*, *address6*
:  IPv4 and IPv6 address of a job with its own network, or null
|  *ports*
:  an array of the published ports, with _host_address_ (null for all addresses), _host_port_,
   _port_ (of the job) and _protocol_ (tcp or udp)
|  *parent*, *children*
:  a child job's parent, or null; a parent job's number of living children, which follow it in the
   array with *--tree*
|  *memory_total_bytes*
:  memory of the node where the job runs

With *--cluster*, an additional array _missing_ lists the nodes that did not answer. Its objects
have _node_, _name_ and _text_ (the reason). With *--max-waiting*, _waiting_ counts all waiting jobs.

*ps --ended* and *wait* print an array _jobs_ of objects:

|[ *job*, *name*, *command*, *uid*, *user*, *cpu_usec*, *moves*, *started*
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
|  *max_rss_bytes*
:  peak memory, or null if it is not known
|  *ended*
:  when the job ended

A home keeps all of these fields for each user's last 1,000 successes and 1,000 failures. For the last
200,000 jobs, *wait* still knows the user, the node, and when and how the job ended; the other fields
are 0 or empty.

*wait* adds _ok_, which is true if the result is known, even if the job failed or was lost, and
_text_. For an unknown result, _text_ gives the reason, and the only other fields are _job_ (as
given on the command line) and _exit_status_.

*migrate* prints _job_, _from_ and _to_ (node numbers, or null if unknown), _downtime_usec_,
_total_usec_, _bytes_, and an array _warnings_ if there are any.
*--trace* adds an array _steps_ of objects with _node_, _step_ (the
action), _at_usec_ (the time since the move was requested, by the clock of the job's home) and
_took_usec_ (the time since the previous step on the same node).

*checkpoint* prints _file_, _downtime_usec_, _total_usec_ and _bytes_ (the size of the file).

*checkpoint --verify* prints _file_, _restorable_ and the arrays _obstacles_ and _notes_. Their
objects have _check_ (seal, base, home, groups, node, job, network, memory, mounts, init or files)
and _text_.

*checkpoint --info* prints _file_, _bytes_, _format_, _saved_, _criu_, _job_, _home_, _uid_, _user_,
_command_, _cwd_, _base_ (a file name or null), _memory_bytes_ and the arrays _children_ (file
names), _processes_ (names), _obstacles_ and _files_. Each file has _name_, _bytes_, _written_ and
_kept_ (the checkpoint holds its contents).

*explain* prints _movable_, an array _reasons_ of messages, and an array _decisions_. For a job
with *--checkpoint-every*, it adds the message _checkpoint_. For a member of a family, or to
advise *--spread*, it adds the message _family_. A parent job has no decisions. The first decision
is the one that would be made now, and the others are past decisions:

|[ *at*
:< the time; null for the decision that would be made now
|  *reason*, *stays*, *text*
:  the reason as one word; whether the job stays; the outcome
|  *from*, *to*, *load_here*, *load_there*
:  the two nodes and their loads
|  *cost_here*, *cost_there*, *threshold*
:  the saving on the current node if the job left; its cost on the best other node; the value that
   the saving must exceed
|  *move_ms*, *downtime_ms*
:  expected duration of the move; the part of it in which the job would be frozen
|  *age_needed_ms*
:  the age that the job must reach before the move pays off
|  *files_node*, *files_time*
:  the node whose files the job uses most or to which it talks most, or 0; the time that the job
   loses away from that node, as a share of its CPU work

*explain* also prints the array _notices_. For a job that has ended, it adds the object _ended_, as
printed by *ps --ended*.

For a waiting or parked job, *explain* adds an object _waiting_. It has _reason_ (after, cpus,
memory, gpus, turn, nodes, user or tasks), an array _messages_, _ahead_ (the number of jobs of the same user and
home that go first) and an array _jobs_ (those that it waits for, or the first ones ahead).

*lock*, *unlock*, *freeze*, *park*, *continue* and *priority* print an array _jobs_ of objects with
_job_ (as given on the command line), _ok_ and _text_ (the reason for a failure).

*end-user* prints _jobs_ (how many it has killed) and an array _missing_ of the nodes where some may
be left, with _node_, _name_ and _text_.

*upgrade* prints _ready_, the numbers of _parked_ and _waiting_ jobs, the array _missing_ with the
numbers of the nodes that did not answer, and the array _left_ with _job_ and _text_ (the reason).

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
have _check_ (nodes, ports, keys, clocks, users, names, cpus, criu, boot, settings, firewall,
upgrade, security or gpus), _text_ and _remedy_.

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

# SEE ALSO

*mosix*(7), *mosix-web*(7), *mosix-run*(1), *mosixd*(8), *mosixd.conf*(5), *mosix.map*(5)
