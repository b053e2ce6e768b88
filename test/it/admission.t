#!/bin/bash
# Checks who may have jobs on a node ([users] in mosixd.conf(5)), mosixctl end-user, and that root's orders hold.
# everyday: closed accounts and sandboxes get no job; waiting jobs lose revoked rights; root ends all of a user
# campaign: parked and lost jobs wait for their account; [users] allow; a user database that hangs; an upgraded node
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced

root() { lab sh n1 bash -eo pipefail -c "$1"; }
dora() { lab sh -u dora n1 bash -eo pipefail -c "$1"; }
refused() { assert_match "$("${@:2}" 2>&1 || echo "status $?")" "$1.*status (1|125)$"; } # REGEX COMMAND...
settings() { lab sh "$1" sh -c 'printf "[users]\n$0\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd' "$2"; }
close_account() { lab sh "$1" usermod -e 1 dora; }
open_account() { lab sh "$1" usermod -e '' dora; }
explains() { assert_match "$(root "mosixctl explain $1 || true")" "$2"; }
has_jobs() { assert_eq "$(root 'mosixctl ps --cluster --user 5004 -o job' | sed 1d | wc -l)" "$1"; }

reset() {
	lab sh n1 mosixctl end-user 5004
	for n in n1 n2; do
		lab sh $n sh -c "$forget_settings"'
			sed -i "/# test$/d" /etc/pam.d/mosix /etc/pam.d/common-account
			rm -rf /etc/sssd /etc/pam.d/mosix-test /run/faillock/dora; userdel -fr dora; groupdel dora; groupdel project' \
			"$(<"$test_dir/../../conf/mosixd.conf")" || true
	done
}
on_exit 'reset >/dev/null 2>&1'
# step NAME FUNCTION: runs it with a new user dora, who is in the group "project"
step() { try "$1" with_dora "$2"; }
with_dora() {
	reset >/dev/null 2>&1
	for n in n1 n2; do lab sh $n sh -ec 'groupadd -g 5104 project; useradd -m -u 5004 -G project dora'; done
	"$1"
}

closed_account() {
	local job
	job=$(dora 'mosix-run -d -n n1 sleep 1000')
	dora 'mosix-run -n n2 true'
	close_account n2
	refused "n2 takes no jobs of user 5004: the account has expired" dora 'mosix-run -n n2 true'
	refused "the account has expired" root "mosixctl migrate $job n2"
	assert_eq "$(dora 'mosix-run --on n1,n2 echo started')" started
	lab sh n2 chage -E 0 dora
	refused "the account has expired" dora 'mosix-run -n n2 true'
	open_account n2
	root "mosixctl migrate $job n2"
	close_account n1
	refused "n1 takes no jobs of user 5004" dora 'mosix-run -n n2 true'
	root "mosixctl migrate $job n1"
}
step "a node where the account has expired takes no job, but home takes a running one back" closed_account

# usermod opens these files with O_NONBLOCK, which fails under a lease.
edits_accounts() {
	wait_for 10 root '(($(date +%s) - $(stat -c %Z /etc/{passwd,group} | sort -n | tail -1) > 3))'
	dora 'mosix-run -n n2 sh -c "for i in 1 2 3 4 5; do cat /etc/passwd /etc/group; done"' >/dev/null
	root 'usermod -c Dora -aG users dora'
}
step "root can change an account after a job has read home's accounts on another node" edits_accounts

pam_rule() {
	lab sh n2 sed -i '1a account required pam_succeed_if.so quiet user != dora # test' /etc/pam.d/mosix
	lab sh n2 systemctl reload mosixd
	refused "PAM refuses the account" dora 'mosix-run -n n2 true'
	lab sh -u alice n1 mosix-run -n n2 true
}
step "PAM decides" pam_rule

# rule FILE LINE: appends an account rule to that file of n2's /etc/pam.d
rule() { lab sh n2 sh -c 'echo "account $1 # test" >>"/etc/pam.d/$0"; systemctl reload mosixd' "$@"; }
forget_rules() { lab sh n2 sh -c 'sed -i "/# test$/d" /etc/pam.d/mosix /etc/pam.d/common-account; systemctl reload mosixd'; }

