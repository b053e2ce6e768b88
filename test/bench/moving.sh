# shellcheck shell=bash
# shellcheck disable=SC2154 # common.sh sets lab_command
# moving.sh - moves a job of toy.c, and sums up the results, for the benchmarks move and release

# job_id NAME: prints the job's id, or nothing if no such job runs
job_id() { lab sh n1 mosixctl ps -o name,job | awk -v name="$1" '$1 == name { print $2 }'; }
has_job() { [ -n "$(job_id "$1")" ]; }
has_no_job() { ! has_job "$1"; }
toy_said() { lab sh n1 grep -q "^$1" /root/toy.out; }

toy_command() { # MIB
	local rate=$(($1 < 64 ? 4 : $1 < 1024 ? 20 : 50))
	case ${MEMORY:-private} in
	postgres) echo "setpriv --reuid alice --regid alice --clear-groups /opt/postgres.sh $1" ;;
	forked) echo "/root/toy forked $1 $rate ${PROCESSES:-9}" ;;
	*) echo "/root/toy ${MEMORY:-private} $1 $rate ${PROCESSES:-1}" ;;
	esac
}

toy_gap_ms() {
	[ "${MEMORY:-}" != postgres ] || await 120 toy_said balanced
	await 60 toy_said gap
	lab sh n1 awk '/^gap/ { print $2 / 1e3 }' /root/toy.out
}

# cpu_ms COMMAND...: prints the lab's CPU time meanwhile: of our workers, guests and inspectors; of criu and the job's
# processes, in which it works; and of the rest, such as /mfs
cpu_ms() {
	local samples
	samples=$(mktemp)
	perf record -q -a -e cpu-clock -c 1000000 -G "mosix-lab.$LAB_NAME" -o "$samples" -- "$@" >&2
	perf script -i "$samples" -F comm | awk '$1 ~ /^mosix-(ckpt|guest|spare|inspect|numbers)$/ { ours++; next }
		$1 ~ /^(criu|toy)$/ { criu++; next } { rest++ } END { print ours + 0, criu + 0, rest + 0 }'
	rm -f "$samples" "$samples.old"
}

move_toy() { # MIB NAME: prints downtime and total in milliseconds, and with CPU=1 the result of cpu_ms
	local mib=$1 name=$2 id begin end gap node=n1 detail=-q cpu=
	[ -z "${TRACE:-}" ] || detail=--trace
	lab sh n1 rm -f /root/toy.ckpt /root/toy.out # the old output already says "ready"
	lab sh n1 bash -c "cd /root && mosix-run -n home --own-ipc --own-shm -J $name -- $(toy_command "$mib") >toy.out 2>toy.err </dev/null &" >/dev/null
	await 60 has_job "$name"
	await 600 toy_said ready
	id=$(job_id "$name")
	begin=${EPOCHREALTIME/[.,]/}
	if [ -n "${CHECKPOINT:-}" ]; then
		lab sh n1 mosixctl checkpoint -q "$id" /root/toy.ckpt
	elif [ -n "${CPU:-}" ]; then
		cpu=$(cpu_ms "$lab_command" sh n1 mosixctl migrate $detail "$id" n2)
		node=n2
	else
		lab sh n1 mosixctl migrate $detail "$id" n2 >&2
		node=n2
	fi
	end=${EPOCHREALTIME/[.,]/}
	lab sh $node pkill -TERM -o -x toy
	gap=$(toy_gap_ms)
	await 60 has_no_job "$name"
	awk -v g="$gap" -v t=$((end - begin)) -v cpu="${cpu:+ $cpu}" 'BEGIN { print g, t / 1e3 cpu }'
}

quantiles() { # COLUMN FILE
	awk -v c="$1" '{ print $c }' "$2" | sort -n | awk '{ v[NR] = $1 } END {
		printf "%8.1f (%.1f to %.1f)", v[int((NR + 1) / 2)], v[1], v[NR] }'
}

median() { awk -v c="$1" '{ print $c }' "$2" | sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }
