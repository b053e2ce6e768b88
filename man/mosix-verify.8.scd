mosix-verify(8)

# NAME

mosix-verify - examine one checkpoint

# DESCRIPTION

*mosixd*(8) starts one *mosix-verify* for each *mosixctl checkpoint --verify* or *--info*. Do not
run it by hand. It reads the checkpoint and the job's files with the permissions of the calling user,
and changes nothing. At most four run at a time for each user, and 32 on a node.

# SEE ALSO

*mosixctl*(1), *mosix-checkpoints*(7), *mosix-store*(8)
