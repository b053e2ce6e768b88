#!/bin/bash
# Runs unchanged programs that submit to Slurm. Each of their three jobs takes a whole node.
# campaign: dask-jobqueue, submitit, Parsl and R's batchtools compute on three nodes
# time limit: 600 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
python=$("$test_dir/../lab/mkqueues" python | tail -n 1) || skip "needs micromamba"
lab_need 3 --cpu 200 --layer "$python" --layer "$("$test_dir/../lab/mkqueues" batchtools | tail -n 1)"
. "$test_dir/queue.sh"
lab sh n1 rm -rf /srv/slurm
lab push n1 "$test_dir/slurm" /srv/slurm

client() { here env PATH=/usr/lib/mosix/slurm:/usr/lib/python/bin:/usr/bin timeout 400 "$@" | tail -n 1; }
queue_is_empty() { [ -z "$(client squeue -h)" ]; }

# computes RESULT COMMAND...: the client also ends its jobs
computes() {
	afresh
	assert_eq "$(client "${@:2}")" "$1"
	wait_for 20 queue_is_empty
}
for name in ${CLIENTS:-dask submitit parsl requeue batchtools}; do
	case $name in
	requeue) try "submitit saves a job before its time limit, and requeues it" computes '1 1' python /srv/slurm/clients.py requeue ;;
	batchtools) try "batchtools computes on three nodes" computes '4498500 3' Rscript /srv/slurm/batchtools.R ;;
	*) try "$name computes on three nodes" computes '4498500 3' python /srv/slurm/clients.py "$name" 10.77.0.1 ;;
	esac
done
