#!/bin/bash
# Checks that jobs get home's users and groups from a source that they cannot reach themselves.
# everyday: glibc's compat module reads files in home's /run; lookups survive moves, a restore and a stopped daemon
# campaign: the same with slapd and nslcd
# time limit: 600 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
if campaign; then
	packages=$("$test_dir/../lab/mkldap") || exit 1
	lab_need 2 --writable-usr
else
	lab_need 2
fi
unbalanced

as_carol() { lab sh n1 env -C / setpriv --reuid 5001 --regid 5001 --init-groups "$@"; }

only_files() {
	lab sh n1 sed -Ei 's/^(passwd|group):.*/\1: files systemd/' /etc/nsswitch.conf
	lab sh -u alice n1 mosix-run test ! -e /run/nscd
}
lab sh n1 cp /etc/nsswitch.conf /etc/nsswitch.conf.saved
on_exit 'lab sh n1 mv /etc/nsswitch.conf.saved /etc/nsswitch.conf'
try "a job of a home with only files and an idle systemd has no name service" only_files

use_compat() {
	on_exit 'lab sh n1 sh -c "mv /etc/passwd.saved /etc/passwd; mv /etc/group.saved /etc/group"'
	lab sh n1 sh -ec '
		for f in passwd group; do cp /etc/$f /etc/$f.saved; cp /etc/$f /run/$f; ln -sf /run/$f /etc/$f; done
		echo "carol:*:5001:5001:Carol:/:/bin/sh" >>/run/passwd
		printf "%s\n" carol:x:5001: choir:x:5002:carol "crowd:x:5003:$(seq -s, -f member%g 30000)" >>/run/group
		sed -Ei "s/^(passwd|group):.*/\1: compat/" /etc/nsswitch.conf'
}

use_ldap() {
	tar -C "$packages" -c usr etc/ldap | lab sh n1 tar -C / -xP
	lab push n1 - /root/people.ldif <<-'LDIF'
		dn: o=lab
		objectClass: organization

		dn: uid=carol,o=lab
		objectClass: account
		objectClass: posixAccount
		cn: Carol
		uidNumber: 5001
		gidNumber: 5001
		homeDirectory: /

		dn: cn=carol,o=lab
		objectClass: posixGroup
		gidNumber: 5001

		dn: cn=choir,o=lab
		objectClass: posixGroup
		gidNumber: 5002
		memberUid: carol

		dn: cn=crowd,o=lab
		objectClass: posixGroup
		gidNumber: 5003
	LDIF
	on_exit 'lab sh n1 systemctl stop test-nslcd test-slapd'
	lab sh n1 sh -ec '
		ldconfig
		seq -f "memberUid: member%g" 3000 >>/root/people.ldif
		mkdir -p /run/ldap /run/nslcd
		printf "include /etc/ldap/schema/%s.schema\n" core cosine nis >/run/slapd.conf
		printf "%s\n" "database ldif" "suffix o=lab" "directory /run/ldap" >>/run/slapd.conf
		slapadd -f /run/slapd.conf -l /root/people.ldif
		printf "%s\n" "uri ldap://127.0.0.1" "base o=lab" >/etc/nslcd.conf
		systemd-run -q --unit=test-slapd -p Type=forking slapd -f /run/slapd.conf -h ldap://127.0.0.1
		systemd-run -q --unit=test-nslcd nslcd --nofork
		sed -Ei "s/^(passwd|group):.*/\1: files ldap/" /etc/nsswitch.conf'
	wait_for 10 lab sh n1 id carol
}
if campaign; then setup=use_ldap; else setup=use_compat; fi
try_or_end "only n1 knows the user carol" $setup

same_answers() { # NODE
	local script='whoami; id; groups carol; getent passwd carol 0 nosuch 7777; echo $?; getent group choir 5001 nosuch; echo $?
		getent group crowd | cksum; ls -ld /home/alice; getent ahostsv4 localhost; ssh -TG far | grep "^user "' want
	want=$(as_carol sh -c "$script" 2>&1)
	assert_match "$want" '^carol.*5002\(choir\).*user carol$'
	assert_eq "$(as_carol mosix-run -n "$1" sh -c "$script" 2>&1)" "$want"
	assert_eq "$(lab sh n1 ps -o uid= -C mosix-names | grep -cw 5001)" 1 "processes that answer as carol"
}
try "a job at home gets home's answers" same_answers n1
try "a job on another node gets home's answers" same_answers n2

# Some systems build glibc without its client of nscd. This call switches that off.
without_nscd() { # OPTION...
	local script='import ctypes, grp, os, pwd
ctypes.CDLL("libc.so.6")["__nss_disable_nscd"](ctypes.CFUNCTYPE(None)(lambda: None))
print(pwd.getpwuid(5001), pwd.getpwnam("root"), grp.getgrgid(5002), sorted(os.getgrouplist("carol", 5001)))
print(len(grp.getgrnam("crowd").gr_mem), grp.getgrnam("crowd").gr_mem[-1])
try: pwd.getpwnam("nosuch")
except KeyError: print("none")'
	assert_eq "$(as_carol mosix-run "$@" python3 -c "$script")" "$(as_carol python3 -c "$script")"
}
try "so does a program that does not ask nscd" without_nscd -n n2
try "... also in a resident job" without_nscd --resident -n n2

lookups_start() { # OPTION...
	new_directory
	lab push n1 "$test_dir/../payload/lookups.py" "$job_base/work/$name/lookups.py"
	job=$(here mosix-run -d -J "$name" -o out "$@" python3 lookups.py)
	job_goes_on "$name"
}
lookups_end_well() {
	job_goes_on "$name" || { here tail out && false; }
	here touch stop
	here mosixctl wait "$job"
	here rm stop
}

moved_and_restored() {
	lookups_start
	for node in n2 n1 n2 $(in_campaign n1 n2 n1 n2); do
		here mosixctl migrate "$job" "$node"
		job_goes_on "$name"
	done
	wait_for 20 here mosixctl checkpoint "$job" saved
	lookups_end_well
	job=$(here mosix-run -d -J "$name" -n n1 --restore saved)
	lookups_end_well
}
try "lookups stay right while the job moves, and after a restore" moved_and_restored

helper_is_killed() {
	lookups_start -n n2
	for _ in 1 2 3; do
		wait_for 20 lab sh n1 pgrep -x mosix-names
		kill_listed n1 pgrep -x mosix-names
		job_goes_on "$name"
	done
	lookups_end_well
}
try "and when mosix-names is killed" helper_is_killed

home_is_away() {
	lookups_start -n n2
	on_exit 'lab sh n1 systemctl start mosixd'
	lab sh n1 systemctl stop mosixd
	nap 7 # longer than glibc waits for nscd
	lab sh n1 systemctl start mosixd
	wait_for 10 no_link_down
	lookups_end_well
}
try "a lookup waits for a home that does not answer" home_is_away
