#!/bin/bash
# Checks published ports whose clients or servers use loopback addresses.
# everyday: home reaches servers on 127.0.0.1 and ::1 in a job, through moves; other machines and other ports stay out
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

replicas() {
	after_step "lab sh n1 systemctl stop replicas"
	lab sh n1 systemd-run -q --collect -u replicas --uid "$job_user" \
		mosix-run --replicas 2 -p 8080:80 socat TCP4-LISTEN:80,fork PIPE
	wait_for 20 echoes n1 127.0.0.1:8080
	is_refused n1 '[::1]:8080'
}
step "a client of replicas is refused there at once, so that it tries IPv4" replicas
