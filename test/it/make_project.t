#!/bin/bash
# Builds a real project of several hundred files on eight small nodes. Checks that the objects equal those of a local
# make, that all nodes take part, and that mosixctl mon shows it.
# time limit: 900 s
# campaign: a real project builds on eight nodes, with the same objects as a local make
. "${0%/*}/lib.sh"
. "${0%/*}/project.sh"

fetched() { "${lab_command%/lab}/mksource" busybox; }
requires "cannot fetch the source of the project" fetched
try_or_end "a local make builds the reference objects" project_source "$test_tmp"

lab_need 8 --cpu 25
on_n1() { lab sh -u alice n1 "$@"; }

unpacked() {
	lab push n1 "$test_tmp/project.tar" /home/alice/project.tar
	project_install n1 project
}
try_or_end "the project is on n1" unpacked

# Installs a script that exits as soon as mon shows a bar for each of the eight nodes.
observer() {
	cat >"$test_tmp/mon.py" <<-'PY'
		import os, sys
		sys.path.insert(0, "/root")
		from screen import *
		with Terminal(["mosixctl", "mon"], dict(os.environ, LC_ALL="C.UTF-8")) as t:
		    def bars():
		        lines = [line.ljust(80) for line in t.picture.lines()]
		        return sum(any(line[8 + 9 * node] in "▁▂▃▄▅▆▇█" for line in lines) for node in range(8))
		    t.shows("^MOSIX load  8 of 8 nodes")
		    t.until(lambda: bars() == 8, "a bar for each node", 100)
		    print(t.picture.text())
		    t.key("q")
		    t.ends(0)
	PY
	lab push n1 "$test_tmp/mon.py" /root/mon.py
	lab push n1 "$test_dir/../unit/cli/screen.py" /root/screen.py
}
try_or_end "the script that watches mon is installed" observer

made() {
	local display
	lab sh -x n1 python3 /root/mon.py >"$test_tmp/display" 2>&1 &
	display=$!
	on_n1 sh -c 'cd project && exec mosix-make -j16 "$@"' - "${project_targets[@]}" >"$test_tmp/log" 2>&1 || {
		tail -n 20 "$test_tmp/log"
		return 1
	}
	wait "$display" || echo "failed" >>"$test_tmp/display"
}
try_or_end "mosix-make -j16 builds the project" made

display() { fails grep -A 30 -E '^Traceback|^failed' "$test_tmp/display"; }
try "mon shows load on all nodes" display

same_objects() { diff "$test_tmp/objects" <(project_objects n1 project); }
try "the objects equal those of the local make" same_objects

up_to_date() {
	on_n1 sh -c 'cd project && exec mosix-make -j16 "$@"' - "${project_targets[@]}" >"$test_tmp/log" 2>&1
	fails grep -E '^ *(CC|AR) ' "$test_tmp/log"
}
try "a second mosix-make rebuilds nothing" up_to_date
