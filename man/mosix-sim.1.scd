mosix-sim(1)

# NAME

mosix-sim - simulate a cluster and compare policies for placing and moving jobs

# SYNOPSIS

*mosix-sim* [_OPTION_...]

# DESCRIPTION

*mosix-sim* predicts how long jobs would take on a cluster, how often they would move, and whether there is
enough memory. It runs the same jobs under several policies, of which *ours* is the code of *mosixd*(8). The same
settings and seed always give the same output.

The jobs on a node share its CPUs evenly. Each computes all the time on at most one CPU, and uses no files.
_doc/simulation.md_ has the model, and results.

# EXAMPLES

Find out how much moving jobs helps 200 mixed machines at a load of 80 %:

```
mosix-sim --nodes 200 --cpus 2-8 --speed 0.5-2 --memory 8G-64G --arrivals load:0.8 \\
	--length bpareto:1,1,3600 --policy none,e-pvm,mosix,ours --seed 1 --hours 1
```

Compare queues on a compressed log:

```
zcat jobs.swf.gz | mosix-sim --swf - --nodes 6 --cpus 16 --memory 64G --estimates 5
```

# OPTIONS

Sizes are in MiB unless they have a unit, as in *8G*. _A-B_ is a single value, or a range from which
each node gets a random one.

*-s*, *--scenario* _NAME_
	Start from a preset that *--help* lists, or from a file (see FILES). Other options override it.

*--policy* _LIST_
	Compare *all* policies, or some of those that *--help* lists, separated by commas.

*--hours* _H_
	The period during which jobs arrive.

*--drain* _H_
	The further hours in which they may finish; -1 waits for all.

*--seed* _N_
	The seed for all random numbers.

*-j*, *--json*
	Print JSON.

*-p*, *--plot* _DIR_
	Write charts to _DIR_, as SVG.

*-?*, *--help*, *--usage*; *-V*, *--version*
	Print a short help text, or the version.

## The cluster

*--nodes* _N_
	The number of nodes, up to 10000.

*--cpus* _A-B_, *--speed* _A-B_, *--memory* _A-B_
	Each node's CPUs, their speed (1 is the standard), and its memory. A fraction of a CPU simulates a quota.

*--threads* _N_, *--thread-gain* _SHARE_
	Each core has _N_ of these CPUs as hyperthreads (default 1). Each further busy thread adds
	_SHARE_ to the work of its core (default 0.25).

*--paging* _X_
	The factor by which jobs slow down while their node's memory is exceeded.

*--swap* _SHARE_
	The swap space, as a share of memory. Going beyond it counts as OOM.

*--noise* _SHARE_
	The maximum relative error of load samples.

## Jobs

*--arrivals* _HOW_
	*rate:*_N_ brings _N_ jobs per second on average, and *load:*_SHARE_ enough to keep that share of all CPUs busy.
	*burst:*_N_*,*_SECONDS_ brings _N_ jobs together at that interval, and *once:*_N_ all at the start.

*--length* _DIST_, *--job-memory* _DIST_
	The jobs' seconds on a standard CPU, and their sizes, which are capped to fit on the smallest node. _DIST_ is
	*fixed:*_X_, *uniform:*_LOW_*,*_HIGH_, *exp:*_MEAN_, *pareto:*_ALPHA_*,*_MIN_,
	*bpareto:*_ALPHA_*,*_MIN_*,*_MAX_ (bounded Pareto), *hyper:*_MEAN_*,*_CV2_ (hyper-exponential) or
	*lognormal:*_MEDIAN_*,*_SIGMA_. Real lifetimes have an _ALPHA_ of about 1.

*--grow* _SHARE_
	Each job grows from a tenth to its full size in this share of its run.

*--hints* _SHARE_
	The share of jobs that declare their size (*mosix-run -m*).

*--homes* _N_, *--skew* _X_
	Jobs start on the first _N_ nodes (0 means all), by a Zipf distribution with the exponent _X_ (0 means evenly).

*--make-units* _N_, *--make-links* _N_, *--link-length* _DIST_, *--make-jobs* _N_
	Simulate a parallel make on the first node. *--length* sets the time to compile a unit. Each link
	waits for its share of the units, and a final link for all others.

*--trace* _FILE_; *-w*, *--write-trace* _FILE_
	Read the jobs from _FILE_, or write them to it (see FILES).

## Moves and starts

*--move-fixed* _SECONDS_, *--bandwidth* _MIB/S_
	A move takes this fixed time, plus the time to transfer the job's memory.

