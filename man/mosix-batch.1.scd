mosix-batch(1)

# NAME

mosix-batch - run the lines of a file as jobs on the nodes of a cluster

# SYNOPSIS

*mosix-batch* [_OPTION_...] [_FILE_]

# DESCRIPTION

*mosix-batch* runs each line of _FILE_ with */bin/sh -c* as a separate job on the best node (see
*mosix-run*(1)), several at a time. If _FILE_ is omitted or is *-*, it reads standard input. It
skips empty lines and lines that begin with *#*, and reads all lines before it starts the first one.
Lines may end in LF, CR LF or CR. To give a command a CR character, put it in quotes. The input may
have 10 million lines and 1 GiB, and each line must be shorter than 128 KiB.

Jobs start in the current directory, with _/dev/null_ as standard input and no descriptor above 2.
When a job ends, *mosix-batch* copies the job's standard output and standard error in one piece to
its own. On a terminal it also shows a progress line. Otherwise it reports only the lines that fail.

The lines must not depend on each other. To run a script as one job, as *sbatch* does, use
*mosix-run -q -d bash* _FILE_. *mosix-batch* runs nothing if its input is plainly a script:

- A line only prepares the shell for later ones, as *cd*, *export*, *source*, *set*, *module load*,
  an assignment or the definition of a function do. *cd a && ./run* and *X=1 ./run* are fine.
- A line goes on in the next one: a loop, an *if*, a quotation, a here-document, or a final *\\*.
- A line needs a variable that only an earlier line sets.
- A line without its own *cd* follows one that has changed the directory, and it begins with *rm*
  or *mv*, or the input with *#!*.
- The input begins with *#!*, and a line that begins with *rm* or *mv* follows other work.
- A line begins with *wait*, or asks for the *$?* of the line before.
- A comment holds options for another batch system, as *#SBATCH* and *#PBS* do.

*mosix-batch* also warns if the first command of a line lacks its program or cannot write its output.

After *^C*, *mosix-batch* starts no more lines and waits for the running jobs. A second *^C*, or a
SIGTERM, also ends the running jobs: they get SIGTERM, and SIGKILL 5 seconds later. Jobs outlive
*mosix-batch* only with *--detach*.

# OPTIONS

*-j*, *--jobs* _N_
	Run _N_ jobs at a time. The default is two for each processor of the reachable nodes.

*-r*, *--nodes* _NODES_
	Run jobs only on these nodes, or at home if none of them is available. _NODES_ is as for
	*mosix-run --on*. It is never a count: *--nodes 2* means node number 2, also with *--queue*,
	whereas *mosix-run --nodes 2* asks for two nodes. Excludes *--home*.

*-k*, *--keep-order*
	Print the output of the jobs in the order of the input lines.

