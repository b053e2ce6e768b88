mosix-rsh(1)

# NAME

mosix-rsh - run a shell command on another node, as a launcher for MPI

# SYNOPSIS

*mosix-rsh* _NODE_ _COMMAND_...

# DESCRIPTION

*mosix-rsh* joins the words of _COMMAND_, as *rsh* and *ssh* do, and runs them with _/bin/sh_ on
_NODE_. The command is a resident job (see *--resident* in *mosix-run*(1)): it has this node's
files, environment and directory, but the host name and network of _NODE_. So MPI need be
installed only here. The job ends when all its processes have ended.

The command does not wait in the queue, and reserves no CPUs.

# EXIT STATUS

As that of *mosix-run*(1).

# EXAMPLES

Open MPI, and then MPICH:

```
mpirun --mca plm_rsh_agent mosix-rsh --mca plm_ssh_no_tree_spawn 1 -H n1:2,n2:2,n3:2 -n 6 ./a.out
mpirun -launcher rsh -launcher-exec "$(command -v mosix-rsh)" -hosts n1:2,n2:2,n3:2 -n 6 ./a.out
```

# SEE ALSO

*mosix-run*(1), *mosix*(7)
