mosix-init(8)

# NAME

mosix-init - process 1 of a job

# DESCRIPTION

*mosix-guest*(8) starts *mosix-init* as the first process in a job's container. Do not run it by
hand. It leads the job's session and starts the user's program in a separate process group, with the
user's identity, resource limits and signal settings. It hides from the program the system calls
whose state cannot move. The program's parent is *mosix-parent*, a placeholder with the process ID
of the caller of *mosix-run*(1).

While the program runs, *mosix-init* reaps orphaned processes and forwards the signals that
*mosix-guest*(8) sends. It records each change of the program's state (stopped, continued or ended)
in the container's _/run/mosix.state_. When *mosix-init* exits, the kernel kills what is left (see
PROCESSES in *mosix-run*(1)).

*mosix-init* moves with the job. In a container that has no job yet, it waits under the name
*mosix-ready*.

# SEE ALSO

*mosix-guest*(8), *mosix-run*(1), *mosix*(7)
