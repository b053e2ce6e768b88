mosix-relay(8)

# NAME

mosix-relay - carry the packets of jobs that have their own network

# SYNOPSIS

*mosix-relay*

# DESCRIPTION

*mosixd*(8) starts one *mosix-relay* on each node, and starts another if it dies. Do not run it by
hand. File descriptor 3 is the listening socket _/run/mosix/relay.sock_.

The relay passes packets between the jobs on this node that have their own network (SERVERS in
*mosix-run*(1)), the device _mosix0_ (*mosix-gateway*(8)), and the relays of other nodes, which it
reaches through the cluster's TCP port, with encryption. It holds the input of a job that moves.

For the jobs whose home is this node, the relay also passes name lookups on to the node's own name
server. It listens for them at TCP and UDP port 725 of _mosix0_.

TCP connections survive the death of a relay. The relay keeps running while *mosixd* is stopped, and
exits by itself once it has neither a daemon nor jobs.

# PRIVILEGES

The relay runs as the account _\_mosix_, without capabilities. A system call filter lets
it use sockets and read public files, such as _/etc/resolv.conf_, and little else. It never has the
cluster key itself. Other processes of that user can end it, but cannot read its memory.

Its child *mosix-relay-aux* stays root with *CAP_NET_ADMIN* and *CAP_NET_BIND_SERVICE*. It opens
_mosix0_ and port 725, and sets the congestion control of the links. It reads no packets, and ends
with the relay.

# SEE ALSO

*mosix-gateway*(8), *mosixd*(8), *mosix-run*(1), *mosix*(7)
