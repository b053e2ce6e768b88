#!/bin/bash
# Checks mosixctl web in headless Chromium. WEB_PICTURES=DIR keeps a picture of each view.
# everyday: the page shows, moves and controls jobs; dead nodes and daemons; hostile names; other users get nothing
# campaign: contrast and width of each view in both themes and two widths
# time limit: 900 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/web/browser.sh
. "${0%/*}/../web/browser.sh"
lab_need 4
unbalanced
on_exit "web_stop; lab sh n1 systemctl start mosixd; end_jobs_of alice"
browser_start "${WEB_PICTURES:-$test_tmp}" || exit 1
alice_url=$(web_start alice) && bob_url=$(web_start bob) && root_url=$(web_start root) || exit 1

alice() { lab sh -u alice n1 "$@"; }
start() { alice mosix-run -d -J "$@"; } # NAME [OPTION...] COMMAND...
looks() { ! campaign || page looks "$1" {light,dark}-{1280,390}; }

# http METHOD URL [HEADER...]: sends a request as bob, and prints the answer's status and body
http() {
	lab sh -u bob n1 python3 -Sc 'import http.client, sys
_, _, host, path = sys.argv[2].split("/", 3)
c = http.client.HTTPConnection(host)
c.request(sys.argv[1], "/" + path, headers=dict(h.split(": ") for h in sys.argv[3:]))
r = c.getresponse()
print(r.status, r.read().decode())' "$@"
}

dragged() {
	page open "$alice_url"
	page sees .heading 'Start a job'
	looks empty
	job=$(start walker -n n2 sleep 7001)
	wait_for 10 alice mosixctl explain "$job"
	page finds "$job" n2
	page drag "$job" n3
	page notice "Job $job is on n3. It stopped for"
	lab sh n3 pgrep -xf 'sleep 7001'
	wait_for 10 fails lab sh n2 pgrep -xf 'sleep 7001'
	page finds "$job" n3
	page sees '.moves li:first-child:has-text("n2 → n3"):has-text("A user has asked")' 'Stopped for'
	page sees '.spark svg:has(.line[d^=M])'
}
try_or_end "a job appears, is dragged to another node and really moves" dragged
job=$(job_id walker)

by_keyboard() {
	page open "$alice_url"
	page tab .chip Enter
	page tab 'button:text("Move…")' Enter
	page tab 'dialog select' End Tab Tab Enter
	page notice "Job $job is on n4"
	assert_eq "$(job_field walker node)" 4
	page sees .lanes n2n3n4
	page sees .decision 'Now it stays on n4'
}
try "the keyboard alone moves a job, and its page shows the way" by_keyboard

controls() {
	page open "$alice_url#job/$job"
	page press Lock
	page notice locked
	page go cluster
	page drag "$job" n1
	page sees .notice.bad 'is locked to its node'
	looks refusal
	page notice "Cannot move job $job to n1"
	page go "job/$job"
	page press Unlock
	page notice 'may move again'
	page press Freeze
	page notice frozen
	assert_eq "$(job_field walker state) $(job_field walker lock)" 'frozen false'
	page press Continue
	page notice 'goes on'
	page press Checkpoint…
	page fill 'dialog input' '/home/alice/a&b +ü;.ckpt'
	page press Save
	page notice 'is saved'
	alice mosixctl checkpoint --info 'a&b +ü;.ckpt'
}
try "lock, freeze and checkpoint work, and a refusal shows its reason" controls

warning() {
	holder=$(alice sh -c 'head -c 40M /dev/zero >large && mosix-run -d -n n1 --keep-files 20M sh -c "exec sleep 7005 3<large"')
	wait_for 10 lab sh n1 pgrep -xf 'sleep 7005'
	page open "$alice_url#job/$holder"
	page press Checkpoint…
	page press Save
	page sees .notice.warn /home/alice/large
	page press Freeze
	page sees .title frozen
	page press Kill…
	page press Kill
	page sees .title 'signal 9'
	alice rm large "mosix-$holder.ckpt"
}
try "a warning of a checkpoint appears, and Kill ends a frozen job" warning

warning_of_move() {
	server=$(start server -n n1 socat UNIX-LISTEN:web.sock,unlink-early /dev/null)
	wait_for 10 alice test -S web.sock
	page open "$alice_url"
	page drag "$server" n2
	page sees .notice.warn 'listens at the unix socket'
	alice mosixctl kill "$server"
}
try "a warning of a move appears" warning_of_move

