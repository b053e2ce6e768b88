mosix-store(8)

# NAME

mosix-store - writes or reads one checkpoint

# DESCRIPTION

*mosix-guest*(8) starts one *mosix-store* for each checkpoint and each restore; it is not for use by hand. It exchanges
the job's images with *mosix-ckpt*(8), and opens the checkpoint's file with the rights of the job's user.

If it is killed while it writes, the job goes on and the checkpoint before stays as it was.

# SEE ALSO

*mosix-run*(1), *mosixctl*(1), *mosix-guest*(8), *mosix-ckpt*(8)
