#!/bin/bash
# Compares what programs see of carried sockets (doc/carried.md) with a plain run; differential/sockets.py has the scenes.
# everyday: connections leave at exec and in a split, are made and accepted elsewhere, and move; a passed descriptor pulls
# campaign: each kind of socket in each way, and on each route
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3
unbalanced
on_exit 'lab sh n1 rm -f /srv/sockets.py'
lab push n1 "$test_dir/differential/sockets.py" /srv/sockets.py
lab sh n1 chmod 755 /srv/sockets.py

# as_plain KIND WAY ROUTE END [SCENE...]: the worker visits the nodes of ROUTE in the middle of the scenes, and must end
# "away" or at "home". In the way "job" it is an ordinary job that dials.
as_plain() {
	assert_eq "$(family <<-SH
		play="/srv/sockets.py $1 ${2/job/dials} ${*:5}"
		mkdir plain job; cd plain; : >go; \$play >seen; cd ../job
		if [ $2 = job ]; then WORKER='mosix-run -n n2' \$play >seen &
		else LEAVES=1 mosix-run --spread --on n2,n3 --send sockets.py \$play >seen & fi
		await ready
		job=\$(mosixctl ps --tree -o job | tail -n 1)
		for node in $3; do mosixctl migrate \$job \$node >moved 2>&1 || grep -v already moved || :; done
		: >go; wait \$!; diff ../plain/seen seen; cat where
	SH
	)" "$4"
}

try "unix connections leave at exec, and move" as_plain unix exec 'n3 n2' away
try "TCP connections leave in a split, come home and leave again" as_plain tcp fork 'n1 n3' away
try "a worker listens on another node, and comes home with a client waiting" as_plain tcp listens 'n3 n1' home
try "an ordinary job connects to its home, and stays away" as_plain unix job '' away
try "a passed descriptor brings a worker home" as_plain unix dials '' home DescriptorIn
try "also if the worker sends it" as_plain abstract job '' home DescriptorOut

campaign || exit 0
try "so do credentials" as_plain unix exec '' home Credentials
try "and urgent data for it" as_plain tcp dials '' home UrgentIn
try "or from it" as_plain tcp job '' home UrgentOut
try "a worker that only talks comes home" as_plain tcp dials '' home Chatter
try "the peer of a killed worker gets its last bytes" as_plain tcp exec '' away WorkerIsKilled
for kind in unix abstract tcp tcp6; do
	for way in exec fork dials listens job; do
		try "$kind, $way: stays" as_plain $kind $way '' away
		try "$kind, $way: moves" as_plain $kind $way 'n3 n2 n1 n3' away
		try "$kind, $way: comes home" as_plain $kind $way n1 home
	done
done