several() {
	local array waiting
	array=$(start tasks --array 1-1000%1 -o /dev/null sleep 7006)
	waiting=$(start later -q --after "$job" -o /dev/null true)
	page open "$alice_url#queue"
	page rows "$array" "$waiting"
	page sees "tr:has(a:text-is('$array'))" '1 running, 999 waiting'
	page sees "tr:has(a:text-is('$waiting'))" 'other jobs'
	page go jobs/tasks
	page rows "$array"
	page go queue
	page click '[aria-label="Choose all"]'
	looks chosen
	page press Kill…
	page click 'dialog button:text-is("Kill")'
	page notice '2 jobs have got SIGTERM'
	assert_status 143 alice mosixctl wait -q "$array"
	assert_status 143 alice mosixctl wait -q "$waiting"
}
try "an array is one line; the queue says why jobs wait, and kills several at once" several

unfolded() {
	local array
	array=$(start pair --array 1-2 -o /dev/null sleep 7007)
	wait_for 20 eval '[ "$(each_node_up pgrep -xf "sleep 7007" | wc -l)" = 2 ]'
	page open "$alice_url#jobs/pair"
	page press "Children of $array"
	page click '[aria-label="Choose all"]'
	page press Kill…
	page click 'dialog button:text-is("Kill")'
	page notice '3 jobs have got SIGTERM'
	assert_status 143 alice mosixctl wait -q "$array"
}
try "Kill takes an array together with its tasks" unfolded

output() {
	local talker
	talker=$(start talker -n n2 -o talk.out sh -c 'printf "<b>first</b>\f\0\377\n"; until [ -e talk.go ]; do sleep 0.1; done; echo last')
	page open "$alice_url#job/$talker"
	page sees .output '<b>first</b>'
	alice touch talk.go
	page sees .output last
	looks output
	alice rm talk.go talk.out
}
try "a job's page shows its output, as text" output

queue() {
	first=$(start first -q --after "$job" -o /dev/null true)
	second=$(start second -q --after "$job" -o /dev/null -m 100M true)
	page open "$alice_url#queue"
	page rows "$first" "$second"
	page click "a:text-is('$second')"
	page sees '[aria-label="Why it waits"]' "$job"
	page press Priority…
	page fill 'dialog input' 7
	page press Set
	page notice 'has priority 7'
	looks waiting
	page go queue
	page rows "$second" "$first"
	looks queue

	page go "job/$first"
	page press Kill…
	looks question
	page tab 'button:text("Cancel")' Enter
	page lacks dialog
	assert_eq "$(job_field first state)" waiting
	page press Kill…
	page press Kill
	page sees .title 'signal 15'
	page go "ended/job:$first"
	page rows "$first"
	looks ended
}
try "the queue follows a new priority; kill asks first, and the job appears as ended" queue

hostile_text() {
	local name='<script>alert(1)</script>' word='"><img src=x onerror=alert(2)>' view
	evil=$(alice sh -c 'mkdir -p "$1" && cd "$1" && mosix-run -d -n n1 -J "$0" sh -c "sleep 7002; true" "$1"' "$name" "$word")
	wait_for 10 alice mosixctl migrate "$evil" n2
	page open "$alice_url"
	page sees .moves "$name"
	for view in 'cluster .chip' 'jobs td' "job/$evil .title"; do
		page go "${view% *}"
		page sees "${view#* }" "$name"
		page lacks 'main script, main img'
	done
	page sees dd "$word"
	page press Kill…
	page sees dialog "$word"
	page click 'dialog input'
	page press Kill
	assert_status 137 alice mosixctl wait "$evil"
}
try "a job named like a script tag stays text, with its command and directory" hostile_text

table() {
	root=$(start zoo --spread sh -c 'mosix-run -n n2 -J ant sleep 7003; true')
	far=$(lab sh -u alice n2 mosix-run -d -J far -n n3 sleep 7004)
	wait_for 10 lab sh n2 pgrep -xf 'sleep 7003'
	child=$(alice mosixctl ps --tree -o job --name ant | awk 'NR == 2 { print $NF }')
	page open "$alice_url#jobs"
	page rows "$job" "$root" "$child" "$far"
	looks jobs
	page press Name
	page rows "$root" "$child" "$far" "$job"
	page press "Children of $root"
	page rows "$root" "$far" "$job"
	page fill '[type=search]' 'SLEEP node:n3'
	page rows "$far"
	page click summary
	page click 'label:text("Directory")'
	page sees td /home/alice
	looks columns
	# The filter knows each field by the name that ps gives it.
	for field in $(alice mosixctl ps -o '' 2>&1 | sed -n 's/.*choose from \([a-z, ]*\).*/\1/p' | tr -d ,); do
		grep -q "'$field', " "$test_dir/../../cli/web/page/views/fields.js" || fails echo "the page lacks the field $field"
	done
	assert_eq "$field" command
}
try "the table has the jobs of all homes; it sorts, filters and folds families" table

