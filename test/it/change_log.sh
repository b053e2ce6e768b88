# shellcheck shell=bash
# change_log.sh - switches on the log of changes, for tests and benchmarks

# set_change_log yes|no: applies to the jobs that n1 starts from now on. Without an argument, it restores the default.
set_change_log() {
	# shellcheck disable=SC2016
	lab sh n1 sh -ec 'sed -i /^change_log/d /etc/mosix/mosixd.conf
		[ -z "$1" ] || printf "\n[files]\nchange_log = %s\n" "$1" >>/etc/mosix/mosixd.conf
		systemctl reload mosixd' sh "${1:-}"
}
