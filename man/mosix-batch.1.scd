mosix-batch(1)

# NAME

mosix-batch - queue the lines of a file as jobs

# SYNOPSIS

*mosix-batch* [_OPTION_...] [_FILE_]

# DESCRIPTION

```
for f in *.wav; do echo "flac -s $f"; done | mosix-batch
mosix-batch --state done --output results --retry 2 jobs.txt
```

*mosix-batch* puts each line of _FILE_ into the queue as a job, and waits until all have ended. A
line starts when a node has a free CPU (see THE QUEUE in *mosix-run*(1)). Without _FILE_, or with
*-*, it reads standard input. It skips empty lines and lines that begin with *#*.

Each line runs with */bin/sh -c* in the current directory, and reads _/dev/null_. When it ends,
*mosix-batch* prints its output in one piece, and reports a failure.

After *^C*, no more lines start, and the running ones finish. A second *^C* or a SIGTERM sends them
SIGTERM, and SIGKILL 5 seconds later. Jobs outlive *mosix-batch* only with *--detach*.

Inside a job that itself came from the queue, the lines start at once, unless you give *--queue* or an
option that implies it.

## Scripts are refused

The lines must not depend on each other. If they seem to, as after a lone *cd* or in a loop over several lines,
*mosix-batch* runs nothing and names the line. To run a script as one job, use *mosix-run -q -d bash* _FILE_.

# OPTIONS

*-j*, *--jobs* _N_
	Run at most _N_ jobs at a time.

*-r*, *--nodes* _NODES_
	Use only these nodes, and wait for them. _NODES_ is as for *mosix-run --on*. *2* means node number 2, not two nodes.

*-k*, *--keep-order*
	Print the output in the order of the lines.

*-o*, *--output* _DIR_
	Write the output of line _N_ to _DIR_/_N_*.out* and _DIR_/_N_*.err*. Nothing is overwritten:
	older files move to _DIR_/*.replaced-*_K_/, which you may remove. The files of a running batch,
	and of lines that *--state* skips, stay in place; the new line then writes to _N_*.2.out*.

*-s*, *--state* _FILE_
	Record each successful line in _FILE_, and skip the lines that are recorded there. Lines count
	by their text, so you may reorder them. Failed and edited lines run again.

*-R*, *--retry* _N_
	Restart a line up to _N_ times if its job could not start or was lost with its node.

*-f*, *--fail-fast*
	When a line fails, start no more lines and end the running ones.

*-d*, *--dry-run*
	Print the number and text of each line that would run, but run nothing. Unlike in *mosix-run*, *-d* does not detach.

*--independent*
	Run each line by itself, even if the input looks like a script.

*-J*, *--json*
	Print a summary with the fields *lines*, *succeeded*, *failed*, *skipped*, *not_started*,
	*seconds* and *failures*. Each failure has *line*, *command*, *tries*, *lost*, *job*, and either
	*status* or *signal*. Add *--output* to keep the jobs' output apart from the summary.

*-v*, *--verbose*
	Report on each job's standard error where the job runs.

*--name* _NAME_
	Give all jobs this name, by which *mosixctl*(1) can choose them.

*--detach*
	Do not wait for the jobs (see DETACHED BATCHES).

*-q*, *--queue*
	Use the queue even inside a job that came from it.

*-m*, *--memory* _SIZE_, *--cpus* _N_, *--gpus* _N_, *--time-limit* _TIME_, *--priority* _N_, *--after* _JOBS_, *--after-any* _JOBS_, *--on-end* _COMMAND_
	As in *mosix-run*(1), for each job.

Further options of *mosix-run*(1)
	These apply to each job, and must be written in full: *--spread*, *--wide*, *--send*, *--home*,
	*--lock*, *--resident*, *--scratch*, *--cpu-bound*, *--io-bound*, *--class*, *--no-tether*,
	*--own-ipc*, *--home-shm*, *--own-shm*, *--wait-all*, *--renumber-files*, *--net*, *--no-net*,
	*--home-port*, *--checkpoint-every*, *--keep-files*, *--recover*, *--roll-back* and
	*--overwrite*.

*-?*, *--help*, *--usage*
	Print a short help text.

*-V*, *--version*
	Print the version.

# DETACHED BATCHES

```
mosix-batch --detach --name night -m 2G -o results jobs.txt >numbers
mosixctl ps --name night                # those that wait or run
xargs mosixctl wait --json <numbers     # how each one has ended
```

With *--detach*, *mosix-batch* prints the jobs' numbers in the order of the lines, and exits once
all are queued. The jobs are named after _FILE_. Four options change:

- *--output* writes standard error to _DIR_/_N_*.out* too. Without it, all output goes to
  mosix-_JOB_.out.
- *--retry* also restarts a line that fails, 100 times at most.
- *--state* records the queued lines. The same command then queues only the lines that are new or
  have failed. Run it within a week after the jobs end; later, their results are forgotten.
- *--json* prints the counts *lines*, *queued* and *skipped*, an array *jobs* of objects with *line*
  and *job*, and an array *unconfirmed* of line numbers.

If a line is refused, or after *^C*, the jobs so far stay in the queue, and *mosix-batch* lists them.

# EXIT STATUS

|[ *0*
:< all lines succeeded, or are queued with *--detach*
|  *1*
:  some lines failed
|  *125*
:  *mosix-batch* itself failed, or the input is a script

If a signal interrupted the run, *mosix-batch* kills itself with the same signal.

# SEE ALSO

*mosix*(7), *mosix-run*(1), *mosix-make*(1)
