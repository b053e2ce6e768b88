/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The model in which check_grants runs the client's rules (mfsfuse/client/rules/): one inode, a
 * server that knows the truth about it, the messages between them, and the client's kernel.
 *
 * The server runs requests in any order, but none before an earlier change that was answered early.
 * Replies arrive in any order, but none before an earlier recall or such a change's. Every change
 * raises a *version*.
 */
#ifndef MOSIX_TEST_UNIT_MFS_GRANTS_WORLD_H
#define MOSIX_TEST_UNIT_MFS_GRANTS_WORLD_H

#include "mfsfuse/client/rules/grants.h"
#include "mfsfuse/client/rules/own_changes.h"

#define OWNER 1001
#define STRANGER 1002
#define CALLS_MAX 4
#define FILES_MAX 2
#define GRANT_TICKS 2 /* for which all grants with a time limit last */

enum scene {
	SCENE_READER, /* programs look at a file, open and close it; home writes it, or hides it */
	SCENE_WRITER, /* a job changes a file that it has created; home uses that too */
	SCENE_DIRECTORY, /* both sides create names in a directory; home closes it */
};

enum request { NO_REQUEST, DELEGATE, GETATTR, LOOKUP, OPEN, RELEASE, WRITE, CHMOD, CREATE };
enum home_change { NO_CHANGE, HOME_WRITES, HOME_CHMODS };

/* The inode at home. */
struct truth {
	uint8_t version;
	uint8_t bytes; /* the number of the last write; of a directory, the version of its names */
	bool is_private; /* the stranger may not use it */
};

struct model_call {
	uint8_t request; /* enum request; NO_REQUEST: the slot is free */
	uint8_t file, bytes;
	uint8_t follows;       /* a bit for each slot whose early change must run first */
	uint8_t reply_follows; /* the same for their replies */
	bool is_early, is_served, renews;
	struct truth seen;
	struct grant_reply reply;
	struct own_call own;
};

struct server {
	struct truth truth;
	uint8_t age;
	bool is_delegating;
	struct holds {
		bool contents, search, writes, renews_on_release;
		uint8_t leased_file, stat_until, cached_until;
	} holds;
	struct recall {
		uint8_t what, number; /* what: 0 if there is none */
		bool has_arrived;
		uint8_t follows; /* for its acknowledgement, as in struct model_call */
	} recall;
	uint8_t waiting; /* enum home_change that waits for the recall */
};

struct client {
	struct grant_term term;
	struct grants grants;
	struct own_changes own_changes;
	bool knows_inode;
	enum { CLOSED, OPEN_HERE, OPEN_AT_HOME } files[FILES_MAX + 1]; /* 0 is unused */
	uint8_t bytes; /* in the store, or the version of the cached names + 1 */
	bool has_name;
	struct {
		uint8_t version, until;
	} kernel; /* its attributes */
};

/* What is left to try. */
struct budget {
	uint8_t requests, home_changes, faults, ticks;
};

struct world {
	enum scene scene;
	struct budget left;
	uint8_t now;
	/* Programs know of this, so no answer may be older. */
	uint8_t settled_version, settled_bytes;
	struct server server;
	struct client client;
	struct model_call calls[CALLS_MAX];
};

/* The search copies each state here, so the pointers in it stay valid. */
extern struct world w;

/* An event returns false, having changed anything, if it cannot happen. */
struct event {
	const char *name;
	bool (*happen)(int arg);
	int arg;
};

/* server.c */
struct mfs_attr attr_of(struct truth t);
bool server_serves(int slot);
bool server_gets_acknowledgement(int unused);
bool home_changes(int change);
/* Closes the connection, and ends all holds. */
void server_fences(bool restarts);

/* client.c */
extern const struct event events[]; /* ends with a NULL name */
void world_begin(enum scene scene, struct budget budget);
/* Returns NULL if all that the rules allow now is true, or else what is wrong. */
const char *find_wrong_answer(void);

#endif
