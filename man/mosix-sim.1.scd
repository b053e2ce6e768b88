mosix-sim(1)

# NAME

mosix-sim - simulate a cluster and compare policies for placing and moving jobs

# SYNOPSIS

*mosix-sim* [_OPTION_...]

# DESCRIPTION

*mosix-sim* predicts how jobs would perform on a real or hypothetical cluster: how long they take,
how often they move, and whether there is enough memory. It runs the same jobs under several
policies and prints a comparison. One of the policies is the actual decision code of *mosixd*(8).
Time is simulated, so an hour on a cluster of 32 nodes takes a few seconds. The same settings and
seed always give identical output.

With *--swf*, it compares queues instead.

# OPTIONS

Sizes are in MiB unless they have a unit, as in *8G*. _A-B_ is a single value, or a range from which
each node gets a random one.

*-s*, *--scenario* _NAME_
	Start from the settings in _NAME_, which is a preset listed by *--help* or a file (see
	SCENARIOS). Other options override these settings, wherever they appear on the command line.

*-j*, *--json*
	Print JSON.

*-p*, *--plot* _DIR_
	Write charts to _DIR_: _slowdown.svg_, _slowdown-cdf.svg_, _spread.svg_ (the spread of the
	load over time) and _gossip-age.svg_.

*-w*, *--write-trace* _FILE_
	Write the jobs to _FILE_ (see TRACES).

## The cluster

*--nodes* _N_
	The number of nodes, up to 10000.

*--cpus* _A-B_
	The number of CPUs of each node. A range yields whole numbers. A single value may be a
	fraction, which simulates a CPU quota.

*--threads* _N_, *--thread-gain* _SHARE_
	Each core has _N_ of these CPUs as hyperthreads (default 1). Each further busy thread adds
	_SHARE_ to the work of its core (default 0.25).

*--speed* _A-B_
	The CPU speed of each node, where 1 is the standard CPU.

*--memory* _A-B_
	The memory that each node has for jobs, drawn uniformly on a logarithmic scale.

*--paging* _X_
	The factor by which jobs slow down while their node's memory is exceeded.

*--swap* _SHARE_
	The swap space, as a share of memory. Beyond it the kernel would kill processes, which the
	simulator counts as OOM.

*--noise* _SHARE_
	The maximum relative error of load samples.

## Jobs

*--arrivals* _HOW_
	With *rate:*_N_, jobs arrive independently, on average _N_ per second in the whole cluster.
	With *load:*_SHARE_, they arrive at the rate that keeps this share of all CPUs busy. With
	*burst:*_N_*,*_SECONDS_, _N_ jobs arrive together every _SECONDS_. With *once:*_N_, all _N_
	jobs arrive at the start.

*--length* _DIST_
	The distribution of job lengths, in seconds on a standard CPU: *fixed:*_X_,
	*uniform:*_LOW_*,*_HIGH_, *exp:*_MEAN_, *pareto:*_ALPHA_*,*_MIN_,
	*bpareto:*_ALPHA_*,*_MIN_*,*_MAX_ (bounded Pareto), *hyper:*_MEAN_*,*_CV2_
	(hyper-exponential with this squared coefficient of variation) or
	*lognormal:*_MEDIAN_*,*_SIGMA_. Real process lifetimes are best modelled by *pareto* or
	*bpareto* with an _ALPHA_ of about 1.

*--job-memory* _DIST_
	The distribution of job sizes, in the same notation. Sizes are capped so that each job fits
	on the smallest node.

*--grow* _SHARE_
	Each job starts with a tenth of its size and reaches its full size after this share of its
	run. With 0, it starts at full size.

*--hints* _SHARE_
	The share of jobs whose size is known when they start (*mosix-run -m*).

*--homes* _N_
	Start jobs only on the first _N_ nodes. 0 means all nodes.

*--skew* _X_
	The exponent of the Zipf distribution of jobs over their home nodes. With 0, all homes start
	jobs equally often.

*--make-units* _N_, *--make-links* _N_, *--link-length* _DIST_, *--make-jobs* _N_
	Simulate a parallel make on the first node instead of independent jobs. *--length* sets the
	time to compile a unit. Each link step waits for its share of the units, and a final link
	waits for all other links. At most *--make-jobs* jobs run at a time.