*--copyable* _SHARE_, *--writes* _SHARE_
	The share of a job's memory that is copied while it runs (default 1), and the share of that which the
	job changes per second (default 0.05).

*--start-remote* _SECONDS_, *--start-cpu* _SECONDS_
	The extra time that a start on another node takes, and the CPU time that it costs the home.

## Gossip

*--gossip* _KIND_
	*real* runs the daemon's own code, *model* approximates it, and *exact* lets every node know everything.
	*auto* selects *real* for up to 256 nodes, and *model* for more.

*--window* _N_
	The number of entries per datagram, up to 64. 0 selects the daemon's value.

*--candidates* _N_
	Decisions consider only the _N_ nodes with the latest news. 0 means all.

*--latency* _SECONDS_, *--loss* _SHARE_
	The latency of datagrams, and the share of them that is lost.

## Faults

*--mtbf* _SECONDS_, *--repair* _SECONDS_
	The mean time between crashes of each node but the first (0 means never), and the time until it returns.
	Its jobs start again.

*--partition* _START_,_LENGTH_, *--partition-share* _SHARE_
	Cut this share of the nodes off for that time.

## Settings of mosixd's decisions

*--hysteresis* _H_
	A move must save more than (1 + _H_) times the job's cost on the destination.

*--residency* _SECONDS_, *--home-threshold* _LOAD_, *--guests* _N_
	As in *mosixd.conf*(5), where the last is *[guests] max*.

*--near-load* _LOAD_
	Nodes whose load is within _LOAD_ of the best node count as equally good.

## Queues

*--swf* _FILE_
	Compare queues on a log in the Standard Workload Format; *-* is standard input (see QUEUES).

*--estimates* _HOW_
	The jobs' time limits: *log* (the default), *none*, or a number _X_ for random limits of 1 to _X_ times
	the run time. No job is cut short.

*--part-nodes* _N_
	Up to _N_ nodes of a wide job start together (default 1). A wider job becomes several _parts_, which start
	independently.

# OUTPUT

|[ _slowdown_
:< a job's time, divided by its time alone on the fastest node
|  _makespan_, _/ bound_
:  when the last job ended; that time divided by a bound that no policy can beat
|  _spread_
:  the mean standard deviation of the nodes' loads
|  _remote_, _moves_, _refused_
:  starts on another node; moves; how often, per job, the chosen node declined
|  _useless_
:  moves for load that did not help the job itself
|  _overloads_, _avoidable_
:  how often a node's memory was exceeded; how often another placement would have prevented that
|  _lost_
:  jobs on a node that crashed

# QUEUES

*--swf* compares *ours* with three central schedulers. *fcfs* starts jobs in the order of their submission, *easy* does
EASY backfilling, and *easy-pooled* does that as if all nodes were one machine. It skips partial runs, and jobs that lack
a submission time, run time or number of processors.

The cluster has up to 256 equal nodes (*--nodes*, *--cpus*, *--memory*). *--homes*, *--latency*,
*--start-remote*, *--move-fixed* and *--bandwidth* apply to *ours*. Where the log has no sizes,
*--job-memory* gives the memory per CPU. The other settings of cluster and jobs have no effect.

_slowdown_ is a job's time from submission to end, divided by its run time or by 10 seconds if that is more. _parts_ is
the same for parts. _wait_ and _longest_ are the mean and the largest wait, and _widest_ is the mean wait of the jobs with
the most processors. _messages_ counts those per part. The JSON adds the shares of all CPU time that jobs used
(_utilization_), and that they held while they waited for further nodes (_held\_idle_).

# FILES

A scenario is an INI file whose keys are the long options. The sections *cluster*, *jobs*, *moves*, *gossip*,
*faults* and *ours* follow the groups above. The options of queues belong to *jobs*, and the first group is *run*.

```
[cluster]
nodes = 40
memory = 32G-64G ; a comment
```

A trace has one line for each job, sorted by time and numbered from 1:

```
JOB SECONDS HOME LENGTH MIB GROW HINT [before JOB...]
```

_SECONDS_ is the arrival time, and _HINT_ is 1 if the job declares its size. The later jobs after *before*
wait for this one. A line *parallel* _N_ limits how many jobs run at a time, and *#* starts a comment.

# EXIT STATUS

The exit status is 0 on success, 1 on failure, and 2 if the options are invalid.

# SEE ALSO

*mosix*(7), *mosixd*(8), *mosix-run*(1)
