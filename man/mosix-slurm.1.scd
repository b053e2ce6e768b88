mosix-slurm(1)

# NAME

mosix-slurm - sbatch, srun, squeue, scancel, sacct, sinfo and scontrol for the queue of MOSIX

# SYNOPSIS

*sbatch* [_OPTION_...] [_SCRIPT_ [_ARG_...]]++
*srun* [_OPTION_...] _PROGRAM_ [_ARG_...]++
*squeue*, *sacct*, *sinfo* [_OPTION_...]++
*scancel* [_OPTION_...] [_ID_...]++
*scontrol* *show* *job* [_ID_] | *show hostnames* [_LIST_] | *show config*++
*scontrol* *hold* | *release* | *requeue* _ID_...++
*scontrol* *update* *JobId=*_ID_ [*TimeLimit=*_TIME_] [*MinMemoryNode=*_SIZE_] [*ArrayTaskThrottle=*_N_]

# DESCRIPTION

These commands translate Slurm's options into jobs of *mosix-run --queue*. They are in
_/usr/lib/mosix/slurm_, and the package _mosix-slurm_ puts them on the PATH. This page says where they
differ from Slurm's; _doc/manual/slurm.md_ is an introduction.

*--help* lists the options that a command has. A command warns of an option that would only tune the
job or send mail, and refuses any other by name. *--account*, *--comment* and *--wckey* are labels,
which MOSIX accepts and does not keep. There is one cluster with one partition, _mosix_.

Job 2.17 has the ID 1002000017 on every node, and *mosixctl* takes that too. The IDs of one home rise by one, and stay below
2^31 for its first million jobs. Nodes above 999 cannot submit. Task 3 of that job's array is 1002000017_3, and also has an ID
of its own.

# SBATCH

The job carries a copy of the script, of at most 1 MiB. _$0_ names that copy, on the job's first node.
It is in memory, so a program that resolves the links in _$0_, as *realpath* does, finds no file.

Options on the command line override variables, which override the *#SBATCH* lines. *sbatch* reads only
*SBATCH_ACCOUNT*, *\_ARRAY_INX*, *\_CONSTRAINT*, *\_CPUS_PER_GPU*, *\_ERROR*, *\_EXCLUSIVE*, *\_EXPORT*,
*\_GPUS*, *\_GPUS_PER_NODE*, *\_GPUS_PER_TASK*, *\_GRES*, *\_INPUT*, *\_JOB_NAME*, *\_MEM_PER_CPU*,
*\_MEM_PER_GPU*, *\_MEM_PER_NODE*, *\_NO_REQUEUE*, *\_OPEN_MODE*, *\_OUTPUT*, *\_PARTITION*,
*\_REQUEUE*, *\_SIGNAL*, *\_TIMELIMIT* and *\_WAIT*.

A job with one task has its home's host name wherever it runs, also in
*SLURM_JOB_NODELIST*, but it listens on the node where it is. A job is _resident_ (see *mosix-run*(1))
if it has several tasks, GPUs, *--nodelist*, *--exclusive* or *--constraint=resident*. No job runs on a
node that has joined the cluster after its submission. A job that excludes its home has *--own-ipc*.

The first node of a job has home's _/tmp_. Each further node has an empty one, which is deleted when the job ends. But
all share home's if the job's working directory lies in it. The files of *srun --input*, *--output* and *--error* are always home's.

*--nodes*, *--ntasks*, *--ntasks-per-node*, *--cpus-per-task*
	The tasks are spread evenly over the fewest nodes that can hold them, and each node gives the job
	the same CPUs. If *--nodes* is a range, the job gets the minimum. *--cpus-per-task* also sets
	*OMP_NUM_THREADS*, unless you have set it. *mpirun* starts one rank for each task.

*--nodelist*
	The job gets no other nodes, so *--nodes* cannot ask for more.

*--exclusive*
	The job takes all CPUs of its nodes. If their sizes differ, it uses only those of the most common size.

*--mem*, *--mem-per-cpu*, *--mem-per-gpu*
	These reserve memory, as *mosix-run --memory* does.

*--gres=gpu*[:_MODEL_][:_N_], *--gpus*, *--gpus-per-node*, *--gpus-per-task*
	Each node gives the job the same number of GPUs, and each task sees all of them.