*--trace* _FILE_
	Read the jobs from _FILE_ (see TRACES).

*--swf* _FILE_
	Compare queues on the log in _FILE_, or on standard input if _FILE_ is *-* (see QUEUES).

*--estimates* _HOW_
	The time limits of the jobs of *--swf*: *log* for the requested times (the default), *none*,
	or a number _X_ for random limits of 1 to _X_ times the run time. No job is cut short.

*--part-nodes* _N_
	With *--swf*, up to _N_ nodes of a wide job start together, as with *mosix-run --nodes*. The
	default is 1.

## Moves and starts

*--move-fixed* _SECONDS_, *--bandwidth* _MIB/S_
	A move takes this fixed time, plus the time to transfer the job's memory at this bandwidth.

*--copyable* _SHARE_, *--writes* _SHARE_
	*--copyable* is the share of a job's memory that is copied in rounds while the job runs
	(default 1). *--writes* is the share of that memory that the job changes per second (default
	0.05). The job is frozen for the fixed time and while the rest is transferred. *--copyable
	0* simulates the stop mode.

*--start-remote* _SECONDS_
	The extra time that a start on another node takes.

*--start-cpu* _SECONDS_
	The time on a standard CPU that such a start costs the job's home (default 0). Home does
	this work beside its jobs, before the job can begin.

## Gossip

*--gossip* _KIND_
	*real* runs the daemon's own gossip and membership code, datagram by datagram. *model*
	approximates the same rules for large clusters. *exact* gives every node complete and
	current information. *auto* selects *real* for up to 256 nodes and *model* for more.

*--window* _N_
	The number of entries per datagram. 0 selects the daemon's value. Values above 64, the most
	that a datagram can hold, count as 64.

*--candidates* _N_
	Decisions consider only the _N_ nodes with the most recent information. 0 means all known
	nodes.

*--latency* _SECONDS_, *--loss* _SHARE_
	The latency of datagrams, and the share of them that is lost.

## Faults

*--mtbf* _SECONDS_, *--repair* _SECONDS_
	The mean time between crashes of each node (0 means never), and the time until a crashed
	node returns. The jobs of a crashed node restart from the beginning. The first node never
	crashes.

*--partition* _START_,_LENGTH_, *--partition-share* _SHARE_
	Split the network in two at _START_ for _LENGTH_. _SHARE_ is the share of nodes on the far
	side.

## Settings of mosixd's decisions

*--hysteresis* _H_
	A move must save more than (1 + _H_) times the job's cost on the destination.

*--residency* _SECONDS_, *--home-threshold* _LOAD_
	As in *mosixd.conf*(5).

*--near-load* _LOAD_
	Nodes whose load is within _LOAD_ of the best node count as equally good.

*--guests* _N_
	As *[guests] max* in *mosixd.conf*(5), and with the same default.

## The run

*--hours* _H_
	The period during which jobs arrive.

*--drain* _H_
	The additional time for the remaining jobs to finish. With -1, the simulation runs until all
	jobs have ended.

*--seed* _N_
	The seed for all random numbers.

*--policy* _LIST_
	The policies to compare: *all*, or a comma-separated list of those that *--help* shows.

*-?*, *--help*, *--usage*
	Print a short help text.

*-V*, *--version*
	Print the version.

# OUTPUT

_slowdown_ is the time that a job took, divided by the time that it would take alone on the fastest
node. The output shows its mean, its median and two quantiles. _makespan_ is the time at which the
last job ended, and _/ bound_ is the makespan divided by a lower bound that no policy can beat.
_spread_ is the standard deviation of the nodes' loads (in jobs per standard CPU), averaged over
time.

_remote_ counts starts on another node, and _moves_ counts all moves. A move made because of load is
_useless_ if staying would have let the job do at least as much work by the time it ended or moved
again. _overloads_ counts how often a node's memory was exceeded, and _avoidable_ counts the
overloads that another placement of all jobs would have prevented. _refused_ shows how often, per
job, the chosen node declined a start or a move. _lost_ counts the jobs that were on a node when it
crashed.

# SCENARIOS

A scenario is an INI file whose keys are the names of the long options:

