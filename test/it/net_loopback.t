#!/bin/bash
# Checks published ports whose clients or servers use loopback addresses.
# wide: home reaches servers on 127.0.0.1 and ::1 in a job, through moves; other machines and ports stay out
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/net.sh
. "${0%/*}/net.sh"
# shellcheck source=test/it/net_probes.sh
. "${0%/*}/net_probes.sh"

lab_need 2
unbalanced
on_exit "remove_gateways >/dev/null 2>&1"

echoes() { prints hello lab sh "$1" sh -c "echo hello | socat -t 20 - TCP:$2,connect-timeout=10"; } # NODE ADDRESS:PORT
is_refused() { refused 1 'Connection refused' lab sh "$1" socat -u "TCP:$2,connect-timeout=10" -; }
serve() { # NAME SOCAT-ADDRESSES OPTION...: starts a job that echoes at each address
	local address script=
	for address in $2; do script+="socat $address,fork,reuseaddr PIPE & "; done
	after_step "end_job $1"
	job_dir "$1"
	job_start "$1" -n n1 "${@:3}" -- "sh -c '$script wait'"
}

reaches_loopback() {
	local node
	serve local 'TCP4-LISTEN:82,bind=127.0.0.1 TCP4-LISTEN:80,bind=127.0.0.1 TCP6-LISTEN:81,bind=[::1]' \
		-p 8080:80 -p '[::1]:8081:81' -p 8082:82/udp
	wait_for 10 echoes n1 127.0.0.1:8080
	wait_for 10 echoes n1 '[::1]:8081'
	after_step "lab sh n1 sh -c 'systemctl stop client; rm -f /tmp/said /tmp/heard'"
	lab sh n1 sh -c ': >/tmp/said; systemd-run -q --collect -u client sh -c "tail -f /tmp/said | socat - TCP:127.0.0.1:8080 >/tmp/heard"'
	for node in n1 n2 n1; do
		[ "$(job_field local node)" = "${node#n}" ] || job_move local $node
		echoes n1 127.0.0.1:8080
		echoes n1 '[::1]:8081'
		is_refused n2 $home4:8080
		is_refused n1 "$(job_field local address):82"
		is_refused n1 127.0.0.1:8081
		lab sh n1 sh -c "echo $node >>/tmp/said"
		wait_for 10 lab sh n1 cmp /tmp/said /tmp/heard
	done
}
step "home reaches a published server on the job's loopback, and keeps its connection in moves" reaches_loopback

