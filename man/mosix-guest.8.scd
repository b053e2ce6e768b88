mosix-guest(8)

# NAME

mosix-guest - hold one copy of a job on a node

# SYNOPSIS

*mosix-guest*

# DESCRIPTION

*mosixd*(8) starts one *mosix-guest* for each job on its node, whatever the job's home. Do
not run it by hand. A
process that waits for a job, so that the job starts sooner, is named *mosix-spare*.

The guest creates the job's container, and holds the other ends of its streams and terminal. It
starts *mosix-init*(8) and, during a move, *mosix-ckpt*(8).

The guest survives a restart of *mosixd*. If it is killed, its child *mosix-standby* usually takes
its place; otherwise the job is lost. To end a job, use *mosixctl kill*. _doc/jobs.md_ lists its
other children.

# SEE ALSO

*mosixd*(8), *mosix-init*(8), *mosix-ckpt*(8), *mosix*(7)
