mosix-ckpt(8)

# NAME

mosix-ckpt - carries out one half of a move

# DESCRIPTION

*mosix-guest*(8) starts one *mosix-ckpt* for each move, at the node that the job leaves and at the
node where it goes; it is not for use by hand. Each drives one *criu*(8): the first dumps the frozen
job and sends what *criu* writes over an encrypted connection, the second takes it and has the job
restored in the new container, frozen until the home node has decided which copy lives.
For a checkpoint or its restore, *mosix-store*(8) takes the place of the other node.

That it is killed, or *criu*, does no harm: the job goes on where it was, or, after both nodes
have said that they are ready, where the home node decides.

*criu* is looked for in _/usr/local/sbin_, _/usr/sbin_, _/usr/bin_ and _/sbin_.

# SEE ALSO

*mosixd*(8), *mosix-guest*(8), *mosixctl*(1), *mosix*(7)