```
[cluster]
nodes = 40
cpus = 8
memory = 32G-64G

[jobs]
arrivals = load:0.6
length = bpareto:1,0.5,7200

[run]
hours = 8
```

The sections correspond to the groups of options above: *cluster*, *jobs*, *moves*, *gossip*,
*faults*, *ours* and *run*. After a value, a space followed by a semicolon starts a comment.

# TRACES

A trace has one line for each job. The jobs are sorted by time and numbered from 1:

```
JOB SECONDS HOME LENGTH MIB GROW HINT [before JOB...]
```

_SECONDS_ is the arrival time, _HOME_ is a node number, and _LENGTH_ is the run time in seconds on a
standard CPU. _HINT_ is 1 if the job's size is known at its start. The jobs listed after *before*
wait for this job, and must have higher numbers. A line *parallel* _N_ limits how many jobs run at a
time. *#* starts a comment.

# QUEUES

*--swf* reads the Standard Workload Format of the Parallel Workloads Archive. It uses each job's
submission time, run time, processors, memory, requested time and user. It skips jobs that lack one
of the first three, and records of partial runs. A job that is wider than *--part-nodes* nodes, or
than the cluster, becomes several parts, which start independently; it ends with its last part. A
part has the same number of CPUs on each of its nodes. Four policies run the log:

*fcfs*
	A central scheduler starts jobs in the order of their submission.

*easy*
	EASY backfilling: a later job starts at once if, by the time limits, it does not delay the
	first waiting job. Jobs without a limit all count as equally and very long.

*easy-pooled*
	The same, as if all nodes were one machine.

*ours*
	The code of *mosixd*(8), with a queue at each home.

The cluster has up to 256 equal nodes (*--nodes*, *--cpus*, *--memory*). *--homes*, *--latency*,
*--start-remote*, *--move-fixed* and *--bandwidth* apply to *ours*. Where the log has no sizes,
*--job-memory* gives the memory per CPU that a move copies. Of the other settings, only
*--estimates*, *--part-nodes* and *--seed* have an effect.

_slowdown_ is the mean bounded slowdown: the time from a job's submission to its end, divided by its
run time or by 10 seconds if that is more, and at least 1. _parts_ is the same mean over all parts.
_wait_ and _longest_ are the mean and the largest time in which a job did not run, and _widest_ is
that mean for the jobs with the most processors. _messages_ counts those between nodes, per part.

The JSON also has two shares of the cluster's CPU time up to the last end: jobs used _utilization_,
and parts held _held\_idle_ while they waited for further nodes.

# MODEL

The jobs on a node share its CPUs evenly, and no job uses more than one CPU. A job therefore runs at
the rate _speed_ · min(1, _CPUs_ / _jobs_), divided by *--paging* while the node's memory is
exceeded. With *--threads*, _CPUs_ means the cores plus the gain of the busy further threads; loads
and bounds count the work of all threads. Jobs compute all the time; the simulator does not model files, pipes or terminals.

Under all policies, nodes know of each other only what gossip has told them, and which jobs they
have just sent there. Only one job leaves a node at a time, except under *ours* on nodes with 16 CPUs
or more, where the moves share the bandwidth. _doc/simulation.md_ has the details, and results.

# EXIT STATUS

The exit status is 0 on success, 1 on failure, and 2 if the options are invalid.

# EXAMPLES

Find out whether a cluster of 200 mixed machines can handle a load of 80 %, and how much moving jobs
helps:

```
mosix-sim --nodes 200 --cpus 2-8 --speed 0.5-2 --memory 8G-64G --arrivals load:0.8 \\
	--length bpareto:1,1,3600 --policy none,e-pvm,mosix,ours --seed 1 --hours 1
```

Compare *xargs -P 64* as one job (*none*) and under *mosix-run --spread* (*ours*):

```
mosix-sim --scenario family --nodes 32 --make-jobs 64 --length fixed:1 --policy none,ours
```

Compare queues on a compressed log:

```
zcat jobs.swf.gz | mosix-sim --swf - --nodes 6 --cpus 16 --memory 64G --estimates 5
```

# SEE ALSO

*mosix*(7), *mosixd*(8), *mosix-run*(1)