*-o*, *--output* _DIR_
	Write each job's output to _DIR_/_NUMBER_*.out* and _DIR_/_NUMBER_*.err* instead of printing
	it. _NUMBER_ is the line number. Older files of these names move to _DIR_/*.replaced-*_K_/,
	which you may remove. But a name stays with a line that *--state* skips, and with a detached
	job that has not ended; _DIR_/*.mosix-batch* lists such jobs. Another *mosix-batch* that
	still runs on this node keeps its names too, for all line numbers. The new line then writes
	to _NUMBER_*.2.out*, _NUMBER_*.3.out* and so on. *mosix-batch* reports both cases.

*-s*, *--state* _FILE_
	Record each successful line in _FILE_, and skip the lines that an earlier run recorded
	there. Lines count by their text, not their position, and identical lines count separately;
	so failed and edited lines run again. *mosix-batch* reports how many recorded lines are no
	longer in the input. With *--keep-order*, a line is recorded only after its output has been
	printed, so it runs again if *mosix-batch* is killed before that.

*-R*, *--retry* _N_
	Restart a line up to _N_ times if its job could not be started or was lost with its node.
	Without this option, such a line counts as failed. If *mosixd*(8) stops on this node during
	the batch, the next lines wait until it is back.

*-f*, *--fail-fast*
	When a line fails, start no more lines and end the running jobs.

*-d*, *--dry-run*
	Print the number and text of each line that would run, but run nothing. The file of
	*--state* is only read.

*--independent*
	Run each line by itself, even if the input looks like a script.

*-J*, *--json*
	Write a JSON summary to standard output at the end. It has the fields *lines*, *succeeded*,
	*failed*, *skipped*, *not_started*, *seconds* and *failures*. For each failed line,
	*failures* has *line*, *command*, *tries*, *lost*, *job*, and either *status* or *signal*.
	Combine this option with *--output* to keep the jobs' output apart from the summary.

*-v*, *--verbose*
	Report on each job's standard error where the job runs and where it moves.

*--name* _NAME_
	Give all jobs this name, by which *mosixctl*(1) can choose them.

*--detach*
	Hand the lines to the queue and exit (see DETACHED BATCHES). Implies *--queue*.

*-q*, *--queue*
	Let each job wait until a node has room for it. A waiting job counts as a running one for
	*--jobs* and *^C*. With *--nodes*, jobs wait for those nodes and do not fall back to home.

*-m*, *--memory* _SIZE_, *--time-limit* _TIME_, *--on-end* _COMMAND_
	As in *mosix-run*(1), for each job.

*--cpus* _N_, *--gpus* _N_, *--priority* _N_, *--after* _JOBS_, *--after-any* _JOBS_
	Likewise, also for *OMP_NUM_THREADS*. These need *--queue* or *--detach*.

Further options of *mosix-run*(1)
	These apply to each job, and must be written in full: *--spread*, *--wide*, *--send*, *--home*,
	*--lock*, *--resident*, *--scratch*, *--cpu-bound*, *--io-bound*, *--class*, *--no-tether*,
	*--own-ipc*, *--home-shm*, *--own-shm*, *--wait-all*, *--renumber-files*, *--net*, *--no-net*,
	*--home-port*, *--checkpoint-every*, *--keep-files*, *--recover*, *--roll-back* and
	*--overwrite*. The others concern a single job, or have another meaning here.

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

With *--detach*, each line becomes a job as by *mosix-run --queue --detach*. *mosix-batch* prints
the jobs' numbers in the order of the lines, and exits with 0 once all are queued. The default name
of the jobs is that of _FILE_, or *batch*. *--jobs*, *--keep-order*, *--fail-fast* and *--verbose*
are refused, and four options change:

- *--output* writes both standard output and standard error to _DIR_/_NUMBER_*.out*. Without it,
  they go to mosix-_JOB_.out.
- *--retry* also restarts a line that fails, 100 times at most.
- *--state* records the job of each queued line. The same command then queues only the lines that
  are new, were left over or have failed. It must learn a job's result within a week of its end;
  after that it refuses to guess, and says how to edit _FILE_.
- *--json* prints the counts *lines*, *queued* and *skipped*, an array *jobs* of objects with *line*
  and *job*, and an array *unconfirmed* of line numbers.

*mosix-batch* stops at *^C*, or with status 125 if a line is refused. It then prints the numbers of
the jobs so far, which stay in the queue, and lists on standard error which lines are queued and
which are not. If *mosixd* dies, or after a second *^C*, it lists up to 256 unconfirmed lines too.
These may be queued although *--state* has not recorded them; look for them with *mosixctl ps*.

# EXIT STATUS

|[ *0*
:< all lines succeeded
|  *1*
:  some lines failed; their number is printed on standard error
|  *125*
:  *mosix-batch* itself failed: the options are invalid, the input is a script, no daemon runs, or a
   file cannot be read or written

If a signal interrupted the run, *mosix-batch* kills itself with the same signal.

# EXAMPLES

```
for f in *.wav; do echo "flac -s $f"; done | mosix-batch
mosix-batch --state done --output results --retry 2 jobs.txt
```

# SEE ALSO

*mosix*(7), *mosix-run*(1), *mosix-make*(1)
