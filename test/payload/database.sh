#!/bin/bash
# Writes many transactions to a database in write-ahead-log mode, then prints a checksum. Each has its own sqlite3 process,
# because a job moves only while it has no database open.
# usage: database.sh ROUNDS FILE
set -eu
rounds=${1:-200}
db=${2:-test.db}
rm -f "$db" "$db-wal" "$db-shm"
sqlite3 "$db" 'PRAGMA journal_mode=WAL; CREATE TABLE t(id INTEGER PRIMARY KEY, k TEXT, v BLOB); CREATE INDEX k ON t(k);'
for ((i = 1; i <= rounds; i++)); do
	sqlite3 "$db" "BEGIN; WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x+1 FROM c LIMIT 200)
		INSERT INTO t(k,v) SELECT printf('%d-%d', $i, (x*7919)%1000), printf('%0200d', x*$i) FROM c; COMMIT;"
	((i % 20)) || sqlite3 "$db" "SELECT $i, count(*), sum(length(v)) FROM t; DELETE FROM t WHERE id % 13 = $i % 13;"
	sleep 0.1
done
sqlite3 "$db" 'PRAGMA integrity_check; SELECT count(*), sum(id), max(k) FROM t;'
sqlite3 "$db" .dump | sha256sum
