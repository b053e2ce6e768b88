mosixctl(1)

# NAME

mosixctl - inspect and control the jobs and nodes of a MOSIX cluster

# SYNOPSIS

*mosixctl* _COMMAND_ [_OPTION_...] [_ARG_...]

# DESCRIPTION

Users see and control their own jobs, and root all jobs.

```
mosixctl ps                 # my jobs
mosixctl explain 1.17       # why does it wait, or stay?
mosixctl logs -f 1.17       # its output
mosixctl kill 1.17
mosixctl kill --name '*'    # all that I have started on this node
mosixctl nodes              # the load of the cluster
mosixctl drain n3 && ssh n3 reboot
```

_JOB_ is a job's number, such as *1.17*, and works on any node. *1.17_5* is task 5 of that array. Except for *moves*,
an ID of *sbatch* works too. So does the process ID of the job's *mosix-run*(1), or of any of its processes on this node.
_NODE_ is a number, name or address.

Commands that take several jobs accept *--waiting*, *--name* and *--user* instead. These choose among the jobs
whose home is this node. They also filter the list of *ps*.

# COMMANDS

*help* [_COMMAND_]
	List the commands, or explain _COMMAND_.

## Looking at the cluster

*status* [*-j*]
	Show this node's daemon, kernel, load, memory and number of jobs.

*nodes* [*-jlA*] [*--history*] [*-w* [_SECONDS_]]
	List the nodes. An asterisk marks this one. If the CPUs differ, a second list says between which
	kinds jobs can move.

	STATE is alive, suspect (it does not answer), dead, left, unknown (never heard from) or unlinked
	(alive, but not connected to this node). SPEED comes from a benchmark; a _standard CPU_ has 1. A LOAD of 1.00
	means one busy process for each standard CPU. CPUS and MEMORY are what the node may use, GPUS counts its
	free cards, and AGE is the age of these figures. NOTES says why a node takes no jobs.

	In a pipe or file, VERSION, GPUS and the second list appear only with *-l*.

*usage* [*-j*] [*--by* _KEYS_] [*--since* _TIME_] [*--until* _TIME_]
	Sum the number, CPU time, GPU time and memory time of your ended jobs in the whole cluster. A job
	that has 2 GiB for three hours uses 6 GiB h.

	A job counts in the hour in which it ends, in the time zone of its home. It counts once, even with
	*--spread* or *--retry*. A lost job counts up to its last report. To save space, a home merges old
	hours into days, then months, and at last the period *earlier*.

*usage* [*-j*] *--now*
	Show how many jobs, CPUs, GPUs and memory each user holds on each node. Everybody sees all users. A job
	holds the memory that it has declared or that it uses, whichever is more.

*nproc* [*-j*]
	Print how many tasks at a time keep the cluster busy, for *make -j* or *xargs -P* under
	*mosix-run --spread*. That is two for each usable CPU, and at most 1024. Without a daemon, *nproc* fails
	but still prints 1.

*ps* [*-jacelt*] [*-o* _FIELDS_] [*-s* _FIELD_] [_JOB_...]
	List the jobs whose home is this node, and those that run on it. An array, a job with *--nodes*, or
	a _family_ (a job with *--spread* and its children) is one row that sums its members. These are the fields:

|[ *job*, *name*, *user*, *command*, *state*
:< number, name, owner, command line, state
|  *pid*, *cwd*
:  process ID at home, current directory
|  *home*, *start*, *node*
:  home, node where the job started, node where it runs now
|  *pcpu*, *pmem*, *rss*
:  percent of one CPU, percent of the node's memory, size with swapped pages
|  *demand*
:  number of running or runnable threads
|  *procs*, *cpu*, *elapsed*, *moves*
:  number of processes, CPU time, time since the start, number of moves
|  *net*, *netrate*
:  bytes sent and received, in total and per second; without *--net*, only TCP counts, and brief
   connections may be missed
|  *address*, *ports*
:  address and first four published ports of a job with *--net*, at its home
|  *weight*
:  a replica's weight for new connections; 100 means a standard CPU of its own
|  *parent*, *children*
:  a child job's parent; a parent job's number of living children
|  *priority*, *cpus*, *gpus*, *after*, *declared*, *limit*
:  these options of *mosix-run*; the last two are *--memory* and *--time-limit*
|  *index*, *why*
:  the index of a task; what a job waits for
|  *submitted*, *tries*
:  when the job was queued; how often it has started
|  *saved*, *unsaved*
:  when the job was last saved; why the last checkpoint has failed

*top* [*-atA*] [*-d* _SECONDS_] [*-o* _FIELDS_] [*-s* _FIELD_] [*-b*] [*-n* _N_]
	Show a live list like that of *ps*. *P* sorts by CPU, *M* by memory, *T* by time, *D* by demand, *N* by
	node and *J* by job number. *t* lists child jobs, and *q* quits. *top* and *mon* list only the oldest
	500 waiting jobs, and may leave out jobs beyond the first 6,000.

*mon* [*-A*] [*-d* _SECONDS_]
	Show each node as a live bar. Nodes that need attention are yellow, and dead ones red. *Tab* switches
	to the jobs, which you can move, lock, freeze and kill there. *h* lists all keys, and *q* quits.

*web* [*-jq*] [*-p* _PORT_]
	Serve a live page of the cluster (*mosix-web*(7)).

*moves* [*-ja*] [*--last* _N_] [_JOB_]
	List the latest moves of your jobs, or those of _JOB_. For a move by balancing, REASON is load,
	memory, owner, drain, files or room. Otherwise it is request, bring, pull (the job needs its home),
	spread, park, resume, recover or unknown. A home keeps the last 64 moves of each job, and forgets
	ended jobs when *mosixd* restarts.

## Controlling jobs

*migrate* [*-jq*] [*--mode* *live*|*stop*] [*--trace*] _JOB_ _NODE_|*home*
	Move a job. If the move fails, the job continues on its old node. Ctrl-C cancels the move unless
	the job is already frozen.

*checkpoint* [*-jq*] _JOB_ _FILE_
	Save a job to _FILE_ on its home (*mosix-checkpoints*(7)). The job keeps running. An existing _FILE_ is
	replaced only if it is a checkpoint. Ctrl-C cancels the command.

*checkpoint --verify* [*-jq*] [*--roll-back*] _FILE_
	List what would prevent a restore of _FILE_ on this node, and what a restore would do to
	your files. The exit status is 1 if there is an obstacle.

*checkpoint --info* [*-j*] _FILE_
	Show the job, the processes and the files that _FILE_ holds.

*logs* [*-fj*] _JOB_
	Print the output file of a detached job, also for a week after its end.

*wait* [*-jq*] _JOB_...
	Wait for the jobs to end, even across a restart of *mosixd*. Exit with 0 if all have succeeded,
	and otherwise with the status of the last one that has not. That is 128 plus the signal number
	if a signal killed the job, 124 if it reached its time limit, 125 if it was lost or its result
	is unknown, and 127 if there is no such job. A result stays available for a week.

	*--name* also finds the jobs that have ended in that week, so use a new name for each run. The other
	options find no ended jobs, and neither does *--name* with *--waiting*.

	*wait* also prints the _notices_ of a detached job, which are the warnings that *mosix-run* would have
	printed. A job keeps its first eight and its last eight.

*kill* [*-*_SIGNAL_] _JOB_...
	Send a signal, by default TERM, to the job's first process. KILL ends all processes. Either ends a
	waiting job. If a parked job handles TERM, that signal waits until the job resumes.

*explain* [*-j*] _JOB_
	Say why a job is where it is: what prevents a move, what balancing would do, what the job waits for,
	or how it has ended. The exit status is 1 if the job cannot move.

*lock*, *unlock* [*-j*] _JOB_...
	Keep jobs on their node, even against *migrate*, or let them move again.

*freeze*, *continue* [*-j*] _JOB_...
	Stop all processes of the jobs, or resume them. A waiting job that is frozen does not start.
	For a running job that has outlived a reboot of its home, *continue* confirms that its files are whole (SHUTDOWN in
	*mosixd*(8)).

*park* [*-j*] _JOB_...
	Save the jobs to disk and free their memory, until *continue* or *migrate* resumes them.

*priority* [*-j*] _N_ _JOB_...
	Change the *--priority* of jobs from the queue.

*update* [*-j*] _OPTION_... _JOB_...
	Change *--time-limit*, *--memory* or *--checkpoint-every* of *mosix-run*(1) for waiting or running jobs, or add
	*--roll-back* or *--overwrite* for their recovery. The time limit may be *none*. *--at-once* _N_ sets the *%*_N_ of an
	array, and 0 lifts it.

	Once a job of the queue has started, only root can give it more time or memory. If a running job had no time limit,
	its time counts from now. A job that was started without checkpoints cannot get them.

*bring* [*-jqaW*] [_NODE_]
	Move your jobs whose home is _NODE_ back to that node.

## Monitoring

*mfs* [*-j*]
	Show whose files this node uses, and who uses its files. STATE is up, down or uncached. EARLY counts
	the writes that returned before they reached the other node, and UNSENT their bytes in flight.
	DIRS and FILES count what may be cached.

*metrics* [*--openmetrics*]
	Print this node's metrics for Prometheus; _doc/manual/metrics.md_ lists them.

## Setting up

Only root can use *init*, *join*, *leave*, *check* and *invite*.

*init* [*-jq*] [*--address* _ADDRESS_]
	Make this machine the first node of a new cluster. The command creates the key, starts
	*mosixd*(8), mounts /mfs, and enables both at boot. You can safely run it again.

*join* [*-jq*] [*--address* _ADDRESS_] [*--token*] [_USER_@]_HOST_
	Add this machine to the cluster of _HOST_, and set it up as *init* does. The command fetches the key,
	port, _grace_ and map over *ssh*(1). _USER_ must be root, or able to run *sudo*(8) without a password.

*leave* [*-jq*] [*--force*] [_NODE_]
	Remove this machine from its cluster for good. The command moves the guests away, unmounts /mfs,
	disables *mosixd*, and deletes the key. Whoever was root here may have a copy of the key;
	*mosixd*(8) says how to change it.

	With _NODE_, make the cluster forget a node that is gone. Also remove it from every *mosix.map*(5).

*check* [*-jq*]
	Report each problem in the cluster with its remedy, and exit with 1 if there is one. Hints do not count.

*invite* [*-jq*] [_NAME_ [_ADDRESS_]]
	Print a token that lets one machine *join* within an hour, unless *mosixd* restarts. Keep it secret:
	whoever uses it first gets root access to all nodes. _NAME_ and _ADDRESS_ are those of that machine.

*keygen* [*-f* _FILE_]
	Create a cluster key in _/etc/mosix/cluster.key_, unless that file exists.

*config check* [*-j*] [_FILE_]
	Check _/etc/mosix/mosixd.conf_ or _FILE_, the map, the key and the exports. This works without a daemon.

## Nodes

Only root can use these commands. _NODE_ defaults to this node. All but *expel* last beyond a
restart of the daemon.

*drain*, *undrain* [*-jq*] [_NODE_]
	Move all jobs off the node, and accept none until *undrain*. *drain* waits until the jobs have left,
	unless it has *-W*; an interrupt ends only the wait. It exits with 1, and names the jobs, if some
	cannot leave or would end when the node is switched off.

	A drained node still takes the processes of jobs that were started there with *--spread*. It also takes its own
	jobs back from other drained nodes.

*expel* [*-jqW*] [_NODE_]
	Move the node's guests away, and wait as *drain* does. *unblock* cancels this.

*block*, *unblock* [*-jq*] [_NODE_]
	Refuse new guests, or accept them again.

*stay*, *unstay* [*-jq*] [_NODE_]
	Keep the node's own jobs from leaving it automatically, or allow that again.

*speed* [*-jq*] [_NODE_] _VALUE_
	Set the speed of the node's CPUs. 10000 is the standard CPU, and 0 selects the measured speed.

*balance* [*-jq*] *on*|*off* [_NODE_]
	Set whether jobs leave the node, or come to it, because of load.

*end-user* [*-jq*] _USER_
	Kill the user's jobs on all nodes. No *--on-end* command, retry or recovery follows. Close the account
	first, or the user can start new jobs. If a node is down, repeat the command when it is back.

*upgrade* [*-jqW*]
	Prepare the whole cluster for a release with another protocol; _doc/manual/setup.md_ has the steps.
	The exit status is 1 if a node does not answer, or with *-W* if jobs are left.

*upgrade end* [*-jq*]
	Let all jobs go on, after the upgrade or instead of it. Run it on the node where you ran
	*upgrade*. Nodes that were drained before stay so, and frozen jobs stay parked until *continue*.

# OPTIONS

## Choosing jobs

*-a*, *--all*
	Include the jobs of all users (root only).

*-c*, *--cluster*
	List the jobs of all nodes. The exit status is 1 if one does not answer.

*-e*, *--ended*
	List how the detached jobs of the last week have ended.

*--waiting*
	Choose the jobs that wait in the queue.

*--name* _PATTERN_
	Choose the jobs whose name matches this shell pattern.

*--user* _USER_
	Choose the jobs of _USER_ (root only).

*--max-waiting* _N_
	List only the oldest _N_ waiting jobs of each home.

*--last* _N_
	List up to _N_ moves (default 64, at most 1000).

*-S*, *--since* _TIME_; *-U*, *--until* _TIME_
	Count only these hours. _TIME_ is like *2026-12*, *"2026-12-31 18:00"*, *yesterday* or *7d*.
	*--until* includes the day or month that it names.

## Output

*-j*, *--json*
	Print results and errors as JSON.

*-q*, *--quiet*
	Print nothing on success. *invite* and *web* print only the token or the address.

*-l*, *--long*
	Show more columns.

*-o*, *--fields* _FIELDS_
	Show these columns, separated by commas.

*-s*, *--sort* _FIELD_
	Sort by this field; *-*_FIELD_ reverses the order.

*-t*, *--tree*
	List the members of each array, family or job with *--nodes*.

*-B*, *--by* _KEYS_
	Print a row for each *user* (the default), *node*, *hour*, *day*, *week* or *month*.
	Separate several keys by commas.

*-w*, *--watch*
	Refresh the list until you press *q*.

*-d*, *--delay* _SECONDS_
	Set the time between updates.

*-b*, *--batch*; *-n*, *--count* _N_
	Print plain text for scripts; with *-n*, only _N_ updates.

*-f*, *--follow*
	Go on printing until the job has ended.

*-A*, *--ascii*
	Draw with ASCII characters.

*--history*
	Add the last ten minutes to the JSON.

*--openmetrics*
	Use the format OpenMetrics 1.0.

*--trace*
	Print the duration of each step of the move.

## Others

*--now*, *--verify*, *--info*, *--roll-back*
	See *usage* and *checkpoint*.

*--time-limit*, *-m*, *--memory*, *--at-once*, *--checkpoint-every*, *--overwrite*
	See *update*.

*--mode* *live*|*stop*
	Override _live_ in *mosixd.conf*(5).

*-W*, *--no-wait*
	Exit without waiting for the jobs.

*-p*, *--port* _PORT_
	Listen on this port instead of a free one.

*-f*, *--file* _FILE_
	Write the key to _FILE_.

*--address* _ADDRESS_
	Set the address at which the other nodes reach this machine. The default is the one that it
	uses for outgoing traffic.

*--token*
	Read a token of *invite* from standard input, instead of using ssh.

*--print-key*
	Let *invite* print the key and the cluster's settings, for *join*.

*--force*
	End the jobs that prevent leaving, and unmount /mfs even if it is in use.

*-?*, *--help*; *-V*, *--version*
	Print help, or the version.

# EXIT STATUS

|[ *0*
:< success
|  *1*
:  the request was refused or failed
|  *2*
:  the command line is invalid
|  *3*
:  no daemon runs on this node

# JSON

Fields keep their names and meanings, but new fields may be added. Job numbers are strings such as
"1.17". Unless a name gives another unit, sizes are in bytes, loads in hundredths, and points in time in
seconds since 1970. A value that is unknown or does not apply is usually null. This lists the jobs that are away:

```
mosixctl ps --json | jq -r '.jobs[] | select(.node != .home) | .job'
```

Below, _a_[] is an array, and parentheses after it hold the fields of its objects. _text_ is a message for
people. A command that fails prints _error_ and _exit_status_.

## Nodes

*nodes* prints _nodes_[] with these fields:

|[ *node*, *name*, *address*, *state*, *age_ms*, *load*, *speed*
:< as in the table; the standard speed is 10000
|  *self*, *up*
:  whether it is this node; whether it is linked
|  *problem*, *flags*[], *incarnation*
:  why it cannot be used, or ""; its restrictions; how often it has announced itself anew
|  *runnable*
:  running or runnable threads, in thousandths
|  *cpus*, *memory_bytes*, *memory_free_bytes*
:  what the machine has
|  *cpus_usable*, *memory_usable_bytes*
:  what the node may use; CPUs in thousandths
|  *jobs*, *waiting*, *parked*, *guests*
:  numbers of its own jobs, and of its guests
|  *kernel*, *criu*, *version*
:  its versions of Linux, criu and MOSIX
|  *cpu_kind*, *cpu_moves_to*[]
:  a number for its kind of CPU; the other kinds to which its jobs can move
|  *gpus*[], *gpus_free*
:  its cards, each with _model_; how many are free
|  *history*
:  _runnable_[] and _memory_used_mib_[], with a sample for each _step_ms_, the oldest first

*status* prints _version_, _uptime_s_, _nodes_, _nodes_up_, and this node's object as _self_.

## Jobs

*ps* prints _jobs_[] with these fields:

|[ *job*, *name*, *command*, *uid*, *user*, *pid*, *cwd*, *moves*, *weight*, *parent*, *children*, *cpus*, *gpus*,
   *priority*, *after*[], *why*, *index*, *submitted*, *tries*, *saved*
:< as in the table of *ps*
|  *cpu_usec*, *rss_bytes*, *processes*, *net_bytes*, *net_rate*, *save_problem*
:  there called *cpu*, *rss*, *procs*, *net*, *netrate* and *unsaved*
|  *memory_declared_bytes*, *time_limit_s*, *retries*, *nodes*, *spread*
:  the job's options
|  *home*, *node*, *start_node*
:  node numbers; _node_ is 0 while the job waits or is parked
|  *state*
:  waiting, parked, starting, running, stopped, frozen, moving, killed, unreachable, stalled (its recovery
   waits for you), ending (output is still being written) or ended (home does not know yet)
|  *lock*, *frozen*
:  whether the job is locked or frozen
|  *started*
:  when the job started or, if it waits, was queued
|  *task_of*, *part_of*
:  the array of a task; the job of a part
|  *tasks*
:  an array's _count_, _running_, _waiting_, _ended_ and _failed_
|  *used*, *demand*
:  CPUs that the job gets, and that it wants, in thousandths
|  *address*, *address6*, *ports*[]
:  with *--net*; each port has _host_address_, _host_port_, _port_ and _protocol_
|  *memory_total_bytes*
:  memory of the job's node

*--cluster* adds the nodes that did not answer, as _missing_[] (_node_, _name_, _text_). With *--max-waiting*,
_waiting_ counts all waiting jobs.

*ps --ended* and *wait* print _jobs_[] with these fields:

|[ *job*, *name*, *command*, *uid*, *user*, *home*, *node*, *cpu_usec*, *moves*, *started*
:< as above
|  *ended*, *exit_status*, *signal*, *timed_out*, *lost*
:  when and how the job ended
|  *problem*
:  why it was lost, could not start or was ended by MOSIX
|  *notices*[], *max_rss_bytes*
:  its warnings; its peak memory

A home keeps all these fields for each user's last 1,000 successes and 1,000 failures. For the last
200,000 jobs, *wait* still knows the user, the node, and when and how the job ended.

*wait* adds _ok_, which says whether the result is known. If it is not, the job has only _job_, _exit_status_
and _text_.

*explain* prints _movable_, _reasons_[], _notices_[] and _decisions_[]. Where they apply, it adds the messages
_checkpoint_ and _family_, and these objects:

- _ended_, as printed by *ps --ended*;
- _waiting_, with _reason_ (after, cpus, memory, gpus, turn, nodes, user or tasks), _messages_[], _ahead_ (how
  many of the user's jobs go first) and _jobs_[] (those that it waits for).

The first decision is the one that balancing would make now, and the others are past ones:

|[ *at*, *reason*, *stays*, *text*
:< when and why it was made; whether the job stays
|  *from*, *to*, *load_here*, *load_there*
:  the two nodes and their loads
|  *cost_here*, *cost_there*, *threshold*
:  the job's cost on each; the value that the first must exceed
|  *move_ms*, *downtime_ms*, *age_needed_ms*
:  expected duration and downtime of the move; the job's age from which it pays
|  *files_node*, *files_time*
:  the node whose files the job uses most; the share of time that it loses elsewhere

## Other commands

*usage*
	_total_ and _usage_[], with _jobs_, _cpu_usec_, _gpu_usec_ and _memory_byte_seconds_. The rows add
	_period_, _uid_, _user_ and _node_, as *--by* asks. _exact_ is false if the sums cover more hours than
	you asked for. _missing_[] is as for *ps*.

*usage --now*
	_holdings_[] (_node_, _uid_, _user_, _jobs_, _cpus_, _gpus_, _memory_bytes_), _missing_[]

*nproc*
	_nproc_, _cpus_, _nodes_

*web*
	_url_, _port_

*logs*
	_file_, its last 64 KiB as _text_, _skipped_bytes_

*migrate*
	_job_, _from_, _to_, _downtime_usec_, _total_usec_, _bytes_, _warnings_[] if there are any. *--trace* adds
	_steps_[] (_node_, _step_, _at_usec_, _took_usec_).

*moves*
	_moves_[] (_job_, _name_, _uid_, _user_, _at_ms_, _from_, _to_, _reason_, _text_, _downtime_usec_,
	_total_usec_, _bytes_), _missing_[]. Node 0 stands for the disk.

*checkpoint*
	_file_, _downtime_usec_, _total_usec_, _bytes_

*checkpoint --verify*
	_file_, _restorable_, _obstacles_[] and _notes_[] (_check_, _text_). _check_ is seal, base, home, groups,
	node, job, network, memory, mounts, init or files.

*checkpoint --info*
	_file_, _bytes_, _format_, _saved_, _criu_, _job_, _home_, _uid_, _user_, _command_, _cwd_, _base_,
	_memory_bytes_, _children_[], _processes_[], _obstacles_[], _files_[] (_name_, _bytes_, _written_, _kept_)

*lock*, *unlock*, *freeze*, *park*, *continue*, *priority*, *update*
	_jobs_[] (_job_, _ok_, _text_)

*bring*, *drain* and the other node commands
	_node_, _text_. Those that move jobs add the counts _done_ and _left_, _waited_, and up to 32 _stays_[] (_job_,
	_text_, _held_). A job that is not _held_ leaves as soon as a node can take it.

	*drain* also says what switching the node off would do. Up to 32 jobs that would end are in _ending_[],
	and _waiting_ and _queued_ count those that would wait for the node.

*end-user*
	_jobs_ (how many it has killed), _missing_[]

*upgrade*
	_ready_, the counts _parked_ and _waiting_, _missing_[] of node numbers, _left_[] (_job_, _text_)

*init*, *join*, *leave*
	_changed_, _steps_[] (_step_, _changed_, _text_). *init* and *join* add _node_, _name_, _address_, _nodes_,
	and the _problems_[] of *check*.

*invite*
	_token_, _address_, _seconds_ (how long it is valid)

*check*
	_ok_, _nodes_, _problems_[] and _hints_[] (_check_, _text_, _remedy_). _check_ is nodes, ports, keys, clocks,
	users, names, cpus, criu, boot, settings, firewall, upgrade, security or gpus.

*config check*
	_ok_, _problems_[], _config_, _map_, _key_, _nodes_, _node_, _port_

*mfs*
	_mounts_[], _operations_, _hits_, _servers_[] and _clients_[] (_node_, _connected_, _delegating_, _open_files_,
	_requests_, _read_bytes_, _written_bytes_). Servers add _early_writes_, _unsent_bytes_ and _for_home_. Clients
	add _delegated_directories_, _delegated_files_ and _recalls_.

# ENVIRONMENT

*MOSIX_CONTROL*
	The daemon's socket. The default is _/run/mosix/control.sock_.

# SEE ALSO

*mosix*(7), *mosix-web*(7), *mosix-run*(1), *mosixd*(8), *mosixd.conf*(5), *mosix.map*(5)