due_password() {
	lab sh n2 chage -d 0 dora
	dora 'mosix-run -n n2 true'
	for file in mosix common-account; do
		rule $file 'required pam_succeed_if.so quiet user != dora'
		refused "PAM refuses the account" dora 'mosix-run -n n2 true'
		forget_rules
	done
	# As for pam_sss, the first failure would name the result.
	rule mosix '[default=bad success=ok] pam_debug.so acct=new_authtok_reqd'
	lab sh n2 chage -d -1 dora
	dora 'mosix-run -n n2 true'
	rule mosix 'required pam_deny.so'
	refused "PAM refuses the account" dora 'mosix-run -n n2 true'
}
step "a password that is due neither refuses its user nor skips later rules" due_password

failed_logins() {
	lab sh n2 sh -ec 'echo "auth required pam_faillock.so authfail" >/etc/pam.d/mosix-test; python3 -c "$0"' '
import ctypes as c
pam, handle = c.CDLL("libpam.so.0"), c.c_void_p()
pam.pam_start(b"mosix-test", b"dora", (c.c_void_p * 2)(), c.byref(handle))
pam.pam_authenticate(handle, 0x8000)'
	rule common-account 'required pam_faillock.so'
	dora 'mosix-run -n n2 true'
	assert_match "$(lab sh n2 faillock --user dora)" 'mosix-test +V'
}
step "a job does not clear its user's failed logins" failed_logins

# The stand-in for pam_sss knows only the service sshd, and lets only dora use it.
active_directory() {
	local domain='[domain/example.org]\naccess_provider = ad\n'
	sssd() { lab sh n2 sh -c 'printf "$1" >"/etc/sssd/$0"; systemctl reload mosixd' "$@"; }
	lab sh n2 sh -ec 'mkdir -p /etc/sssd/conf.d; ln -s /usr/lib/*/security/pam_succeed_if.so /etc/sssd/pam_sss.so'
	rule common-account '[default=bad success=ok user_unknown=ignore] /etc/sssd/pam_sss.so service = sshd user = dora'
	sssd sssd.conf "$domain# ad_gpo_map_batch = +mosix\n"
	dora 'mosix-run -n n2 true'
	refused "ad_gpo_map_batch = \+mosix" lab sh -u alice n1 mosix-run -n n2 true
	for setting in 'ad_gpo_map_deny = +mosix' 'ad_gpo_default_right = deny' '[domain/other]\naccess_provider = ipa'; do
		sssd conf.d/site.conf "$setting"
		refused "so does SSSD.*HBAC service" dora 'mosix-run -n n2 true'
	done
	sssd conf.d/site.conf ''
	rule mosix 'required pam_succeed_if.so quiet service != mosix'
	refused "PAM refuses the account there \(see" dora 'mosix-run -n n2 true'
}
step "SSSD admits the users of ssh from Active Directory, unless the site has a rule for MOSIX" active_directory

# This stand-in for pam_sss leaves a file behind.
local_user() {
	lab sh n2 sh -ec 'mkdir /etc/sssd; ln -s /usr/lib/*/security/pam_exec.so /etc/sssd/pam_sss.so'
	rule common-account '[success=done default=ignore] pam_succeed_if.so quiet user = dora'
	rule common-account 'required /etc/sssd/pam_sss.so /usr/bin/touch /etc/sssd/asked'
	dora 'mosix-run -n n2 true'
	fails lab sh n2 test -e /etc/sssd/asked
	lab sh -u alice n1 mosix-run -n n2 true
	lab sh n2 test -e /etc/sssd/asked
}
step "a user whom the rules let skip SSSD does not wait for it" local_user

# LeakSanitizer spins for ever under a system call filter.
service() { # PROPERTY COMMAND
	root "systemd-run -q --pipe --wait --collect -E ASAN_OPTIONS=detect_leaks=0 -p User=dora -p '$1' $2"
}
sandboxes() {
	local says
	while read -r property says; do
		refused "the caller $says" service "$property" 'mosix-run true'
	done <<-'END'
		InaccessiblePaths=/srv has a mount namespace
		PrivateNetwork=yes has a (mount|network) namespace
		SystemCallFilter=@system-service has a system call filter
		NoNewPrivileges=yes has the flag no_new_privs
	END
	refused "lacks some of root's capabilities" root 'setpriv --bounding-set -dac_override mosix-run true'
	refused "has a user namespace" dora 'unshare -c mosix-run true'
	assert_eq "$(service Nice=1 'mosix-run -n n2 echo free')" free
}
step "a caller in a sandbox gets no job, but a plain service does" sandboxes

