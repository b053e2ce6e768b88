mosixctl(1)

# NAME

mosixctl - see and control jobs and nodes of a MOSIX cluster

# SYNOPSIS

*mosixctl* _COMMAND_ [_OPTION_...] [_ARG_...]

# DESCRIPTION

*mosixctl* asks the daemon of this node (*mosixd*(8)), which asks others where needed. Users see and
control their own jobs, root those of all users.

A job is named by its number, like *1.17*, from any node; or by the number of a process on this node:
of its *mosix-run*(1), or of any process of the job if it runs here.

# COMMANDS

*status* [*-j*]
	This node: the daemon, kernel, load, memory, and how many jobs there are.

*nodes* [*-jA*] [*-w* [_SECONDS_]]
	The nodes of the cluster. On a narrow terminal *nodes*, *ps* and *top* leave less important columns
	out; those of *-o* never are. An asterisk marks this one. STATE is alive, suspect (it does not
	answer), dead, left (in order), unknown (never heard of) or unlinked (alive, but this node has
	no connection to it). A load of 1.00 is one process that always runs, on each CPU of a standard
	machine; SPEED is that of each CPU, 1 the standard one; CPUS and MEMORY are what the node may
	use; AGE is that of the numbers. NOTES says what the node takes no part in ("no guests", "full": it has
	as many as it takes, "draining", "owner busy", "memory low", "no balancing"), why it is not
	linked, or why jobs cannot move there. With *-w* it is shown again every second, or after so
	many seconds, until *q*; not on a terminal, it is printed again and again.

*ps* [*-jacel*] [*-o* _FIELDS_] [*-s* _FIELD_]
	Jobs whose home is this node and jobs that run on it; with *-c* (*--cluster*) those of all nodes:
	if one does not answer, the others' jobs are shown, and the exit status is 1.
	With *-e* (*--ended*) detached jobs of this node that have ended within a week, and how; of the
	other options only *-a* and *-j* go with it. With *-a* those of all users (root), with
	*-l* many columns, with *-o* those that are listed, separated by commas:

|[ *job*, *pid*, *user*
:< number, process at home, whose it is
|  *name*, *command*, *cwd*
:  name, command line, current directory
|  *home*, *start*, *node*
:  where it comes from, was started, and runs now
|  *state*
:  what it does
|  *pcpu*, *pmem*, *rss*
:  CPU that it gets in percent of one, memory in percent of its node's, memory
|  *demand*
:  tasks that run or want to
|  *procs*, *cpu*, *elapsed*, *moves*
:  processes, CPU time, time since its start, moves
|  *net*, *netrate*
:  bytes sent and received over TCP in all, and in a second (see below)

	TCP connections alone are counted, of IPv4 and IPv6, about once a second: one that is made and
	closed within a second may be missed. Linux has no such counts for UDP. What goes through /mfs
	is not in it.

*top* [*-aA*] [*-d* _SECONDS_] [*-o* _FIELDS_] [*-s* _FIELD_] [*-b*] [*-n* _N_]
	The same jobs and fields on a screen, again every two seconds, those that use most CPU first,
	until *q*. Keys: *P* CPU, *M* memory, *T* time, *D* demand, *N* node and *J* number to sort by;
	arrows, page keys. With *-b* or *-n* it is printed, for scripts.

*mon* [*-A*] [*-d* _SECONDS_]
	Every node as a bar on the whole screen, again every second. The bars show the load (*l*),
	memory (*m*; the light part is free), capacity (*s*: CPUs times speed), guests with the node's
	own jobs above them (*g*) or utilisation (*u*); *t* is a table instead. Nodes that need a look are
	yellow, dead ones red; *d* hides those. Arrows, page keys, *Home* and *End* select a node, which
	is described below; with more nodes than fit the display goes along. *w* changes the width of
	the bars. *D* drains the selected node, or ends that. Names stand below the bars if they fit, and
	*draining* at nodes that are drained.

	*Tab* or *j* lists the jobs instead: *Enter* moves the selected one to a node that is asked for,
	*b* brings it home, *L* locks or unlocks it, *f* freezes or continues it, *K* kills it, *o* changes
	the order. *h* is help, *q* the end. Bars are made of block characters where the locale has UTF-8.

*migrate* [*-jq*] [*--mode* *live*|*stop*] [*--trace*] _PID_|_JOB_ _NODE_|*home*
	Move a job to that node: a number, a name or an address. Prints how long the job stood still,
	how long all of it took, and how much was sent; on a terminal also how far the copy of the job's
	memory is. Ctrl-C cancels the move, unless the job stands still already; other signals end only the
	waiting. When a move fails the job is where it was, unharmed, and the reason is printed.

*checkpoint* [*-jq*] _PID_|_JOB_ _FILE_
	Save a job to _FILE_ on its home node, with the rights of the job's user; the job goes on. *mosix-run --restore*
	starts a new job from there (see CHECKPOINTS in *mosix-run*(1)). _FILE_ may replace only another checkpoint. If it is
	the job's *--checkpoint-file*, the checkpoint joins that series. Ctrl-C cancels it.

*wait* [*-jq*] _PID_|_JOB_...
	Wait until the jobs have ended. The exit status is that of the last one; 128 and the signal's
	number if a signal has ended it, 125 if the job was lost or nobody can say how it has ended, 127 if
	there is no such job, 3 if no daemon runs on this node. How a job has
	ended is known for detached jobs, for a week. A restart of *mosixd* does not end the waiting.

*kill* [*-*_SIGNAL_] _PID_|_JOB_
	Send a signal to the job's first process: a number or name, TERM if there is none. KILL ends
	all processes of the job.

*explain* [*-j*] _PID_|_JOB_
	Say whether the job could be moved now, and if not, what it holds that keeps it; what balancing
	would do with it now, with the numbers: what its leaving would save here and what its coming
	would cost on the best other node (it moves when the first is above the threshold), the loads,
	how long the move would take, and how much slower the job is away from its files; and what was decided before. Exit status 1 if it could not be
	moved.

*lock*, *unlock* [*-j*] _PID_|_JOB_...
	Keep jobs where they are, or let them move again. *migrate* does not move a locked job either.

*freeze*, *continue* [*-j*] _PID_|_JOB_...
	Stop all processes of jobs, and let them go on. They keep their memory, but use no CPU.

*bring* [*-jqaW*] [_NODE_]
	Bring your jobs home: those whose home is that node. With *-a* those of all users (root).

*mfs* [*-j*]
	The cluster file system on this node: its mounts, the share of operations that have waited for no other node, the
	nodes whose files it uses, and those that use its own. STATE is _up_, _down_, or _uncached_ while nothing is
	delegated. EARLY counts the writes that were answered before the other node had them, and UNSENT their bytes that
	are still on the way. DIRS and FILES are delegated now. The numbers are up to a second old, and begin anew when a
	process of the file system restarts.

*metrics*
	This node's numbers for monitoring, as text that Prometheus' tools read (*promtool*, the
	textfile collector): load, memory, jobs, moves and how long they took, decisions by reason, members by state and how old the news of them is, and what
	*mosixd* itself uses. With *[metrics] listen* in *mosixd.conf*(5) Prometheus can fetch them.

*init* [*-jq*] [*--address* _ADDRESS_]
	Make this machine the first node of a new cluster: make the key, have *mosixd*(8) started now and
	at each boot, and mount /mfs, now and at each boot (a line in _/etc/fstab_). A key, map, seeds or
	line that is there already is kept; after a failure the command can be typed again. The other nodes
	reach this machine at the address that it uses towards the rest of the world, unless _ADDRESS_ is
	given. For root.

*join* [*-jq*] [*--address* _ADDRESS_] [*--token*] [_USER_@]_HOST_
	Make this machine a node of the cluster that _HOST_ is in, as *init* does it. The key comes over
	*ssh*(1): as root, or as a _USER_ who may use *sudo*(8) there without a password. With *--token* it
	comes over the port of the nodes instead, and a token that *invite* has printed is read from standard
	input. If the cluster has a port, a _grace_ or a map of its own, *join* writes them here, too. A
	machine that is in another cluster has to *leave* that first. For root.

*leave* [*-jq*] [*--force*] [_NODE_]
	Take this machine out of its cluster for good: jobs of other nodes move away, /mfs is unmounted,
	*mosixd* ends and will not start at boot, and the key is removed. The map becomes
	_mosix.map.old_, and in _mosixd.conf_ the _seeds_ are switched off, and the port and _grace_ that
	*join* has written. Refuses while jobs run that were
	started here, while jobs of other nodes cannot leave, and while files below /mfs are in use: then
	this machine stays a node. With *--force* those jobs end, but jobs that can leave still do. While
	*mosixd* does not run no job can leave: start it first. Who was root
	here may have a copy of the key: if that matters, make a new one for the other nodes. With _NODE_ the
	others forget a node that is gone and cannot say so itself. Nodes that are in a map have to be removed
	from it (see *mosix.map*(5)); if one still lists the node, the exit status is 1. For root.

*check* [*-jq*]
	Ask all nodes, and say what is wrong with the cluster and what to do about it: nodes that do not
	answer; ports, in both directions and for TCP and UDP; keys; clocks; users who do not have the same
	number everywhere; CPUs, that is which nodes can exchange jobs; *criu*(8); settings that have to be the
	same. Hints are about what works but may surprise. Exit status 1 if there is a problem. For root.

*invite* [*-jq*] [_NAME_ [_ADDRESS_]]
	Print a token with which one machine can *join* the cluster, once and within an hour (or until *mosixd*
	is restarted). Whoever uses it first gets the key, and so is root on all nodes: show it to nobody else.
	With *-q* the token alone is printed. _NAME_ and _ADDRESS_ are those of the machine, if they are known.
	If this node is its own only seed, it gets others. For root.

*invite* *--print-key* [_NAME_ [_ADDRESS_]]
	Print what a machine needs to join the cluster, as JSON: the key, addresses of nodes, a free number.
	*join* asks for it over ssh. It is not printed on a terminal.

*keygen* [*-f* _FILE_]
	Make a new cluster key in _/etc/mosix/cluster.key_ or in _FILE_; a file that is there is not
	replaced. All nodes need the same key.

*config check* [*-j*] [_FILE_]
	Check _/etc/mosix/mosixd.conf_ or _FILE_, the map of nodes and the key that it names, and _/etc/mosix/exports_; errors
	come with file and line. Needs no daemon.

*help* [_COMMAND_]
	List the commands, or explain one, as *--help* behind it does. A command or option that does not
	exist is answered with the one that was probably meant.

## Nodes

These are for root. _NODE_ is a number, name or address; without it, this node. What is set stays
set when the daemon is restarted.

*drain* [*-jqW*] [_NODE_]
	Move everything off the node, jobs that were started there too, and let nothing come, until
	*undrain*: for maintenance, or when the machine will be taken away. Waits until all have left
	and shows how many have to. Jobs that no node can take now are named on standard error, with
	what is in the way on each node; they leave as soon as one can. To interrupt *mosixctl* ends
	only the waiting. It ends with status 1 when all that is left is held: locked, bound to the
	node, or could not move three times; and when jobs would end if the node were switched off, as
	their *mosix-run* runs there. Detached jobs of the node would wait for it.

*undrain* [*-jq*] [_NODE_]
	Use the node again.

*expel* [*-jqW*] [_NODE_]
	Send the guests that are there away, to other nodes or home. Waits like *drain*. None come by
	themselves until all have left or those that are there are held; *unblock* takes it back.

*block*, *unblock* [*-jq*] [_NODE_]
	Let no guests come; those that are there may stay. Let them come again.

*stay*, *unstay* [*-jq*] [_NODE_]
	Jobs whose home it is do not leave by themselves; those that are elsewhere may stay there.
	*migrate* moves them still.

*speed* [*-jq*] [_NODE_] _VALUE_
	Set how fast its CPUs are; 10000 is the standard CPU. 0: as measured.

*balance* [*-jq*] *on*|*off* [_NODE_]
	Whether jobs leave the node for the sake of load. Off, they still do when memory runs out.

# OPTIONS

*-j*, *--json*
	Print JSON, for programs; see below. Errors are then JSON, too.

*-a*, *--all*
	*ps*, *top*, *bring*: jobs of all users.

*-c*, *--cluster*
	*ps*: jobs of all nodes.

*-e*, *--ended*
	*ps*: detached jobs that have ended.

*-w*, *--watch*
	*nodes*: again and again, until *q*.

*-d*, *--delay* _SECONDS_
	*top*, *mon*: time between two pictures.

*-b*, *--batch*
	*top*: print, for scripts.

*-n*, *--count* _N_
	*top*: print so many times.

*-A*, *--ascii*
	*nodes*, *top*, *mon*: use no other characters than ASCII, whatever the locale knows.

*-l*, *--long*
	*ps*: many columns.

*-o*, *--fields* _FIELDS_
	*ps*, *top*: these columns.

*-s*, *--sort* _FIELD_
	*ps*, *top*: sort by that field; *-*_FIELD_: the highest first.

*-q*, *--quiet*
	*migrate*, *init*, *join*, *leave*, *check* and what is done to nodes: print nothing if it worked;
	*init* and *join* still print problems of the cluster. *wait*: do not say why a job was lost, or that
	*mosixd* is away. *invite*: print the token alone.

*--trace*
	*migrate*: print what took how long, on each node.

*--mode* *live*|*stop*
	*migrate*: copy the job's memory while the job runs, or only when it stands still. Without it _live_ in
	*mosixd.conf*(5) decides.

*-W*, *--no-wait*
	*drain*, *expel*, *bring*: end as soon as it has begun.

*-f*, *--file* _FILE_
	*keygen*: where to write the key.

*--address* _ADDRESS_
	*init*, *join*: at which of its addresses the other nodes reach this machine.

*--force*
	*leave*: end the jobs that would be in the way, and unmount /mfs even if it is in use.

*--token*
	*join*: read a token from standard input instead of using ssh.

*--print-key*
	*invite*: print the key and all that a new node needs.

*-?*, *--help*
	List the commands; behind a command: explain it.

*-V*, *--version*
	Print the version.

# EXIT STATUS

|[ *0*
:< done
|  *1*
:  refused or failed, and said why; *explain*: the job cannot move; *check*: there is a problem
|  *2*
:  wrong command line
|  *3*
:  no daemon runs on this node

*wait* ends as the job did: see there.

# JSON

Fields keep their names and meanings; new ones may be added. Numbers of jobs are strings like "1.17",
sizes are bytes, loads hundredths.

A command that fails prints one object: _error_, the sentence that it also prints on standard error, and
_exit_status_.

*status*: _version_ of the daemon, _uptime_s_, _nodes_, _nodes_up_, and _self_: an object like those of
*nodes*, or null.

*nodes*: an array _nodes_ of objects:

|[ *node*, *name*, *address*
:< number, name, address
|  *self*, *up*
:  is it this node; is it linked
|  *state*, *incarnation*, *age_ms*
:  as in the table; how often it has said anew that it is alive; age of the numbers (null: not known)
|  *problem*, *flags*
:  why it cannot be used, or ""; what it says of itself
|  *load*, *runnable*, *speed*
:  hundredths; tasks that run or want to, in thousandths; 10000 is the standard CPU
|  *cpus*, *memory_bytes*, *memory_free_bytes*
:  that the machine has; bytes
|  *cpus_usable*, *memory_usable_bytes*
:  that the node may use: thousandths of a CPU, bytes
|  *jobs*, *guests*
:  jobs whose home it is; jobs of others that run there
|  *kernel*, *criu*, *version*
:  its software

*ps*: an array _jobs_ of objects:

|[ *job*, *name*, *command*
:< number, name, command line
|  *pid*
:  of its *mosix-run* at home; 0 if not known
|  *uid*, *user*
:  whose it is
|  *home*, *node*, *start_node*
:  numbers of nodes: home, now, at the start
|  *state*
:  starting, running, stopped, frozen, moving, killed, unreachable (its node is not linked), or ended (a
   guest whose home does not know it yet)
|  *cpu_usec*, *rss_bytes*, *moves*
:  CPU time of all its processes so far, memory now, moves so far
|  *started*
:  seconds since 1970
|  *lock*, *frozen*
:  may not move; does not run
|  *used*, *demand*
:  CPUs that it gets, tasks that run or want to, in thousandths
|  *net_bytes*, *net_rate*
:  sent and received over TCP so far, on all nodes; bytes per second
|  *processes*, *cwd*, *memory_total_bytes*
:  count; current directory; memory of the node that it runs on

With *--cluster* there is also an array _missing_ of the nodes that did not answer: _node_, _name_,
_text_ (why).

*ps --ended*, *wait*: an array _jobs_ of objects:

|[ *job*, *name*, *command*, *uid*, *user*
:< as above
|  *home*, *node*
:  numbers of nodes: home, and where it ran last
|  *exit_status*
:  that of *wait*
|  *signal*
:  number of the signal that has ended it, or null
|  *lost*, *problem*
:  did it not end by itself; why (null: it did)
|  *cpu_usec*, *moves*
:  as above
|  *started*, *ended*
:  seconds since 1970

*wait* adds _ok_ and _text_. If it cannot be known how a job has ended, _ok_ is false, _text_ says why, and
there are only _job_, as it was given, and _exit_status_.

*migrate*: _job_, _from_ and _to_ (numbers of nodes; null if not known), _downtime_usec_, _total_usec_,
_bytes_. With *--trace* an array _steps_: _node_, _step_ (what was done), _at_usec_ (since the move was asked for,
by the clock of the job's home), _took_usec_ (since the step before it on the same node).

*checkpoint*: _file_, _downtime_usec_, _total_usec_, _bytes_ (of the file).

*explain*: _movable_, an array _reasons_ of sentences, and an array _decisions_: first what would be now
(_at_ is null), then what was. Each has _at_ (seconds since 1970), _reason_ (a word), _stays_, _from_ and
_to_ (numbers of nodes), _cost_here_, _cost_there_, _threshold_, _load_here_, _load_there_ (hundredths),
_move_ms_, _downtime_ms_ (the part of it in which the job would stand still; null from an older node),
_age_needed_ms_, _files_node_ (whose files the job uses most, or 0), _files_time_ (the time that it loses away from
there, as a share of its work on a CPU), and _text_: how it ended. For a job with *--checkpoint-every* also _checkpoint_, a sentence.

*lock*, *unlock*, *freeze*, *continue*: an array _jobs_ of objects: _job_ as it was given, _ok_, and
_text_: why not.

*drain*, *bring* and the other commands for nodes: _node_ (null: this one), _text_, and where jobs have
to move: _done_ and _left_ (how many), _waited_ (false: with *-W* they may still be on their way), and
_stays_, an array of those that are not leaving (32 at most): _job_, _text_ (why), _held_ (false: it
leaves as soon as a node can take it). *drain* adds, when it has waited, what would become of the node's
own jobs if it were switched off: _ending_, an array of those that would end (32 at most; _job_, _held_,
_text_), and _waiting_, how many detached ones would wait for it. *drain*, *expel* and *bring* print all that
when they are interrupted, too.

*init*, *join*, *leave*: _changed_ (false: all was as it should be), an array _steps_ of objects (_step_,
_changed_, _text_); the first two also _node_, _name_, _address_, _nodes_ (how many are linked) and
_problems_, as *check* has them.

*invite*: _token_, _address_ (of this node), _seconds_ (for which it is valid).

*check*: _ok_, _nodes_ (how many), and two arrays, _problems_ and _hints_, of objects: _check_ (nodes, ports,
keys, clocks, users, names, cpus, criu, boot or settings), _text_, _remedy_.

*mfs*: _mounts_ (paths), _operations_, _hits_, and the arrays _servers_ and _clients_. Their objects have _node_,
_connected_, _delegating_, _open_files_, _requests_, _read_bytes_ and _written_bytes_. Servers also have _early_writes_,
_unsent_bytes_ and _for_home_ (the home of the jobs that use this connection, or null); clients _delegated_directories_,
_delegated_files_ and _recalls_.

*config check*: _ok_, an array _problems_ of sentences, and what was found: _config_ (null if there is
no such file), _map_, _key_, _nodes_ (how many), _node_ (0: found by its address), _port_.

# ENVIRONMENT

*MOSIX_CONTROL*
	The daemon's socket, if it is not _/run/mosix/control.sock_.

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

*mosix*(7), *mosix-run*(1), *mosixd*(8), *mosixd.conf*(5), *mosix.map*(5)
