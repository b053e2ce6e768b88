mosix-exports(5)

# NAME

mosix-exports - which files a node offers to the others

# SYNOPSIS

_/etc/mosix/exports_

# DESCRIPTION

Without this file, a node offers all of its files to all nodes, for reading and writing. Each line limits or widens
that for one tree:

	_path_ _nodes_ _access_

_path_
	An absolute path without symbolic links. Put it in double quotes if it has blanks.

_nodes_
	Numbers, names from *mosix.map*(5) or ranges such as *5-9*, with commas between them; or *all*, or an asterisk.

_access_
	*rw*: users may do what the files' modes allow. *ro*: changes fail with "Read-only file system". *none*: the tree
	gives "Permission denied".

For each file and node the line with the longest path counts, and of equal paths the last one. A # starts a comment.
There can be 256 lines.

*mosixctl config check* checks the file, and *systemctl reload mosixd* puts it into force. Files that are open stay
usable. If the file has an error, a reload keeps the old lines, and *mosixd*(8) does not start.

# NOTES

The lines also hold for this node's own jobs while they run on other nodes. A job that may not read _/usr_ or _/etc_ there
cannot run there, and one that writes a read-only tree cannot move there.

A directory that leads to an offered tree can be entered and listed. Other nodes cannot rename a directory that a line
names, or one above it.

The lines go by path. A file that has a second path, through a hard link or a bind mount, may be offered by that one.

The lines prevent accidents and keep ordinary users out. They do not stop root of another node, who has the cluster key
and can start a job here.

# EXAMPLE

```
/srv/data          all      ro
/srv/data/results  n2,5-9   rw
"/srv/payroll"     all      none
```

# SEE ALSO

*mosix-mfs*(8), *mosix-mfsd*(8), *mosix-consistency*(7), *mosixctl*(1)
