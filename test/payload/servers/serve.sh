#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# serve.sh SERVER - runs one of Debian's servers in the foreground, with its files in the working directory.
# The web servers offer /opt/servers/www on port 80 or 8080.
set -e
here=${0%/*}

case $1 in
nginx)
	mkdir -p "copy${MOSIX_REPLICA:-}"
	exec /usr/sbin/nginx -p "$PWD/copy${MOSIX_REPLICA:-}" -c "$here/nginx.conf" -e error.log
	;;
apache)
	export APACHE_RUN_USER=$USER APACHE_RUN_GROUP=$USER APACHE_PID_FILE=$PWD/pid
	export APACHE_RUN_DIR=$PWD APACHE_LOCK_DIR=$PWD APACHE_LOG_DIR=$PWD
	# After a move all requests that have waited arrive at once. A process whose threads are all busy closes its idle
	# keep-alive connections, and so does a spare process that ends. So each gets more threads than there are clients.
	# Threads would also pile up at the access log, where each write waits for home. On a busy machine a move may
	# outlast the usual five seconds for which Apache keeps an idle connection.
	exec /usr/sbin/apache2 -DFOREGROUND -c "ThreadsPerChild 64" -c "MaxRequestWorkers 128" -c "MaxSpareThreads 128" \
		-c "KeepAliveTimeout 300" -C "BufferedLogs On"
	;;
tomcat)
	mkdir conf logs temp webapps
	cp /usr/share/tomcat10/etc/* conf
	ln -s "$here/www" webapps/ROOT
	CATALINA_BASE=$PWD JAVA_OPTS=-Xmx256m exec /usr/share/tomcat10/bin/catalina.sh run
	;;
node)
	exec node "$here/files.js" "$here/www"
	;;
redis)
	exec redis-server --protected-mode no --appendonly yes --save 10 1
	;;
postgres)
	PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
	initdb --no-sync --data-checksums data
	echo "host all all all trust" >>data/pg_hba.conf
	exec postgres -D data -k "$PWD" -c listen_addresses='*' -c restart_after_crash=off
	;;
icecast)
	exec icecast2 -c "$here/icecast.xml"
	;;
esac
exit 2
