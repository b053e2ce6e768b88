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
s = socket.socket(socket.AF_INET6 if ":" in sys.argv[2] else socket.AF_INET, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, 33, 1 << 22); s.bind((sys.argv[2], 53)); open("/run/host-names", "w")
while True:
    query, client = s.recvfrom(512); question = query[12:query.index(0, 12) + 5]
    answer = bytes.fromhex("c00c000100010000000000 04 c00002 0" + sys.argv[1]) * (question[-3] == 1)
    s.sendto(query[:2] + bytes([0x81, 0x80, 0, 1, 0, bool(answer), 0, 0, 0, 0]) + question + answer, client)'

serves() {
	local n address
	for n in 1 2; do
		for address in 127.0.0.53 ::1; do
			lab sh n$n systemd-run -q --collect --unit "host-names-${#address}" python3 -c "$server" $n $address
			wait_for 20 lab sh n$n rm /run/host-names
		done
	done
}
lab sh n1 sh -c 'mv /etc/resolv.conf /etc/resolv.conf.saved; echo nameserver 127.0.0.53 >/etc/resolv.conf'
on_exit 'lab sh n1 mv /etc/resolv.conf.saved /etc/resolv.conf; each_node_up systemctl stop "host-names-*"'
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

# The job keeps its sockets, and then needs to move.
own_resolver() {
	assert_eq "$(family <<-'SH'
		mosix-run -n n2 python3 -uc 'import os, socket
		query, kept = bytes.fromhex("123401000001000000000000 016100 00010001"), []
		for server in "127.0.0.53", "::ffff:127.0.0.53", "::1":
		    kept.append(s := socket.socket(socket.AF_INET6 if ":" in server else socket.AF_INET, socket.SOCK_DGRAM))
		    assert s.sendto(query, (server, 53)) == s.sendmsg([query[:5], query[5:]], [], 0, (server, 53)) == len(query)
		    print(*{(reply[-1], *sender[:2]) for reply, sender in (s.recvfrom(512), s.recvfrom(512))})
		os.system("where; touch ready; await end")' &
		await ready; mosixctl migrate -q $! n3; touch end; wait $!
	SH
	)" $'(1, \'127.0.0.53\', 53)\n(1, \'::ffff:127.0.0.53\', 53)\n(1, \'::1\', 53)\naway'
}
try "a resolver that names the server in each call gets the replies from that address" own_resolver

connected() {
	assert_eq "$(family <<-'SH'
		mosix-run -r n2 python3 -c 'import errno, socket
		s = socket.socket(type=socket.SOCK_DGRAM); s.connect(("127.0.0.53", 53)); print(*s.getpeername())
		for _ in range(3000): s.send(bytes.fromhex("123401000001000000000000 016100 00010001")); assert s.recv(512)[-1] == 1
		try: s.sendto(b"other", ("127.0.0.53", 54))
		except OSError as e: print(errno.errorcode[e.errno])'
	SH
	)" $'127.0.0.53 53\nENETUNREACH'
}
try "a connected socket loses no query, and no other datagram unawares" connected

moves() { # [MOSIX-RUN-OPTION]
	assert_eq "$(family <<-SH
		program look /usr/bin/python3 <<<'import os, socket, time
		found = set(); open("ready", "w")
		while not os.path.exists("end"): found.add(socket.gethostbyname("db.example.org")); time.sleep(0.02)
		print(*found, file=open("said", "w"), flush=True); open("ended", "w")'
		mosix-run -J look ${1-} -n n2 look >/dev/null &
		await ready; job=\$(mosixctl ps -o job,name | awk '\$2 == "look" { print \$1 }')
		for node in n3 n2 n3 n1 n2 n1 n3; do mosixctl migrate -q \$job \$node; done
		touch end; await ended; cat said
	SH
	)" 192.0.2.1
}
try "a job moves among its lookups" moves
try "so does a detached one" moves -d

no_server() {
	lab sh n1 systemctl stop 'host-names-*'
	assert_eq "$(family <<-'SH'
		RES_OPTIONS=timeout:30 timeout 25 mosix-run -n n2 python3 -c 'import socket
		try: socket.getaddrinfo("db.example.org", 80)
		except socket.gaierror as e: print(e.errno == socket.EAI_AGAIN)'
	SH
	)" True
}
try "a lookup fails without a wait if home has no server" no_server
