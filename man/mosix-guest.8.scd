mosix-guest(8)

# NAME

mosix-guest - holds one copy of a job on a node

# SYNOPSIS

*mosix-guest*

# DESCRIPTION

*mosixd*(8) starts one *mosix-guest* for each copy of a job that runs on its node, whoever's home
that is; it is not for use by hand. Descriptor 3 is the connection to *mosixd*, on which it is told
which job it is for. One more is always kept ready, so that no job's start waits for it to be loaded:
until it gets its job it is called *mosix-spare*.

The guest process makes the job's container (namespaces, mounts, control group), holds the other ends
of the job's standard input, output and terminal, starts *mosix-init*(8), and during a move starts
*mosix-ckpt*(8). It decides nothing by itself.

When *mosixd* is stopped, restarted or killed, the job runs on and its guest process connects to the
new daemon as soon as that is there. When the guest process itself is killed, the job is lost:
*mosixd* kills what is left of it, and *mosix-run*(1) says so.

A job with *mosix-run --recover* is restored from its last checkpoint instead. Away from home, its guest process
freezes it when home stops answering. A child called *mosix-keeper* stops the job if the guest process dies or hangs.

# FILES

_/run/mosix/guest.sock_
	Where a new daemon is found.

_/run/mosix/job/_
	Where each guest process has the mounts of its job, in a mount namespace of its own.

# SEE ALSO

*mosixd*(8), *mosix-init*(8), *mosix-ckpt*(8), *mosix*(7)
