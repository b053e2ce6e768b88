mosix-guest(8)

# NAME

mosix-guest - hold one copy of a job on a node

# SYNOPSIS

*mosix-guest*

# DESCRIPTION

*mosixd*(8) starts one *mosix-guest* for each copy of a job on its node, whatever the job's home. Do
not run it by hand. File descriptor 3 is the connection on which *mosixd* assigns it a job. The
daemon always keeps a spare process ready, so that a new job does not wait for the program to load,
nor for the mounts that all jobs have. For ten seconds after a job has started on the node,
further spare processes hold containers for the next jobs of that user or family. Such a process is
named *mosix-spare* until it gets a job.

The guest process creates the job's container (namespaces, mounts and control group) and holds the
other ends of the job's standard input, output and terminal. It starts *mosix-init*(8) and, during a
move, *mosix-ckpt*(8). It makes no decisions of its own.

Child processes look at the job's processes, files and sockets: *mosix-inspect* for obstacles to a
move, *mosix-usage*, *mosix-writes* and *mosix-opens* for its use of resources, *mosix-ports* for
the ports of a replica, and *mosix-tether* for calls that may need the job's home. If one of them
crashes, hangs or is killed, the job runs on. *mosixctl explain* then cannot tell, and a move is
refused, until the next try.

If *mosixd* is stopped, restarted or killed, the job keeps running, and the guest process connects
to the new daemon as soon as one starts.

If the guest process itself is killed, its child *mosix-standby* takes its place. That is not possible
if the guest was handling an event just then, or if both die. The job is then lost: *mosixd* kills
its remaining processes, and *mosix-run*(1) reports the loss. *mosixd* itself kills the guest process
if the job has not ended 30 seconds after *mosixctl kill -KILL*.

A lost job with *mosix-run --recover* is restored from its last checkpoint. While such a
job is away from home, its guest process freezes it if the home stops answering. A child process
named *mosix-keeper* stops the job if the guest process hangs or is not replaced.

# FILES

_/run/mosix/guest.sock_
	The socket on which the guest process reaches a new daemon.

_/run/mosix/job/_
	The directory in which each guest process mounts its job's file systems, in a private mount
	namespace.

# SEE ALSO

*mosixd*(8), *mosix-init*(8), *mosix-ckpt*(8), *mosix*(7)
