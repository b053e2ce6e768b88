#!/bin/bash
# Checks mosixctl metrics and the HTTP listener: Prometheus and its tools can read the text, the counters follow events,
# the example files use only metrics that exist, and the manual lists them all.
# everyday: Prometheus and its tools can read the metrics, and the counters follow starts and moves
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 2

families="mosix_node mosix_uptime_seconds mosix_load mosix_cpus mosix_cpu_speed_ratio mosix_memory_size_bytes
	mosix_memory_free_bytes mosix_node_flag mosix_jobs mosix_guests mosix_job_starts mosix_moves
	mosix_gossip_health mosix_pressure_ratio mosix_swap_size_bytes mosix_swap_free_bytes
	mosix_move_duration_seconds mosix_move_downtime_seconds mosix_move_bytes mosix_decisions
	mosix_members mosix_news_age_mean_seconds mosix_news_age_max_seconds mosix_gossip_bytes
	mosix_gossip_refused_datagrams mosix_job_network_bytes
	process_cpu_seconds process_resident_memory_bytes"

metrics() { lab sh n1 mosixctl metrics; }

# value SAMPLE: prints the value of a sample; SAMPLE is the complete NAME{labels}
value() { metrics | awk -v name="$1" '$1 == name { print $2; found = 1 } END { exit !found }'; }

valid() {
	metrics >"$test_tmp/text"
	"$test_dir/promtext.py" <"$test_tmp/text"
	assert_eq "$(value 'mosix_members{state="alive"}')" "$(lab sh n1 mosixctl nodes --json | grep -c '"up": true')"
	[ "$(value process_resident_memory_bytes)" -gt 1000000 ]
}
try "the text passes promtool's checks" valid

both_formats() {
	assert_eq "$(tail -n 1 "$test_tmp/text")" '# EOF'
	lab sh n1 mosixctl metrics --openmetrics >"$test_tmp/open"
	# shellcheck disable=SC2086
	"$test_dir/openmetrics.py" $families <"$test_tmp/open"
}
try "the text ends with # EOF, and --openmetrics prints OpenMetrics" both_formats

counts() {
	local starts moves
	starts=$(value 'mosix_job_starts_total{where="here"}')
	moves=$(value 'mosix_moves_total{by="user",result="done"}')
	lab sh -u alice n1 mkdir -p work
	job_dir metrics
	job_dir moves
	job_start metrics -h -- 'sleep 60'
	assert_eq "$(value 'mosix_job_starts_total{where="here"}')" $((starts + 1))
	assert_eq "$(value 'mosix_jobs{where="here"}')" "$(jobs_json | grep -c '"node": 1,')"
	lab sh n1 mosixctl kill -KILL "$(job_id metrics)"
	job_start moves -n n1 -- 'sleep 60'
	job_move moves n2
	assert_eq "$(value 'mosix_moves_total{by="user",result="done"}')" $((moves + 1))
	assert_eq "$(value 'mosix_move_duration_seconds_count')" "$(value 'mosix_move_downtime_seconds_count')"
	[ "$(value mosix_move_bytes_total)" -gt 10000 ]
	lab sh n1 mosixctl kill -KILL "$(job_id moves)"
}
try "the metrics count starts and moves" counts

# The frozen mosix-run does not take the exit status, so home keeps the job's record. The job has no streams, or it
# could not end before mosix-run had closed them.
ended() {
	lab sh -u alice n1 sh -c 'mosix-run -J ended -h sleep 60 </dev/null >/dev/null 2>&1' &
	wait_for 10 job_id ended
	# Only a running job takes this signal. One that is killed during its start has another status.
	wait_for 10 lab sh n1 mosixctl kill -CONT "$(job_id ended)"
	freeze_process n1 "$(job_field ended pid)"
	wait_for 10 lab sh n1 mosixctl kill -KILL "$(job_id ended)"
	wait_for 10 fails job_id ended
	assert_eq "$(value 'mosix_jobs{where="here"}')" "$(jobs_json | grep -c '"node": 1,')"
	thaw_process n1
	assert_status 137 wait $!
}
try "the metrics do not count a job that has ended" ended

# fetch TYPE [ACCEPT]: fetches the metrics by HTTP; the reply must have content type TYPE
fetch() { lab sh n1 python3 -c '
import urllib.request, sys
accept = {"Accept": sys.argv[2]} if len(sys.argv) > 2 else {}
r = urllib.request.urlopen(urllib.request.Request("http://127.0.0.1:9251/metrics", headers=accept), timeout=10)
sys.exit("type: " + r.headers["Content-Type"]) if sys.argv[1] not in r.headers["Content-Type"] else None
sys.stdout.write(r.read().decode())' "$@"; }

by_http() {
	on_exit "lab sh n1 sh -c 'cp /root/conf.before /etc/mosix/mosixd.conf; systemctl reload mosixd' >/dev/null 2>&1"
	fails fetch openmetrics >/dev/null 2>&1
	lab sh n1 sh -c 'touch /etc/mosix/mosixd.conf; cp /etc/mosix/mosixd.conf /root/conf.before
		printf "[metrics]\nlisten = 127.0.0.1:9251\n" >>/etc/mosix/mosixd.conf; systemctl reload mosixd'
	wait_for 10 fetch openmetrics
	fetch openmetrics >"$test_tmp/open"
	# shellcheck disable=SC2086
	"$test_dir/openmetrics.py" $families <"$test_tmp/open"
	fetch text/plain 'text/plain;version=0.0.4' | "$test_dir/promtext.py" "$test_tmp/open"
	lab sh n1 sh -c 'cp /root/conf.before /etc/mosix/mosixd.conf; systemctl reload mosixd'
	wait_for 10 fails fetch openmetrics
}
try "the metrics are served by HTTP only when that is configured" by_http

examples() {
	python3 - "$test_dir/../../doc/metrics" "$test_tmp/text" <<-'PY'
		import json, re, sys
		folder, text = sys.argv[1:]
		names = {re.split(r"[{ ]", line)[0] for line in open(text) if not line.startswith("#")}
		board = json.load(open(folder + "/grafana-dashboard.json"))
		used = {n for p in board["panels"] for t in p["targets"] for n in re.findall(r"\b(?:mosix|process)_[a-z_]+", t["expr"])}
		used |= set(re.findall(r"\bmosix_[a-z_]+", open(folder + "/prometheus.yml").read()))
		assert len(used) > 10 and used <= names, used - names
	PY
}
try "the example files use only metrics that exist" examples

# Prints each metric as NAME{LABEL,...}, and a histogram as its name alone.
printed() { metrics | sed -E '/^#/d; s/="[^"]*"//g; s/ .*//; s/_(bucket\{le\}|sum|count)$//' | sort -u; }

# shellcheck disable=SC2016 # the backquotes are Markdown
listed() { grep '^|' "$test_dir/../../doc/manual/metrics.md" | cut -d '|' -f 2 | grep -o '`[^`]*`' | tr -d '`' | sort; }

is_printed() { [[ $(printed) == *"$1"* ]]; }

manual() {
	# The metrics of /mfs appear only when n1 has been both client and server.
	wait_for 30 lab sh n1 test -d /run/mosix/mfs/2/etc
	wait_for 30 lab sh n2 test -d /run/mosix/mfs/1/etc
	wait_for 30 is_printed mosix_mfs_round_trips_total
	wait_for 30 is_printed mosix_mfs_requests_total
	diff -u --label manual --label mosixd <(listed) <(printed)
}
try "the manual lists exactly the metrics and labels that mosixd prints" manual
