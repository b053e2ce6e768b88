/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The reason for a pull ends in these words if the job cannot go on where it is. */
#ifndef MOSIX_JOB_LINK_PULL_TEXT_H
#define MOSIX_JOB_LINK_PULL_TEXT_H

#define PULL_WAITS ", which works only at home"

/* A job that has bound a port or a name of its choice has been pulled before this. */
#define PULL_LISTENS "listens for clients"

/* Part of a node's refusal of a job of the queue. */
#define PULL_NO_ROOM "has no room for the job now"

#endif
