mosix-exports(5)

# NAME

mosix-exports - which files a node offers to the other nodes

# SYNOPSIS

_/etc/mosix/exports_

# DESCRIPTION

Without this file, a node offers all of its files to all nodes, for reading and writing. Each line
restricts or widens the access to one directory tree:

	_path_ _nodes_ _access_

_path_
	An absolute path without symbolic links. Put it in double quotes if it contains blanks. Wildcards
	are not expanded.

_nodes_
	A comma-separated list of node numbers, names from *mosix.map*(5) and ranges such as *5-9*.
	*all* or an asterisk matches every node.

_access_
	With *rw*, users may do whatever the file modes allow. With *ro*, changes fail with
	"Read-only file system". With *none*, access to the tree fails with "Permission denied".

For a given file and node, the matching line with the longest path applies. If several lines have
that path, the last one applies. A # starts a comment. The file can have up to 256 lines.

*mosixctl config check* checks the file, and *systemctl reload mosixd* applies it.

Files that are already open stay usable, although *fstat*(2) may fail. After a restart of *mosix-mfsd*(8), or a
minute without a link, those that are now forbidden or were renamed fail with "Stale file handle".

# NOTES

A rule for n2 also binds the jobs whose home is n2, even while they run on this node. If such a
job runs on n3, it has only the access that both n2 and n3 have.

If a node makes a directory in *same_trees* (*mosixd.conf*(5)) read-only for a home, that home's jobs cannot write to
it there. If it restricts the directory in any other way, they use their home's instead.

The rules also apply to this node's own jobs while they run on other nodes. A job cannot run on a
node that may not read _/usr_ or _/etc_, or write to _/dev/shm_. A job that writes to a tree cannot move to a node for which
that tree is read-only.

Other nodes can enter and list the directories that lead to an offered tree. They cannot rename a
directory that a line names, or any directory above it.

The rules match paths, not files. A file that has a second path, through a hard link or a bind
mount, may be accessible through that path.

The rules prevent accidents and keep ordinary users out. *They do not protect against root on
another node,* who has the cluster key. Root can start a job here, or pose as this node, to which no rule applies.

# EXAMPLE

```
/srv/data          all      ro
/srv/data/results  n2,5-9   rw
"/srv/payroll"     all      none
```

# SEE ALSO

*mosix-mfs*(8), *mosix-mfsd*(8), *mosix-consistency*(7), *mosixctl*(1)
