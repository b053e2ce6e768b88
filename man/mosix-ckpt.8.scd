mosix-ckpt(8)

# NAME

mosix-ckpt - carry out one side of a move

# DESCRIPTION

For each move, *mosix-guest*(8) starts one *mosix-ckpt* on the source node and one on the
destination node. Do not run it by hand. Each of the two controls one *criu*(8) process, and they
talk over an encrypted connection.

Killing *mosix-ckpt* or *criu* does not harm the job. It continues on one of the two nodes.
The exception is a process in which *criu* is running code at the source; it may die.

*mosix-ckpt* searches for *criu* in _/usr/local/sbin_, _/usr/sbin_, _/usr/bin_ and _/sbin_.

# SEE ALSO

*mosixd*(8), *mosix-guest*(8), *mosixctl*(1), *mosix*(7)
