mosix-guest(8)

# NAME

mosix-guest - hold one copy of a job on a node

# SYNOPSIS

*mosix-guest*

# DESCRIPTION

*mosixd*(8) starts one *mosix-guest* for each copy of a job on its node, whatever the job's home. Do
not run it by hand. File descriptor 3 is the connection on which *mosixd* assigns it a job. A
process that waits for a job, so that the job starts sooner, is named *mosix-spare*.

The guest creates the job's container, and holds the other ends of its streams and terminal. It
starts *mosix-init*(8) and, during a move, *mosix-ckpt*(8).

The guest survives a restart of *mosixd*. If it is killed, its child *mosix-standby* usually takes
its place; otherwise the job is lost. To end a job, use *mosixctl kill*. _doc/jobs.md_ lists its
other children, and says what happens when they fail.

# FILES

_/run/mosix/guest.sock_
	The socket on which the guest reaches a new daemon.

_/run/mosix/job/_
	Where each guest mounts its job's file systems, in a private mount namespace.

# SEE ALSO

*mosixd*(8), *mosix-init*(8), *mosix-ckpt*(8), *mosix*(7)
