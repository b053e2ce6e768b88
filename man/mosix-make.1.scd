mosix-make(1)

# NAME

mosix-make - run make and spread its work over the nodes of a cluster

# SYNOPSIS

*mosix-make* [_OPTION_...] [_MAKE-ARGUMENT_...]

# DESCRIPTION

```
mosix-make -j"$(mosixctl nproc)"
```

*mosix-make* runs *make*(1) as *mosix-run --spread make* does. make stays at home, and compilers
and other costly programs go to the nodes that have free CPUs (see *mosix-spread*(7)). Makefiles
need no changes. Output, files and exit status are those of plain make.

What a recipe starts in the background runs on after make has ended. It stays in the job, where
*kill*(1) from outside does not reach it: find it with *mosixctl ps*, and end it with *mosixctl kill*.

If no job can start, *mosix-make* says why and runs plain make.

No program can gain privileges in a job. If a recipe uses *sudo* or another set-user-ID program,
run that target with plain make.

# OPTIONS

These options must come before the arguments for make. *--* marks their end.

*--nodes* _NODES_
	Send programs only to these nodes. _NODES_ is as for *mosix-run --on*.

*--local* _PATTERN_
	Run the whole build with plain make on this node. _PATTERN_ is ignored.

*-v*, *--verbose*
	Report at the end how much CPU time each node has given.

*-?*, *--help*, *--usage*
	Print a short help text.

*-V*, *--version*
	Print the version.

# EXIT STATUS

*mosix-make* exits with the status of make. It exits with 125 if an option or the name of a node is
wrong, and with 126 or 127 if make cannot be executed or found.

# SEE ALSO

*mosix*(7), *mosix-spread*(7), *mosix-run*(1), *mosix-batch*(1), *make*(1)
