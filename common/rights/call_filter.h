/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The system call filters of MOSIX's own processes. A refused call fails with ENOSYS. */
#ifndef MOSIX_COMMON_RIGHTS_CALL_FILTER_H
#define MOSIX_COMMON_RIGHTS_CALL_FILTER_H

enum call_filter {
	/* These allow a short list. */
	CALLS_OF_HELPER,    /* memory, time and the sockets that it has; no path is opened */
	CALLS_OF_HANDSHAKE, /* also fork() */
	CALLS_OF_RELAY,     /* also threads, new sockets and public files */
	CALLS_OF_RELAY_AUX, /* as a helper, and new sockets and tun devices */

	/*
	 * These refuse a list, because the process does whatever a user's files need. None may
	 * change the kernel, the clock or the machine's name.
	 */
	CALLS_OF_FILE_SERVICE, /* nor trace a process; its successors in upgrades inherit this */
	CALLS_OF_AGENT,        /* nor start a program, mount, or open a file by its handle */
	CALLS_OF_TRACER,       /* as an agent, but it may trace */
};

/* Also sets no_new_privs. Returns 0 or a negative errno. */
int call_filter_install(enum call_filter which);

#endif
