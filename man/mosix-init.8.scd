mosix-init(8)

# NAME

mosix-init - process 1 of a job

# DESCRIPTION

*mosix-guest*(8) starts *mosix-init* as the first process in a job's container. Do not run it by
hand. It leads the job's session, and starts the program in a process group of its own. The
program's parent is *mosix-parent*, a placeholder with the process ID of the caller of
*mosix-run*(1).

*mosix-init* reaps orphans, forwards signals, and records the program's stops and its end in the
container's _/run/mosix.state_. When it exits, the kernel kills what is left (see PROCESSES in
*mosix-run*(1)).

*mosix-init* moves with the job. In a container that has no job yet, it waits under the name
*mosix-ready*.

# SEE ALSO

*mosix-guest*(8), *mosix-run*(1), *mosix*(7)
