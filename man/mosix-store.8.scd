mosix-store(8)

# NAME

mosix-store - write or read one checkpoint

# DESCRIPTION

*mosix-guest*(8) starts one *mosix-store* for each checkpoint and each restore. Do not run it by
hand. It exchanges the job's images with *mosix-ckpt*(8), saves the job's files and puts them back.
It uses the permissions of the job's user, and root's for the image of a parked job.

If *mosix-store* is killed while it writes, the job keeps running and the previous checkpoint stays
intact.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-checkpoints*(7), *mosix-guest*(8), *mosix-ckpt*(8)
