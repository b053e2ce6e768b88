mosix-make(1)

# NAME

mosix-make - run make and spread its work over the nodes of a cluster

# SYNOPSIS

*mosix-make* [_OPTION_...] [_MAKE-ARGUMENT_...]

# DESCRIPTION

*mosix-make* runs GNU *make*(1) with the given arguments. Each recipe line that does enough work
runs as a separate job on the best node of the cluster (see *mosix-run*(1)). Makefiles need no
changes. *mosixctl nproc* prints a value for *-j* that keeps all nodes busy.

Output, exit status and all options of make are as without MOSIX. A line has the same files,
environment and exit status, and *^C* and other signals end it as usual.

The following run at home, as they would with plain make:

- lines that run make recursively (*$(MAKE)*, or a leading *+* when *-j* is given), because the
  sub-make shares job slots with its parent; the lines of the sub-make run as jobs again;
- *$(shell* ...*)* and *!=*;
- lines that contain only cheap commands, which finish faster than a job starts: *echo*, *mkdir*,
  *rm*, *cp*, *mv*, *ln*, *touch*, *test*, *install*, *cat*, *ar* and the like;
- lines that use *sudo*, *doas*, *su* or *pkexec*, because no program can gain privileges in a job
  (use *--local* for other set-user-ID programs);
- lines that match a *--local* pattern;
- all lines of a make that has inherited a descriptor above 2, as with *3>log* or *<(*...*)*;
- all lines of a make that has its own root directory or mounts, as in a sandbox;
- all lines while no daemon runs on this node, and any line whose job the daemon refuses.

A makefile's own *SHELL*, *.SHELLFLAGS* and *.ONESHELL* work as usual. *$(SHELL)* and *MAKEFLAGS*
are unchanged, except that a job does not see the jobserver. A make that is started from within a
script therefore runs its lines one at a time, inside that script's job.

# OPTIONS

These options must come before the arguments for make. *--* marks their end.

*--local* _PATTERN_
	Run lines that match _PATTERN_ at home. _PATTERN_ is a shell wildcard pattern (*\**, *?*,
	*[*...*]*) and can match anywhere in a line. This option can be given more than once.

*--nodes* _NODES_
	Run jobs only on these nodes, or at home if none of them is available. _NODES_ is as for
	*mosix-run --on*. Without this option, jobs run only on CPUs with the same instructions as
	this node's, so that *-march=native* builds for this node.

*-v*, *--verbose*
	Report on standard error where each job runs, and why a line could not run as a job.

*-?*, *--help*, *--usage*
	Print a short help text.

*-V*, *--version*
	Print the version.

# EXIT STATUS

*mosix-make* exits with the exit status of make. It exits with 125 if the options are invalid, a
node name is unknown or make is not GNU make, and with 126 or 127 if make cannot be executed or
found.

A line fails with status 125 if its node dies, or if mosixd on this node is stopped while the line
is being started and does not come back.

# NOTES

A job has no terminal. Its output goes through a pipe, and it reads end of file instead of keyboard
input. Run interactive targets (*make menuconfig*) with plain *make* or with *--local*.

Files are written at home, whichever node runs the job, so the timestamps that make compares all
come from the home's clock. Programs read the clock of the node where they run, so keep the clocks
synchronised.

A line that names _/dev/shm_ gets that of the home, as with *mosix-run --home-shm*.

*mosix-make* loads a small library into make with *LD_PRELOAD*. A statically linked make therefore
runs everything at home.

# EXAMPLES

```
mosix-make -j32
mosix-make --local '*-o vmlinux*' --nodes n2,n3 -j8 all
```

# SEE ALSO

*mosix*(7), *mosix-run*(1), *mosix-batch*(1), *make*(1)
