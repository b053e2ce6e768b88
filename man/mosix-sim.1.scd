mosix-sim(1)

# NAME

mosix-sim - simulate a cluster and its jobs under several policies of where jobs run

# SYNOPSIS

*mosix-sim* [_OPTION_...]

# DESCRIPTION

*mosix-sim* answers how well jobs would do on a cluster that need not exist: how long they take, how
often they move, whether memory suffices. It runs the same jobs under several policies, among them the
very code with which *mosixd*(8) decides, and prints how they compare. Time is simulated: an hour of
a cluster of 32 nodes takes some seconds. The same settings and seed give the same output, to the byte.

What is simulated, and what is left out, is said in MODEL below.

# OPTIONS

Sizes are in MiB, or have a unit: *512M*, *8G*. Ranges (_A-B_, or a single value) are drawn for each
node by chance.

*-s*, *--scenario* _NAME_
	Begin with these settings: one of the presets that *--help* lists, or a file (see SCENARIOS). Other
	options change them, wherever they stand.

*-j*, *--json*
	Print JSON.

*-p*, *--plot* _DIR_
	Write charts to _DIR_: _slowdown.svg_, _slowdown-cdf.svg_, _spread.svg_ (of the load, over time) and
	_gossip-age.svg_.

*-w*, *--write-trace* _FILE_
	Write the jobs to _FILE_ (see TRACES).

## The cluster

*--nodes* _N_
	Nodes, up to 10000.

*--cpus* _A-B_
	CPUs of each node, whole numbers. A single number may be a fraction: a quota of that much.

*--speed* _A-B_
	Speed of its CPUs; 1 is the standard CPU.

*--memory* _A-B_
	Its memory for jobs; drawn evenly on a logarithmic scale.

*--paging* _X_
	While the memory of a node is exceeded, its jobs take _X_ times as long.

*--swap* _SHARE_
	Swap space, as a share of memory. Beyond it the kernel would kill: counted as OOM.

*--noise* _SHARE_
	Samples of the load are wrong by up to this share.

## Jobs

*--arrivals* _HOW_
	*rate:*_N_: on average _N_ jobs per second in the cluster, independently of each other.
	*load:*_SHARE_: at a rate that keeps this share of all CPUs busy.
	*burst:*_N_*,*_SECONDS_: _N_ at once, again and again.
	*once:*_N_: all at the beginning.

*--length* _DIST_
	Seconds that a job takes on a standard CPU: *fixed:*_X_, *uniform:*_LOW_*,*_HIGH_, *exp:*_MEAN_,
	*pareto:*_ALPHA_*,*_MIN_, *bpareto:*_ALPHA_*,*_MIN_*,*_MAX_ (bounded), *hyper:*_MEAN_*,*_CV2_
	(hyper-exponential with this squared coefficient of variation), *lognormal:*_MEDIAN_*,*_SIGMA_.
	Lifetimes of processes are best described by *pareto* or *bpareto* with an _ALPHA_ of about 1.

*--job-memory* _DIST_
	Their sizes, in the same way. What would not fit on the smallest node is cut down.

*--grow* _SHARE_
	A job begins with a tenth of its size, and has all of it after this share of its run. 0: at once.

*--hints* _SHARE_
	Share of the jobs whose size is known when they start (*mosix-run -m*).

*--homes* _N_
	Jobs are started on the first _N_ nodes only; 0: on all.

*--skew* _X_
	Exponent of Zipf's law by which some of these start more jobs than others; 0: all alike.

*--make-units* _N_, *--make-links* _N_, *--link-length* _DIST_, *--make-jobs* _N_
	Instead of such jobs, a parallel make on the first node: units are compiled (*--length*), each link
	waits for its part of them, and a last one for all links. No more than *--make-jobs* at once.

*--trace* _FILE_
	Jobs come from _FILE_.

## Moves and starts

*--move-fixed* _SECONDS_, *--bandwidth* _MIB/S_
	A move takes this time and that for the job's memory.

*--copyable* _SHARE_, *--writes* _SHARE_
	This share of a job's memory (1) moves in rounds while the job runs, and the job changes this share of it
	per second (0.05). The job stands still for the fixed time and the rest. *--copyable 0* is the stop mode.

*--start-remote* _SECONDS_
	A start on another node takes longer by this.

## Gossip

