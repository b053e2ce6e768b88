mosix-init(8)

# NAME

mosix-init - process 1 of a job

# DESCRIPTION

*mosix-guest*(8) starts *mosix-init* as process 1 in a job's container. Do not run it by
hand. The
program's parent is *mosix-parent*, a placeholder with the process ID of the caller of
*mosix-run*(1).

*mosix-init* reaps orphans, forwards signals, and moves with the job. In a container that has no job yet, it waits
under the name *mosix-ready*.

# SEE ALSO

*mosix-guest*(8), *mosix-run*(1), *mosix*(7)
