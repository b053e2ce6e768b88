mosix-web(7)

# NAME

mosix-web - see and control a MOSIX cluster in a browser

# SYNOPSIS

*mosixctl web* [*--port* _PORT_]

# DESCRIPTION

*mosixctl web* prints an address on 127.0.0.1, and serves a live page there until you press Ctrl-C.
The page shows your jobs in the whole cluster, and root's page shows all. It needs a browser of
mid-2024 or later, and loads nothing from elsewhere. The command also prints the *ssh -L* that
brings the page to another computer.

The address holds a secret token, which is new at each start. Anybody on the machine who learns it
can kill your jobs. So paste it into the browser: other users can read a browser's command line.

# VIEWS

*Cluster*
	The last ten minutes as charts, each node with its jobs, and the latest moves. Load counts
	the running or runnable tasks of all users, and a dashed line marks the CPUs. Drag a job to
	a node to move it. Root can drain a node.

*Jobs*, *Queue*, *Ended*
	Tables with the fields of *mosixctl ps*; *Columns* chooses them, and a click on a heading
	sorts. A job must match each word of the filter. A word like *node:n2* or *state:frozen*
	matches that whole field. *Queue* lists the oldest 2,000 waiting jobs of each home, and the
	parked ones, and says what each waits for. An array is one line, which unfolds to its running
	tasks. Tick several jobs to freeze, continue or kill them, or to change their priority.

*A job*
	Its move history, the answer of *mosixctl explain*, and the last 64 KiB of a detached job's
	output. Buttons move, lock, freeze, save and kill the job, or change its priority. Use *Move* with a keyboard or a touch screen.

*Health*
	The state and versions of the nodes. Root also gets the findings of *mosixctl check*.

*Manual*
	These man pages. A browser can also open _/usr/share/mosix/web/man/index.html_.

# SEE ALSO

*mosixctl*(1), *mosix*(7)
