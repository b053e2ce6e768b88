mosix-gateway(8)

# NAME

mosix-gateway - connect the networks of jobs to the network of their home

# SYNOPSIS

*/usr/libexec/mosix/mosix-gateway* [*--remove*]

# DESCRIPTION

*mosixd*(8) runs *mosix-gateway* on the home of jobs that have their own network (see SERVERS in
*mosix-run*(1)). It changes no other node. Run it by hand only with *--remove*.

# CHANGES TO THE HOST

These changes outlive the jobs and *mosixd*, but not a reboot.

Device _mosix0_
	A TUN device with the gateway's addresses and the route to the _pool_ of *mosixd.conf*(5). Its
	_route_localnet_ is on, and the table _local_ gets a route to ::1, so that clients on loopback reach
	published ports.

nftables table _inet mosix_
	Leads published ports to jobs, and gives the jobs' outgoing connections the address of this
	node. It keeps jobs away from this node's loopback addresses, except for the ports of
	*mosix-run --home-port*, and other machines away from ports that are not published. It is rewritten every 30 seconds.

Forwarding
	_net.ipv4.ip_forward_ and _net.ipv6.conf.all.forwarding_ are switched on.

nftables table _inet mosix_guard_
	Created only if forwarding was off. It forbids forwarding between the devices that existed
	at that moment, so that the node does not become a router between its networks. A device
	that appears later, such as that of a VPN, is not covered. To make the node a router,
	delete the table and the files _/run/mosix/guard.ipv4_ and _guard.ipv6_, from which each run
	restores it.

_nf_conntrack_tcp_timeout_close_wait_
	On a kernel without _CONFIG_NF_CONNTRACK_TIMEOUT_, this is raised to the timeout of an established connection.

_accept_ra_
	If IPv6 forwarding was off, each device's _accept_ra_ changes from 1 to 2. The node thus keeps its IPv6 route.

# SOURCE PORTS

NFS and other servers take a port below 1024 as proof of root. So a job's outgoing TCP or UDP flow gets another source
port if its own is privileged, published by another job, or used by a server of this node. That holds for root too, but
not for a port that the job publishes. SCTP, DCCP and UDP-Lite packets from such a port are dropped.

Servers on this node see the job's own address, or 127.0.0.1 with *--home-port*.

# FIREWALLS

The packets of such jobs are forwarded through their home, wherever the jobs run. A firewall there
that drops forwarded packets, as those of ufw and Docker do, must accept the packets from and to
_mosix0_. It must also accept input from _mosix0_ for the services that jobs use on their home,
including port 725 for name lookups (see *mosix-relay*(8)).

```
ufw route allow in on mosix0
ufw route allow out on mosix0
ufw allow in on mosix0 to any port 725

iptables -I DOCKER-USER -i mosix0 -j ACCEPT
iptables -I DOCKER-USER -o mosix0 -j ACCEPT
```

Rules in the input chain do not protect a published port. Rules in the output chain, such as those
that match a user ID, do not see these jobs. If you rely on such rules, set _pool_ to *off*.

# OPTIONS

*-r*, *--remove*
	Remove _mosix0_ and the table _inet mosix_. Forwarding stays on, because other software may
	need it by now, and so the table _inet mosix_guard_ stays too. Removing the Debian package
	and *mosixctl leave* run this command.

# SEE ALSO

*mosix-relay*(8), *mosixd.conf*(5), *mosix-run*(1), *nft*(8)
