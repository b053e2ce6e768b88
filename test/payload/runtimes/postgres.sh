#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs a server and four clients that transfer money, until the file "end" exists. Then the books must balance.
set -e
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
export PGDATA=$PWD/data PGHOST=$PWD PGDATABASE=postgres
{
	initdb --no-sync --data-checksums
	pg_ctl start -l log -o "-k $PWD -c listen_addresses= -c restart_after_crash=off"
	pgbench --initialize --quiet
} >&2
rounds=0
until [ -e end ]; do
	pgbench --no-vacuum --client 4 --transactions 100 >&2
	echo $((rounds += 1))
done
balanced=$(psql -Atc "select count(*) = $rounds * 400 and sum(delta) = (select sum(abalance) from pgbench_accounts)
	from pgbench_history")
pg_ctl stop >&2
pg_checksums --check >&2
[ "$balanced" = t ]