*--dependency*
	MOSIX has *afterok*, *afterany* and *singleton*, for jobs that were submitted on the same node. It
	cancels a job whose dependency has failed. A cancelled job that exits with 0 counts as killed by SIGTERM.

*--export*
	Without *ALL*, the job still gets *HOME*, *LANG*, *LOGNAME*, *PATH*, *SHELL* and *USER*.

*--nice*
	This orders your own jobs. It is the negative of *mosix-run --priority*, and counts up to 100.

*--requeue*
	*scontrol requeue* works unless the job has *--no-requeue*. A job whose node shuts down or reboots starts again, up
	to five times.

*--wait*
	For an array, *sbatch* exits with the status of the first task that has failed.

At the time limit, all processes get SIGTERM, and SIGKILL 10 seconds later. After *scancel* they have
30 seconds, but only about 10 once the script itself has ended. To give a program all 30, let
the script *exec* it, or trap SIGTERM and *wait*.

# SRUN

Inside a job, *srun* runs a step on the job's nodes, and waits while other steps hold the CPUs. A step has the memory, GPUs and time of its job. Outside of a job, *srun* waits
in the queue for a job of its own, which ends with it. *--pty* runs one task.

Each task gets all of standard input. If that is a pipe, no task can be more than 64 MiB ahead of another. The tasks' lines stay
whole up to 64 KiB, except with *--unbuffered*. After SIGTERM, output that nobody reads for two seconds is dropped.

A signal for *srun* reaches all processes of the step; SIGALRM only those on its own node. When a node's tasks have ended, their
remaining processes are killed after a second, or after 30 if the step has got SIGTERM. *--kill-on-bad-exit* gives the tasks 30 seconds
too, and reaches other nodes when the first one has finished.

An *srun* inside a task on a further node cannot use the first node.

*srun* reads *SLURM_EXPORT_ENV*, *\_KILL_BAD_EXIT*, *\_LABELIO*, *\_MPI_TYPE*, *\_OPEN_MODE*, *\_OVERCOMMIT*, *\_OVERLAP* and
*\_UNBUFFEREDIO*, and *SRUN_CPUS_PER_TASK* and *SRUN_EXPORT_ENV*.

*srun* has no PMI, so start programs with MPI by *mpirun*. It refuses a program in which it finds MPI, but
cannot see one that a script starts. MPICH then fails, and Open MPI warns that it starts singletons.

# SQUEUE AND SACCT

You see your own jobs of the queue; root sees everybody's. A parked or frozen job is SUSPENDED.
*squeue --states* knows a job for five minutes after its end.

If a node is down, the commands say that the jobs submitted there are missing. They then exit with 1 if
the list is empty, which stops batchtools.

*sacct* has no lines for steps. It lists your last 1,000 successes and 1,000 failures of each node, for a
week. Use *--jobs* to get the state of that week's other jobs, and of ended jobs of *srun*. An ended job
has no Timelimit, ReqMem or WorkDir.

*squeue --format* has the letters *aAbCDeFijkKlLmMNPqrRStTuUVZ*. *sacct --format* has Account, AllocCPUS,
Cluster, Comment, Elapsed, ElapsedRaw, End, ExitCode, JobID, JobIDRaw, JobName, MaxRSS, NCPUS, NNodes,
NodeList, Partition, QOS, Reason, ReqCPUS, ReqMem, Start, State, Submit, Timelimit, TotalCPU, UID, User
and WorkDir. A name has at most 255 bytes.

# SCANCEL, SINFO AND SCONTROL

*scancel --signal* reaches only the script, so it needs *--batch*, except for SIGKILL.

After *mosixctl drain*, a node is _draining_ in *sinfo* while a job runs there or has its home there, and then _drained_.
*sinfo --format* has the letters *acCDefFGlmnNPRtT*.

*scontrol show job* prints _Command_, the script's path at its submission, only inside that job.
*scontrol update* moves the time of *--signal* and *SLURM_JOB_END_TIME* only while the job waits.
*scontrol hold* works for a job that waits, and *scontrol requeue* for one that runs.

# EXIT STATUS

0, or 1 after an error. As in Slurm, *sbatch* and *srun* exit with 255 after an unknown option and after
some malformed values. *srun* exits with the highest status of its tasks, and *sbatch --wait* as the script.

# SEE ALSO

*mosix-run*(1), *mosix-rsh*(1), *mosixctl*(1), *mosix*(7)