waiting_client() {
	step_job slow -n n1 -p 8080:80 -- "python3 -uc 'import os, socket, time
s = socket.create_server((\"127.0.0.1\", 80))
print(\"ready\")
while not os.path.exists(\"go\"): time.sleep(0.05)
c = s.accept()[0]
c.send(c.recv(9))
c.close()
time.sleep(1000)'"
	echoes n1 127.0.0.1:8080 &
	wait_for 10 lab sh n1 sh -c 'ss -Htn state fin-wait-2 dport 8080 | grep .'
	refused 1 'has not accepted a connection' lab sh n1 mosixctl migrate "$(job_id slow)" n2
	lab sh -u "$job_user" n1 touch work/slow/go
	wait $!
	job_move slow n2
}
step "such a server stays until it has accepted its clients" waiting_client

on_ipv6_loopback() {
	serve both TCP6-LISTEN:80 -p 8080:80
	wait_for 10 echoes n1 '[::1]:8080'
	job_move both n2
	echoes n1 '[::1]:8080'
	echoes n2 $home4:8080
}
step "a port without an address answers on home's ::1" on_ipv6_loopback

serve_at_home() { # UNIT ADDRESS PORT: a server that tells each client its address, and then echoes
	after_step "lab sh n1 systemctl stop $1"
	lab sh n1 sh -c 'echo "echo \$SOCAT_PEERADDR \$((SOCAT_PEERPORT < 1024)); exec cat" >/run/peer.sh'
	lab sh n1 systemd-run -q --collect -u "$1" socat "TCP4-LISTEN:$3,bind=$2,fork,reuseaddr" 'EXEC:sh /run/peer.sh'
	wait_for 10 lab sh n1 sh -c "ss -Htln sport $3 | grep ."
}
in_job() { lab sh -u "$job_user" n1 mosix-run -n n2 "$@"; }

home_port() {
	serve_at_home named 127.0.0.1 7201
	serve_at_home other 127.0.0.1 7202
	step_job client -n n1 --home-port 7200,7201 -- "python3 -uc 'import os, socket, time
s = socket.create_connection((\"localhost\", 7201)).makefile(\"rw\")
print(\"ready\", s.readline().strip())
while not os.path.exists(\"go\"): time.sleep(0.05)
print(\"still there\", file=s, flush=True)
print(s.readline().strip(), socket.create_connection((\"::ffff:127.0.0.1\", 7201)).recv(99).decode())'"
	job_move client n2
	lab sh -u "$job_user" n1 touch work/client/go
	job_wait client 20
	prints $'ready 127.0.0.1 0\nstill there 127.0.0.1 0' lab sh n1 cat "$job_base/work/client/out"
	prints '127.0.0.1 0' in_job --home-port 7201 socat -t 20 - TCP:127.0.0.1:7201,sourceport=999 </dev/null
	prints 127.0.0.1 in_job --home-port 7201 python3 -c \
		'import socket; print(socket.create_connection(("localhost", 7201)).getpeername()[0])'
	refused 1 'Connection refused' in_job --home-port 7201 socat -u TCP:127.0.0.1:7202 -
	refused 1 'Connection refused' in_job --net socat -u TCP:127.0.0.1:7201 -
	# Not even at the gateway, to which the option leads.
	refused 1 'Connection refused' in_job --home-port 7201 socat -u TCP:10.213.0.1:7202 -
	serve published TCP4-LISTEN:80 -p 127.0.0.1:7207:80
	wait_for 10 echoes n1 127.0.0.1:7207
	prints hello in_job --home-port 7207 sh -c 'echo hello | socat -t 20 - TCP:127.0.0.1:7207'
	refused 125 'needs a number from 1 to 65535' in_job --home-port 7201,x true
}
step "--home-port leads a job to the ports of home's loopback that it names, through moves" home_port

host_name() {
	serve_at_home public $home4 7203
	after_step "lab sh n1 ip addr del $home6/64 dev eth0"
	lab sh n1 ip addr replace $home6/64 dev eth0 nodad
	prints $'itself\nitself\nitself\nhome' in_job --net python3 -c "import socket
own = [socket.create_server(a) for a in (('$home4', 7204), ('', 7205), ('', 7203))]
own[2:2] = [socket.create_server(('', 7206), family=socket.AF_INET6)]
for server, host in zip(own, ('$home4', '$home4', '$home6', '$home4')):
    client = socket.create_connection((host, server.getsockname()[1]), 10)
    print('home' if server is own[3] and client.recv(9) else server.accept() and 'itself')"
}
step "a job finds its own servers at the addresses of its host name, unless home has the port" host_name

# The server closes first, so the second connection meets the first one in TIME_WAIT.
same_source_port() {
	after_step "lab sh n1 systemctl stop brief"
	lab sh n1 systemd-run -q --collect -u brief socat -U TCP4-LISTEN:7208,fork,reuseaddr 'EXEC:echo home'
	wait_for 10 prints home lab sh n1 socat -u TCP:$home4:7208 -
	prints $'home\nhome\nhome' in_job --net sh -c "for i in 1 2 3; do
		socat -u TCP:$home4:7208,sourceport=7209,reuseaddr,retry=3,interval=0.2 -; done"
}
step "a job reaches a server at home again from the same port" same_source_port

replicas() {
	after_step "lab sh n1 systemctl stop replicas"
	lab sh n1 systemd-run -q --collect -u replicas --uid "$job_user" \
		mosix-run --replicas 2 -p 8080:80 socat TCP4-LISTEN:80,fork PIPE
	wait_for 20 echoes n1 127.0.0.1:8080
	is_refused n1 '[::1]:8080'
}
step "a client of replicas is refused there at once, so that it tries IPv4" replicas
