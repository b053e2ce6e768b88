#!/bin/bash
# Checks that a job asks the name server on its home's loopback, and need not come home for that.
# everyday: lookups of glibc and of a program's own resolver; moves among lookups; a home without a server
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced

# It gives every name the IPv4 address 192.0.2.NODE.
server='import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("127.0.0.53", 53)); open("/run/host-names", "w")
while True:
    query, client = s.recvfrom(512); question = query[12:query.index(0, 12) + 5]
    answer = bytes.fromhex("c00c000100010000000000 04 c00002 0" + sys.argv[1]) * (question[-3] == 1)
    s.sendto(query[:2] + bytes([0x81, 0x80, 0, 1, 0, bool(answer), 0, 0, 0, 0]) + question + answer, client)'

serves() {
	local n
	for n in 1 2; do
		lab sh n$n systemd-run -q --collect --unit host-names python3 -c "$server" $n
		wait_for 20 lab sh n$n rm /run/host-names
	done
}
lab sh n1 sh -c 'mv /etc/resolv.conf /etc/resolv.conf.saved; echo nameserver 127.0.0.53 >/etc/resolv.conf'
on_exit 'lab sh n1 mv /etc/resolv.conf.saved /etc/resolv.conf; each_node_up systemctl stop host-names 2>/dev/null'
try_or_end "n1 and n2 have name servers that disagree" serves

looks_up() { # MOSIX-RUN-OPTION...
	assert_eq "$(family <<-SH
		program look <<<'getent ahosts db.example.org | cut -d" " -f1 | uniq >said; where >>said; touch ended'
		mosix-run $* look >/dev/null; await ended; cat said
	SH
	)" $'192.0.2.1\naway'
}
try "a job gets the answer of home's" looks_up -n n2
try "so does a detached one that cannot move" looks_up -d -r n2
try "and one on a node without a server" looks_up -n n3

own_resolver() {
	assert_eq "$(family <<-'SH'
		mosix-run -r n2 python3 -c 'import errno, socket
		for family, server in (socket.AF_INET, "127.0.0.53"), (socket.AF_INET6, "::ffff:127.0.0.53"):
		    s = socket.socket(family, socket.SOCK_DGRAM)
		    s.sendto(bytes.fromhex("123401000001000000000000 016100 00010001"), (server, 53))
		    reply, sender = s.recvfrom(512); print(reply[-1], *sender[:2])
		try: s.sendto(b"other", (server, 54))
		except OSError as e: print(errno.errorcode[e.errno])'
	SH
	)" $'1 127.0.0.53 53\n1 ::ffff:127.0.0.53 53\nENETUNREACH'
}
try "a program's own resolver sees the server's address, and loses no other datagram unawares" own_resolver

moves() { # [MOSIX-RUN-OPTION]
	assert_eq "$(family <<-SH
		program look /usr/bin/python3 <<<'import os, socket, time
		found = set(); open("ready", "w")
		while not os.path.exists("end"): found.add(socket.gethostbyname("db.example.org")); time.sleep(0.02)
		print(*found, file=open("said", "w"), flush=True); open("ended", "w")'
		mosix-run -J look ${1-} -n n2 look >/dev/null &
		await ready; job=\$(mosixctl ps -o job,name | awk '\$2 == "look" { print \$1 }')
		for node in n3 n2 n3 n1; do mosixctl migrate -q \$job \$node; done
		touch end; await ended; cat said
	SH
	)" 192.0.2.1
}
try "a job moves among its lookups" moves
try "so does a detached one" moves -d

no_server() {
	lab sh n1 systemctl stop host-names
	assert_eq "$(family <<-'SH'
		RES_OPTIONS=timeout:30 timeout 25 mosix-run -n n2 python3 -c 'import socket
		try: socket.getaddrinfo("db.example.org", 80)
		except socket.gaierror as e: print(e.errno == socket.EAI_AGAIN)'
	SH
	)" True
}
try "a lookup fails without a wait if home has no server" no_server