*--gossip* _KIND_
	*real*: the daemon's own gossip and membership, datagram by datagram. *model*: the same rules for
	large clusters. *exact*: everybody knows everything at every moment. *auto*: *real* up to 256
	nodes, *model* above.

*--window* _N_
	Entries per datagram; 0: what the daemon uses.

*--candidates* _N_
	Decisions look at the _N_ nodes of which the news is freshest; 0: at all that are known.

*--latency* _SECONDS_, *--loss* _SHARE_
	Of datagrams.

## Faults

*--mtbf* _SECONDS_, *--repair* _SECONDS_
	Nodes crash so often on average, each (0: never), and are back after so long. Their jobs begin anew.
	The first node never crashes.

*--partition* _START_,_LENGTH_, *--partition-share* _SHARE_
	The network is cut in two for a while; this share of the nodes is on the far side.

## Settings of mosixd's decisions

*--hysteresis* _H_
	A move must save more than (1 + _H_) times what it costs there.

*--residency* _SECONDS_
	A job that came stays at least as long.

*--near-load* _LOAD_
	Nodes whose load is within this of the best are as good.

*--home-threshold* _LOAD_
	New jobs stay at home as long as its load is below this; 100 is one job on one standard CPU.

## The run

*--hours* _H_
	Time in which jobs arrive.

*--drain* _H_
	Time after that for those that are still there; -1: until all have ended.

*--seed* _N_
	Seed of all random numbers.

*--policy* _LIST_
	*all*, or some of those that *--help* lists, with commas.

*-?*, *--help*, *--usage*
	Print a short help.

*-V*, *--version*
	Print the version.

# OUTPUT

_slowdown_ is how many times as long a job took as it would have taken alone on the fastest node: the
mean, the median and two quantiles. _makespan_ is the time at which the last job ended, _/ bound_ the
same in relation to what no policy could beat, and _spread_ the standard deviation of the nodes' load
(jobs per standard CPU), averaged over time.

_remote_ counts starts on another node, _moves_ all moves. A move for the sake of load is _useless_
if the job had got at least as much work done by its end, or by its next move, had it stayed.
_overloads_ counts how often the memory of a node was exceeded, _avoidable_ those of them when there
was a placement of all jobs without it, and _refused_ how often, per job, the chosen node declined a
start or a move. _lost_ jobs were on a node that crashed.

# SCENARIOS

A file in INI form with the names of the long options:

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

Sections are those of the options above: *cluster*, *jobs*, *moves*, *gossip*, *faults*, *ours* and
*run*. A value with a semicolon after a space has a comment.

# TRACES

A line for each job, sorted by time and numbered from 1:

```
JOB SECONDS HOME LENGTH MIB GROW HINT [before JOB...]
```

_SECONDS_ is when it arrives, _HOME_ the number of a node, _LENGTH_ its seconds on a standard CPU, _HINT_
1 if its size is known from the beginning, and the jobs after *before* wait for it; their numbers must
be larger. A line *parallel* _N_ limits how many run at once. *#* begins a comment.

# MODEL

Jobs of a node share its CPUs evenly, and none uses more than one; so the rate of a job is _speed_ · min(1,
_CPUs_ / _jobs_), divided by *--paging* while memory is exceeded. Jobs compute all the time; files, pipes
and the terminal are not simulated. Nodes sample their load and decide once a second, gossip every half,
each at its own moment, and know of others only what they heard. One job at a time leaves a node.

The other policies know what gossip brings, and remember what they sent where until that shows.
*two-choices* asks both nodes for their load of the moment, as the paper has it, and *mosix* has memory
ushering, too.

# EXIT STATUS

0; 1 if something failed; 2 if the options are wrong.

# EXAMPLES

Would a cluster of 200 mixed machines bear a load of 80 %, and what would moving gain?

```
mosix-sim --nodes 200 --cpus 2-8 --speed 0.5-2 --memory 8G-64G --arrivals load:0.8 \\
	--length bpareto:1,1,3600 --policy none,e-pvm,mosix,ours --seed 1 --hours 1
```

The same with slow links, with charts:

```
mosix-sim --nodes 200 --arrivals load:0.8 --bandwidth 10 --plot charts
```

A parallel make with twice as many jobs at once:

```
mosix-sim --scenario compile --make-jobs 80
```

# SEE ALSO

*mosix*(7), *mosixd*(8), *mosix-run*(1)
