#!/bin/bash
# Runs a program that knows files by their device and inode numbers, round after round. The output depends only on the
# number of rounds, and has a line "round NUMBER ..." for each.
# usage: rounds.sh WORKLOAD [ROUNDS]    Without ROUNDS, it runs until the file "end" exists.
# The directory tree/disk must be on another file system than the working directory.
set -euo pipefail
here=${0%/*}
limit=${2:-}
round=0
export LC_ALL=C

next_round() { [ "$round" != "$limit" ] && [ ! -e end ] && round=$((round + 1)); }

# The padding keeps the pipe from holding many rounds, which would delay the end.
count_rounds() { while next_round; do printf '%-4000d\n' "$round"; done; }

# ---------------------------------------------------------------- SQLite

# Connections 0 and 1 stay open, with a rollback journal and a write-ahead log. Under another inode number, the first
# becomes read-only. Under any other number, closing connection 2 removes the log from under connection 1.
sql_commands() {
	local modes=(delete wal) i
	local sums="count(*) || ' ' || sum(round) || ' ' || sum(length(text)) FROM t"
	for i in 0 1; do
		printf '%s\n' ".connection $i" ".open $i.db" "PRAGMA journal_mode = ${modes[i]};" 'CREATE TABLE t(round, text);'
	done
	while next_round; do
		for i in 0 1; do
			printf '%s\n' ".connection $i" 'BEGIN;' "INSERT INTO t VALUES($round, '$(printf "%$((round % 7 * 500))d" 0)');" \
				"DELETE FROM t WHERE round < $round - 100;" 'COMMIT;'
			((round % 3)) || printf '%s\n' '.connection 2' ".open $i.db" "INSERT INTO t VALUES($round, 'second');" \
				"SELECT 'second ' || $sums;" ".connection $i" '.connection close 2'
		done
		printf '%s\n' "SELECT 'log ' || $sums;" '.connection 0' "SELECT 'round $round ' || $sums;"
	done
}

sql_rounds() { # INTERPRETER...
	local db
	sql_commands | "$@"
	for db in 0.db 1.db; do
		sqlite3 "$db" 'PRAGMA integrity_check'
		sqlite3 "$db" .dump | sha256sum
	done
}

# ---------------------------------------------------------------- git

# The index holds each file's inode number, and diff-files lists the files for which that has changed. The search for
# a repository ends at the edge of a disk.
git_rounds() {
	local i
	export GIT_{AUTHOR,COMMITTER}_{NAME=Alice,EMAIL=alice@example.org,DATE='1700000000 +0000'}
	git init -q -b main .
	git config maintenance.auto false
	mkdir files
	for i in {0..19}; do echo "$i" >"files/$i"; done
	while next_round; do
		echo "$round" >>"files/$((round % 20))"
		git diff-files --name-only
		git status --porcelain files
		git -C tree/disk rev-parse --git-dir 2>/dev/null || echo 'no repository on the other disk'
		git add files
		git commit -q -m "$round"
		((round % 10)) || git gc -q --prune=now
		echo "round $round $(git rev-parse HEAD)"
	done
	git fsck --strict
}

# ---------------------------------------------------------------- trees

# A walk meets the two names of each file far apart, and the other disk between them.
make_tree() {
	local i
	mkdir tree/a
	for i in {1..20}; do echo "file $i" >"tree/a/$i"; done
	cp -al tree/a tree/z
	echo other >tree/disk/other
}

change_tree() { echo "$round" >>"tree/a/$((round % 20 + 1))"; }

# Prints a hash of the names, link counts and contents in "copy", and removes it.
finish_round() {
	local hash
	hash=$({ find copy -type f -printf '%p %n\n' | sort && cat copy/[az]/*; } | sha256sum)
	rm -r copy
	echo "round $round $hash"
}

tar_rounds() {
	make_tree
	while next_round; do
		change_tree
		tar -C tree --one-file-system --sort=name --mtime=@0 -cf tree.tar .
		sha256sum tree.tar
		mkdir copy
		tar -C copy -xmf tree.tar
		finish_round
	done
}

rsync_rounds() {
	make_tree
	while next_round; do
		change_tree
		rsync -aHx tree/ copy
		change_tree
		rsync -aHx --delete tree/ copy
		finish_round
	done
}

case $1 in
sqlite-c) sql_rounds sqlite3 -bail ;;
sqlite-python) sql_rounds "$here/sql.py" ;;
sqlite-cgo) sql_rounds sql-cgo ;;
sqlite-go) sql_rounds sql-go ;;
lmdb) count_rounds | "$here/store.py" ;;
git) git_rounds ;;
tar) tar_rounds ;;
rsync) rsync_rounds ;;
node-tar) make_tree && count_rounds | NODE_PATH=/usr/share/nodejs node "$here/pack.js" ;;
*) exit 2 ;;
esac
