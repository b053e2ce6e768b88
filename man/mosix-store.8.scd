mosix-store(8)

# NAME

mosix-store - write or read one checkpoint

# DESCRIPTION

*mosix-guest*(8) starts one *mosix-store* for each checkpoint and each restore. Do not run it by
hand. It exchanges the job's images with *mosix-ckpt*(8), saves the job's files and puts them back.
It uses the permissions of the job's user, and root's for the image of a parked job.

If *mosix-store* is killed while it writes, the job keeps running and the previous checkpoint stays
intact.

For each parked job, *mosixd*(8) starts one at the job's home, which *ps*(1) shows as
*mosix-holder*. It keeps the job's files open, so their file systems are busy. If it is killed, the
job loses those files that were removed, and *mosixd* starts another.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-checkpoints*(7), *mosix-guest*(8), *mosix-ckpt*(8)
