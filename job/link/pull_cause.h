/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What code may know of the reason for a pull (doc/tether.md). The numbers are part of the
 * protocol. */
#ifndef MOSIX_JOB_LINK_PULL_CAUSE_H
#define MOSIX_JOB_LINK_PULL_CAUSE_H

enum pull_cause {
	PULL_OTHER,
	PULL_LISTENS,     /* at a free port, or it asks for an address at which it could */
	PULL_DATAGRAMS,   /* it sends too many for the tether */
	PULL_SHARED_PIPE, /* it waits for a pipe that others read too */
	PULL_MAPPED_FILE, /* it writes a file that another program maps */
	PULL_TO_SPREAD,   /* home's own pull, for which no call waits */
	PULL_CARRIED,     /* its carried descriptors need home, or would be faster there */
	PULL_SERVER,      /* it calls a server of home; that call fails if the job stays */
	PULL_DEVICE,      /* it opens a device of home; likewise */
};

/* Ends the text of a pull if the job cannot go on where it is. */
#define PULL_WAITS_TEXT ", which works only at home"

#endif