nothing_for_bob() {
	page open "$bob_url#jobs"
	page sees .empty 'No job runs'
	page go "job/$job"
	page sees .empty 'does not know job'
	for list in jobs ended moves "way?job=$job"; do
		answer=$(http POST "${bob_url}run/$list")
		assert_match "$answer" '^200 .*"missing": \[\]'
		fails grep alice <<<"$answer"
	done
	for action in explain migrate checkpoint lock freeze priority terminate kill; do
		assert_match "$(http POST "${bob_url}run/$action?job=$job&node=1&file=/tmp/f&priority=1")" "There is no job $job"
	done
	assert_match "$(http POST "${bob_url}run/drain?node=2")" 'Only root'
	assert_eq "$(job_field walker state) $(job_field walker node)" 'running 4'
}
try "bob sees and controls nothing of alice's" nothing_for_bob

refusals() {
	local base=${alice_url%/*/} header
	assert_match "$(http POST "${alice_url}run/jobs" 'Host: localhost:9' 'Origin: http://localhost:9')" '^200 .*walker'
	assert_match "$(http GET "${alice_url%/}")" ^302
	for url in "$base/" "$base/${bob_url#http://*/}" "${alice_url%?/}/" "${alice_url%/}0/"; do
		assert_match "$(http GET "$url") $(http POST "${url}run/jobs")" '^403 The token.* 403 The token'
	done
	for header in 'Host: '{example.org,localhost.example.org} 'Origin: '{null,"${bob_url%/*/}"} 'Sec-Fetch-Site: same-site'; do
		assert_match "$(http POST "${alice_url}run/kill?job=$job" "$header")" '^403 This server'
	done
	alice touch /tmp/own.html
	for path in "run/kill?job=$job" ../../../../tmp/own.html %2ftmp/own.html; do
		assert_match "$(http GET "$alice_url$path")" ^404
	done
	assert_match "$(http POST "${alice_url}run/keygen")" ^404
	assert_match "$(http POST "${alice_url}run/kill?job=$job%00")" ^400
	assert_match "$(http POST "${alice_url}run/kill?job=--name=*")" '^409 .*neither a process'
	assert_eq "$(job_field walker state)" running
	assert_eq "$(lab sh n1 ss -Hltn "sport = ${base##*:}" | awk '{ print $4 }')" "${base#http://}"
	assert_match "$(alice mosixctl web --port "${base##*:}" 2>&1)" 'already in use.*--port'
	assert_match "$(lab sh -u bob n1 timeout 10 socat "TCP6-LISTEN:${base##*:},bind=[::1],reuseaddr" - 2>&1)" 'already in use'
}
try "requests without the token, from another origin or with a foreign Host are refused" refusals

drained() {
	page open "$root_url"
	page click '[aria-label=n4] button'
	page press Drain
	page sees '[aria-label=n4] .pill' draining
	page sees '.moves li:first-child:has-text("n4 →")' 'being drained'
	looks cluster
	page press Undrain
	page sees '[aria-label=n4] .pill' alive
	page go "job/$job"
	page click summary
	page sees .costs 'Cost on n4'
	looks job
}
try "root drains a node, and sees the move with its reason and costs" drained

dead_node() {
	page open "$root_url"
	page sees '[aria-label=n4] .pill' alive
	lab kill n4
	page sees '.gone[aria-label=n4] .pill' dead
	looks dead
	page click 'a:text("1 down")'
	page sees '.finding:has-text("n4") p'
	looks health
}
try "a killed node turns dead, and the check gives a remedy" dead_node
lab start n4 >/dev/null

daemon_away() {
	page open "$alice_url"
	page sees .chip walker
	lab sh n1 systemctl stop mosixd
	page sees .banner.bad 'mosixd does not run'
	page sees '.stale .chip' walker
	looks away
	lab sh n1 systemctl start mosixd
	page lacks .stale
}
try "the page says when mosixd is away, and goes on when it is back" daemon_away

manual() {
	page open "$alice_url"
	page click 'nav a:text("Manual")'
	page sees dd 'in a browser'
	looks contents
	page click 'a:text("mosix-web(7)")'
	page click 'a:text("mosixctl(1)")'
	page sees 'table.tbl' 'size with swapped pages'
	page click 'a:text("mosix-web(7)")'
	page sees h1 VIEWS
	looks manual
}
try "the man pages link to each other" manual

large() {
	page open "$(web_start_large)"
	page sees '[aria-label=n256]'
	page sees nav 5,000
	assert_between "$(page elements)" 256 10000 "elements of the cluster"
	! campaign || page picture large
	page go jobs
	page sees .tools '1 of 50'
	assert_between "$(page elements)" 100 2000 "elements of the table"
	page fill '[type=search]' job4999
	page rows 1.4999
}
try "256 nodes and 5,000 jobs need few elements" large

interrupted() {
	page open "$alice_url"
	page sees .chip
	lab sh n1 xargs -a /tmp/web.alice kill -INT
	page sees .banner.bad 'cannot reach mosixctl web'
	wait_for 10 fails lab sh n1 pgrep -u alice -x mosixctl
}
try "Ctrl-C ends the server, and the page says so" interrupted