lost_group() {
	local gate job
	gate=$(dora 'mosix-run -d sh -c "until [ -e go ]; do sleep 0.05; done"')
	job=$(dora "mosix-run -q -d --after $gate -o groups --on-end 'id -G >end.new; mv end.new end' id -G")
	root "gpasswd -d dora project; touch ~dora/go; mosixctl wait $job"
	wait_for 10 root 'test -e ~dora/end'
	assert_eq "$(root 'cat ~dora/{groups,end} | xargs')" "$(root 'g=$(id -g dora); echo $g $g')"
}
step "a waiting job and its --on-end command start without a group that their user has lost" lost_group

waits_for_account() {
	local gate job
	gate=$(dora 'mosix-run -d --on-end "touch ended" sh -c "until [ -e go ]; do sleep 0.05; done"')
	job=$(dora "mosix-run -q -d --after $gate touch started")
	dora "mosix-run -q -J waiting --after $gate touch attended" &
	wait_for 10 job_id waiting
	close_account n1
	root 'touch ~dora/go'
	wait_for 10 explains "$job" "admits its user again.*has expired"
	wait_for 10 explains "$(job_id waiting)" "admits its user again"
	wait_for 10 root "mosixctl ps --all | grep -F '(end of $gate)'"
	lab sh -u alice n1 mosix-run -q true
	root '! ls ~dora/started && ! ls ~dora/ended'
	open_account n1
	wait_for 10 root 'ls ~dora/{started,ended,attended}'
	wait $!
}
step "while the account is closed, they wait where ps shows them" waits_for_account

ends_user() {
	local gate
	gate=$(dora 'mosix-run -d -n n2 --on-end "touch ran" sleep 1000')
	dora "for i in 1 2 3; do mosix-run -q -d --after $gate --retry 2 --on-end 'touch ran' true; done
		mosixctl park \$(mosix-run -d --on-end 'touch ran' sleep 1000)
		mosixctl freeze \$(mosix-run -d --on-end 'touch ran' sleep 1000)
		for i in 1 2 3 4 5 6; do mosixctl wait \$(mosix-run -d --on-end 'echo >>begun; sleep 1000' true); done"
	lab sh -u dora n2 mosix-run -d -n n1 sleep 1000
	wait_for 10 root '[ $(wc -l <~dora/begun) = 4 ]'
	refused "only root" dora 'mosixctl end-user dora'
	assert_eq "$(root 'mosixctl end-user dora')" "11 jobs killed"
	root 'systemctl restart mosixd'
	wait_for 10 no_link_down
	# Commands start in order, so a forgotten one would come before this.
	dora 'mosix-run -d --on-end "touch last" true'
	wait_for 10 root 'ls ~dora/last'
	wait_for 10 has_jobs 0
	root '[ $(wc -l <~dora/begun) = 4 ] && ! ls ~dora/ran'
}
step "end-user kills a user's jobs of all kinds and homes, and no --on-end command follows" ends_user

roots_orders() {
	local gate job
	gate=$(dora 'mosix-run -d sleep 1000')
	job=$(dora "mosix-run -q -d --after $gate true")
	root "mosixctl freeze $gate $job; mosixctl priority -5 $job"
	dora "mosixctl freeze $gate $job; mosixctl priority -6 $job"
	root 'systemctl restart mosixd'
	wait_for 10 log_has n1 "The guest of copy $gate\\.1 is back"
	for command in "continue $gate" "continue $job" "kill -CONT $job" "priority 0 $job"; do
		refused "only root can undo" dora "mosixctl $command"
	done
	root "mosixctl continue $gate $job"
	dora "mosixctl freeze $gate $job; mosixctl continue $gate $job"
	root "mosixctl park $gate"
	refused "only root can undo" dora "mosixctl migrate $gate n1"
	dora "mosixctl kill -KILL $gate"
	gate=$(dora 'mosix-run -d --spread --on n2 --send sleep sh -c "sleep 1000; exit"')
	wait_for 10 root 'mosixctl ps --all --tree -o node | grep n2'
	job=$(root 'mosixctl ps --all --tree -o job,node' | awk '$2 == "n2" { print $1 }')
	root "mosixctl freeze $gate"
	refused "only root can undo" dora "mosixctl migrate $job n1"
}
step "a user cannot undo root's freeze, park or priority" roots_orders

campaign || exit 0

