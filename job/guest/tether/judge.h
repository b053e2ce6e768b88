/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides what becomes of a held call. That needs the job's memory, descriptors and paths, so it
 * runs in an inspector. The job may change a call's arguments meanwhile; it then misses a pull or
 * gets a needless one, and gains no right.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_JUDGE_H
#define MOSIX_JOB_GUEST_TETHER_JUDGE_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/sockets/listening.h"
#include "job/guest/carried/socket_request.h"
#include "job/guest/inspector.h"
#include "job/guest/tether/awaited_input.h"
#include "job/link/pull_cause.h"
#include "job/names/dns.h"

#define PULL_TEXT_MAX 192

/* A call for a name server on loopback. */
struct name_query {
	struct dns_query query;
	size_t len; /* of its bytes; 0 if the call goes on with a socket of the private net */
	union socket_address client;
	bool is_replaced; /* the job has such a socket already; otherwise it is to be like this: */
	bool is_nonblocking, closes_on_exec;
	struct timeval timeout;
};

struct verdict {
	enum {
		VERDICT_GO_ON,
		VERDICT_PULL,    /* if home has @service, or if that is SERVICE_NONE */
		VERDICT_SIGNAL,  /* a kill() for a process of home, or of its other jobs */
		VERDICT_DONE,    /* the judge has carried the call out */
		VERDICT_GROUP,   /* a kill() for the group that the job shares with its deputy */
		VERDICT_LEADS,   /* the first process leaves that group, and so must the deputy */
		VERDICT_CALL,    /* one of deputy_calls.h, which needs no judge */
		VERDICT_REFUSED, /* an mmap() that would fail at home too */
		VERDICT_SOCKET,  /* socket_calls.h makes it; if it cannot, this is a VERDICT_PULL */
		VERDICT_KEPT,    /* kept_calls.h makes it */
		VERDICT_FLUSH,   /* it is sorted when the deputy has what the job has sent before */
		VERDICT_QUERY,   /* name_queries.h takes it */
	} kind,
		fallback;    /* the second replaces a pull that home declines */
	int result;          /* of VERDICT_DONE; it may be a negative errno */
	bool is_datagram;    /* it sends to an IP or unix address */
	bool meets_stranger; /* a pull; if home lacks @service, the call ends with @result */
	bool dials_out;      /* a connect() to another machine */
	bool must_wait;      /* a pull; the call cannot go on here even if the job stays */
	struct service service;
	enum pull_cause cause;
	char text[PULL_TEXT_MAX]; /* of a pull: "process 12 connects to port 5432 of localhost" */
};

/* True for a call of System V IPC. */
bool tether_is_ipc_call(int number);

struct tether_question {
	struct held_call call;
	struct ucred peer;    /* for SO_PEERCRED */
	bool is_for_deputy;   /* an lseek(), unless its descriptor has an offset */
	bool may_pass_extras; /* a message, to or of a carried descriptor */
	bool may_need_home;   /* for its carried descriptors */
	bool has_dialled_out, has_dialled_home, has_query_sockets;
};

struct judgement {
	struct verdict verdict;
	struct awaited_input input;
	struct socket_request socket;
	struct name_query name;
};

/* Takes a struct tether_question, and gives a struct judgement. */
extern const struct inspection tether_judge;

#endif
