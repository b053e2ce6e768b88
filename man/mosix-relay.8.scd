mosix-relay(8)

# NAME

mosix-relay - carry the packets of jobs that have their own network

# SYNOPSIS

*mosix-relay*

# DESCRIPTION

*mosixd*(8) starts one *mosix-relay* on each node, and starts another if it dies. Do not run it by
hand.

The relay passes the packets of jobs with *mosix-run --net* between those jobs, the device _mosix0_
(*mosix-gateway*(8)), and the relays of other nodes. It also passes the name lookups of this home's jobs, which arrive at
port 725 of _mosix0_, to the node's name server. TCP connections survive its death.

The relay runs as _\_mosix_. Its child *mosix-relay-aux* stays root to open the device and the port, and reads no packets.

# SEE ALSO

*mosix-gateway*(8), *mosixd*(8), *mosix-run*(1), *mosix*(7)
