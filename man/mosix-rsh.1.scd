mosix-rsh(1)

# NAME

mosix-rsh - run a shell command on another node, as a launcher for MPI

# SYNOPSIS

*mosix-rsh* [*-n*] _NODE_ _COMMAND_...

# DESCRIPTION

*mosix-rsh* joins the words of _COMMAND_, as *rsh* and *ssh* do, and runs them with _/bin/sh_ on
_NODE_. The command has the caller's files, environment, directory, limits and umask, but the host name and
network of _NODE_. If *SHELL* names *csh* or *tcsh*,
the command finds _/bin/sh_ there instead.

With *-n*, the command reads no input. *mosix-rsh* accepts and ignores these options of *ssh*:
*-46aACkKqTvxXY*, and *-c*, *-F*, *-i*, *-o* and *-p* with their values.

## In a job with --nodes

A job of *mosix-run --nodes* runs on its first node, and has a _part_ on each of the others. The
command runs in the part on _NODE_, with that part's CPUs, GPUs and scratch folder, and the variables that name them.

_NODE_ is the name, host name or address of one of the job's nodes. A command in a part can reach the other parts, but not
the first node.

*mosix-rsh* passes the three standard streams, and sends SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1,
SIGUSR2, SIGURG and SIGXCPU on to the command's process group. It ends when the shell and its output have ended.
Daemons that the command has left run on until the job ends. If *mosix-rsh* is killed earlier, so
are all processes of the command.

Firewalls must pass the TCP ports 21000 to 21999 between the nodes, besides those that MPI uses.

## Outside of a job

The command is a resident job (see *--resident* in *mosix-run*(1)), which ends when all its
processes have ended. It does not wait in the queue, and reserves no CPUs.

# MPI

In a job with *--nodes*, a plain *mpirun* of Open MPI 4, Open MPI 5 or MPICH starts one rank for
each of the job's CPUs. It does the same in any other queued job that has several *--cpus*, or
a variable *SLURM\_*... in its environment. Open MPI pins no ranks
to cores, because jobs share their nodes; give it *--bind-to core* if your job has whole nodes.

With *--nodes*, even *--nodes 1*, *OMP_NUM_THREADS* is 1 unless you have set it. Without
*--nodes* it equals *--cpus*; set it to 1, or each rank may start that many threads.

# ENVIRONMENT

*MOSIX_NODE_FILE*
	A file that names the job's nodes, the first node first, with one line for each CPU. A job of *sbatch*
	has one for each task.

*MOSIX_RSH_NODES*, *MOSIX_RSH_KEY_FILE*
	The addresses of the nodes, and a file with the job's key. Only the job can read that file.
	Whoever has the key can run commands as you while the job runs.

*MOSIX_DEFAULTS*
	The variables that MOSIX has set for MPI, such as *OMPI_MCA_plm_rsh_agent* and
	*HYDRA_HOST_FILE*. MOSIX leaves those that you have set, and options of *mpirun* override them.

# EXIT STATUS

That of the command, or 125 if *mosix-rsh* fails.

# LIMITS

Open MPI 4 fails or hangs if two nodes have a device with the same address. That is so for
_docker0_, and for _mosix0_ on the homes of jobs with *--net*. Name the right device, as in
*--mca btl_tcp_if_include eth0*.

# EXAMPLES

24 ranks on three nodes, and then 6 ranks with four threads each:

```
mosix-run --nodes 3 --cpus 8 mpirun ./a.out
OMP_NUM_THREADS=4 mosix-run --nodes 3 --cpus 8 mpirun -N 2 ./a.out    # MPICH: -ppn 2 -n 6
```

A command on each node of the job:

```
for node in $(uniq "$MOSIX_NODE_FILE"); do mosix-rsh -n "$node" 'cp input "$TMPDIR"'; done
```

Open MPI, and then MPICH, without the queue:

```
mpirun --mca plm_rsh_agent mosix-rsh --mca plm_ssh_no_tree_spawn 1 -H n1:2,n2:2,n3:2 -n 6 ./a.out
mpirun -launcher rsh -launcher-exec "$(command -v mosix-rsh)" -hosts n1:2,n2:2,n3:2 -n 6 ./a.out
```

# SEE ALSO

*mosix-run*(1), *mosix*(7)