saved_jobs() {
	local parked lost
	parked=$(dora 'mosix-run -d sh -c "until [ -e go ]; do sleep 0.05; done"')
	lost=$(dora 'mosix-run -d -n n2 --recover --checkpoint-every 1 --checkpoint-file saved \
		sh -c "until [ -e go ]; do sleep 0.05; done"')
	dora "mosixctl park $parked"
	wait_for 20 dora 'test -e saved'
	root 'gpasswd -d dora project'
	refused "in group 5104, and its user no longer is" root "mosixctl migrate $parked n1"
	root 'gpasswd -a dora project'
	close_account n1
	lose_guests n2
	wait_for 20 log_has n1 "Job $lost goes back to its last checkpoint: .*has expired"
	root "mosixctl continue $parked"
	wait_for 20 log_has n1 "Job $parked stays parked: .*has expired"
	open_account n1
	root "touch ~dora/go; timeout 200 mosixctl wait $parked; timeout 200 mosixctl wait $lost"
}
step "a parked job and a lost one wait for their user's account and groups, and then go on" saved_jobs

allow_list() {
	local job jobs list
	settings n2 'allow = alice; %%root'
	refused "\[users\] allow" dora 'mosix-run -n n2 true'
	lab sh -u alice n1 mosix-run -n n2 true
	jobs=$(dora 'for i in {1..12}; do mosix-run -q -d true; done' | xargs)
	root "mosixctl wait $jobs"
	for job in $jobs; do fails log_has n1 "Job $job goes back into the queue"; done
	job=$(dora 'mosix-run -q -d --on n2 true')
	wait_for 10 log_has n2 "Job $job cannot start here"
	settings n2 'allow = bob, @project'
	root "timeout 60 mosixctl wait $job"
	for list in '' '"@project dora"'; do
		settings n2 "allow = $list"
		refused "\[users\] allow" dora 'mosix-run -n n2 true'
	done
	settings n2 'allow = @project dora'
	dora 'mosix-run -n n2 true'
	on_exit "lab sh n2 sed -i '/^project dora:/d' /etc/group"
	lab sh n2 sh -c 'echo "project dora:x:5999:alice" >>/etc/group'
	for list in '@project dora' 'bob, "@project dora"'; do
		settings n2 "allow = $list"
		refused "\[users\] allow" dora 'mosix-run -n n2 true'
		lab sh -u alice n1 mosix-run -n n2 true
	done
	settings n2 'allow = bob, @project'
	lab sh n2 userdel -fr dora
	refused "\[users\] allow" dora 'mosix-run -n n2 true'
	settings n2 'strict = yes\nallow = 5004'
	dora 'mosix-run -n n2 true'
}
step "[users] allow names users, groups and UIDs; a user needs an account only at home" allow_list

slow_database() {
	dora 'mosix-run -n n2 true'
	lab sh n2 sed -i '1a account required pam_exec.so quiet /usr/bin/sleep 20 # test' /etc/pam.d/mosix
	lab sh n2 systemctl restart mosixd
	wait_for 10 no_link_down
	refused "its user database does not answer" dora 'mosix-run -n n2 true'
	root 'mosix-run -n n2 true'
	wait_for 30 dora 'mosix-run -n n2 true'
	lab sh n2 systemctl reload mosixd
	dora 'mosix-run -n n2 true'
	lab sh n2 pgrep -x mosix-admit
}
step "while the user database hangs, its last answer applies" slow_database

# While a directory service is down, its groups and their members are simply missing.
unknown_group() {
	local gate job
	gate=$(dora 'mosix-run -d sh -c "until [ -e go ]; do sleep 0.05; done"')
	job=$(dora "mosix-run -q -d --after $gate -o groups id -G")
	root "groupdel project; touch ~dora/go; mosixctl wait $job; grep -w 5104 ~dora/groups"
}
step "a waiting job keeps a group that the database does not know now" unknown_group

upgraded_node() {
	local job
	settings n1 ''
	assert_match "$(root 'mosixctl check || true')" 'on n1, a program in a sandbox.*strict = yes'
	service InaccessiblePaths=/srv 'mosix-run -n n1 true'
	assert_eq "$(root 'cd /; setpriv --reuid 5005 --regid 5005 --groups 77 mosix-run -n n1 id -G')" "5005 77"
	job=$(root 'cd ~dora; setpriv --reuid dora --regid dora --groups users,project mosix-run -d -n n1 \
		--on-end "id -G >end.new; mv end.new end" sleep 1000')
	root "mosixctl freeze $job"
	dora "mosixctl continue $job"
	root "gpasswd -d dora project; mosixctl kill $job"
	wait_for 10 root 'test -e ~dora/end'
	assert_eq "$(root 'cat ~dora/end')" "$(root 'id -g dora') 100"
	close_account n1
	refused "has expired" dora 'mosix-run true'
}
step "without strict, a node admits all but closed accounts, and check advises the change" upgraded_node
