# Slurm's commands, as a translation into requests to mosixd.
