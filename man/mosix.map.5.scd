mosix.map(5)

# NAME

mosix.map - the nodes of a MOSIX cluster

# SYNOPSIS

_/etc/mosix/mosix.map_

# DESCRIPTION

The optional map gives machines fixed node numbers and names. A machine that it does not list needs
_seeds_ (*mosixd.conf*(5)) instead. *mosixctl init* and *mosixctl join* make a cluster with seeds
only, and a cluster may have both kinds of node.

All nodes that have a map must have the same one. Each line describes one or more nodes:

	_number_ _address_ _count_ [_name_]

_number_
	The number of the (first) node, from 1 to 65535. Never give a node's number to another
	machine while jobs of that node exist.

_address_
	The node's IPv4 address, or a host name from _/etc/hosts_. Nodes identify each other by this
	address and refuse connections from any other. In _/etc/hosts_, only a machine's own name may
	map to 127.0.1.1.

_count_
	The number of nodes that the line describes. They have consecutive numbers and addresses.

_name_
	The name of the node if _count_ is 1. Otherwise it is a prefix, and each node's name is this
	prefix followed by the node's number. The default is the name in _/etc/hosts_, if there is
	one.

A range may replace _number_ and _count_: *3-5 192.168.1.13 n* is the same as *3 192.168.1.13 3 n*.

A *#* starts a comment. A name consists of letters, digits, dots, hyphens and underscores, and its case does not
matter. It must not look like a number, a range or an address, or be *home*, *all*, *on* or *off*.

After a change, run *systemctl reload mosixd* on every node; after an error the old map stays.

# EXAMPLE

```
# one server, and eight workstations ws11 to ws18
1   192.168.1.10   1   server
11  192.168.1.21   8   ws
```

# SEE ALSO

*mosixd*(8), *mosixd.conf*(5), *mosixctl*(1)
