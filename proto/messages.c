/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of all message types, with the body, maximum size and permitted connections of each;
 * see messages.h. A new type in mosix.proto needs a row here.
 */
#include "proto/messages.h"

#include <errno.h>

#include "proto/mosix.pb-c.h"

#define KIB 1024u

#define PEER (1u << CONN_FROM_PEER)
#define FROM_USER (1u << CONN_FROM_USER)
#define TO_USER (1u << CONN_TO_USER)
#define FROM_GUEST (1u << CONN_FROM_GUEST)
#define TO_GUEST (1u << CONN_TO_GUEST)
#define FROM_MFS (1u << CONN_FROM_MFS)
#define TO_MFS (1u << CONN_TO_MFS)
#define LINK (1u << CONN_LINK)
#define FROM_RELAY (1u << CONN_FROM_RELAY)
#define TO_RELAY (1u << CONN_TO_RELAY)
#define FROM_TWINS (1u << CONN_FROM_TWINS)

/*
 * Messages to a local process are allowed from the start, because that process opened the
 * connection.
 */
#define LOCAL (TO_USER | TO_GUEST | TO_MFS | TO_RELAY | LINK)

/* All local connections that carry frames of a job link. */
#define LINKS (LINK | FROM_USER | TO_USER | FROM_GUEST | TO_GUEST)

/* Enough for most messages, which hold numbers and a sentence. */
#define SMALL (64 * KIB)
/* Enough for a list of all jobs or guests, or a JobSpec without argv and environment. */
#define LARGE (1024 * KIB)
/* A user's Request must still fit into SMALL when it is forwarded to another node. */
#define REQUEST_MAX (SMALL - KIB)
/* A JobStart leaves room for the fields that the daemon adds to make it a GuestStart. */
#define JOB_MAX (MESSAGE_MAX - LARGE)
/* LINK_REF + LINK_HEADER + LINK_DATA_MAX of job/link/link.h. */
#define LINK_MAX (16 + 16 + 32 * KIB)

#define D(name) &mosix__##name##__descriptor
#define RAW NULL
#define ROW(NAME, body, size, first, then)                       \
	[MOSIX__MSG_TYPE__MSG_##NAME] = {                        \
		.name = #NAME,                                   \
		.descriptor = (body),                            \
		.max = (size),                                   \
		.start = (uint16_t)((first) | ((then) & LOCAL)), \
		.open = (uint16_t)(then),                        \
	}

/* clang-format off */
static const struct message_info table[] = {
	/*  type                 body                    max          first       then */
	ROW(HELLO,               D(hello),               SMALL,       PEER | FROM_USER, 0),
	ROW(PING,                D(ping),                SMALL,       0,          PEER),
	ROW(FORWARD,             D(forward),             SMALL,       0,          PEER),
	ROW(FORWARD_REPLY,       D(reply),               LARGE,       0,          PEER),

	ROW(GUEST_START,         D(guest_start),         MESSAGE_MAX, 0,          PEER | TO_GUEST),
	ROW(GUEST_START_RESULT,  D(guest_start_result),  SMALL,       0,          PEER | FROM_GUEST),
	ROW(GUEST_EXITED,        D(guest_exited),        SMALL,       0,          PEER | FROM_GUEST),
	ROW(GUEST_EXITED_ACK,    D(guest_ref),           SMALL,       0,          PEER | TO_GUEST),
	ROW(GUEST_SIGNAL,        D(guest_signal),        SMALL,       0,          PEER | TO_GUEST),
	ROW(GUEST_SIGNAL_ACK,    D(guest_signal),        SMALL,       0,          PEER | FROM_GUEST),
	ROW(GUEST_KILL,          D(guest_ref),           SMALL,       0,          PEER | TO_GUEST),
	ROW(GUEST_STATS,         D(guest_stats),         SMALL,       0,          PEER | FROM_GUEST),
	ROW(GUEST_CHECK_REQUEST, D(guest_check_request), SMALL,       0,          PEER | TO_GUEST),
	ROW(GUEST_CHECK_RESULT,  D(guest_check_result),  SMALL,       0,          PEER | FROM_GUEST),
	ROW(GUEST_LIST,          D(guest_list),          LARGE,       0,          PEER),
	ROW(GUEST_HELLO,         D(guest_hello),         SMALL,       FROM_GUEST, 0),
	ROW(GUEST_ASSIGN,        D(guest_assign),        SMALL,       0,          TO_GUEST),
	ROW(GUEST_PREPARE,       D(guest_prepare),       SMALL,       0,          TO_GUEST),
	ROW(GUEST_STATS_REQUEST, D(guest_ref),           SMALL,       0,          TO_GUEST),
	ROW(GUEST_NET,           D(guest_net),           SMALL,       0,          TO_GUEST),
	ROW(GUEST_SETTINGS,      D(guest_settings),      SMALL,       0,          PEER),

	ROW(MOVE_PREPARE,        D(move_prepare),        LARGE,       0,          PEER | TO_GUEST),
	ROW(MOVE_PREPARE_RESULT, D(move_prepare_result), SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_BEGIN,          D(move_begin),          SMALL,       0,          PEER | TO_GUEST),
	ROW(MOVE_DUMPED,         D(move_ref),            SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_READY,          D(move_ref),            SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_FAILED,         D(move_failed),         SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_DECISION,       D(move_decision),       SMALL,       0,          PEER | TO_GUEST),
	ROW(MOVE_FINISHED,       D(move_ref),            SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_QUERY,          D(move_ref),            SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_PROGRESS,       D(move_progress),       SMALL,       0,          PEER | FROM_GUEST),
	ROW(MOVE_BULK,           D(move_ref),            SMALL,       0,          TO_GUEST),
	ROW(MOVE_REQUEST,        D(move_request),        SMALL,       0,          PEER),
	ROW(MOVE_RESULT,         D(move_result),         SMALL,       0,          PEER),
	ROW(MOVE_SIGNALS,        D(move_signals),        LARGE,       0,          PEER | FROM_GUEST),
	ROW(MOVE_SIGNALS_ORDER,  D(move_signals),        LARGE,       0,          PEER | TO_GUEST),

	ROW(LINK,                RAW,                    LINK_MAX,    0,          PEER | LINKS),
	ROW(LINK_UP,             D(link_up),             SMALL,       0,          PEER | TO_USER | TO_GUEST),
	ROW(LINK_DOWN,           D(guest_ref),           SMALL,       0,          PEER | TO_USER | TO_GUEST),

	ROW(CHECKPOINT_REQUEST,  D(checkpoint_request),  LARGE,       0,          PEER | TO_GUEST),
	ROW(CHECKPOINT_RESULT,   D(checkpoint_result),   LARGE,       0,          PEER | FROM_GUEST),
	ROW(LEASE_REQUEST,       D(lease),               SMALL,       0,          PEER | FROM_GUEST),
	ROW(LEASE_GRANT,         D(lease),               SMALL,       0,          PEER | TO_GUEST),

	ROW(NAME_REQUEST,        D(name_lookup),         LARGE,       0,          PEER | FROM_GUEST),
	ROW(NAME_REPLY,          D(name_lookup),         LARGE,       0,          PEER | TO_GUEST),

	ROW(PULL_REQUEST,        D(pull),                2 * KIB,     0,          PEER | FROM_GUEST),
	ROW(PULL_DECLINED,       D(pull),                2 * KIB,     0,          PEER | TO_GUEST),
	ROW(KILL_ASK,            D(kill),                KIB,         0,          PEER | FROM_GUEST),
	ROW(KILL_ORDER,          D(kill),                KIB,         0,          PEER | TO_GUEST),
	ROW(KILL_DONE,           D(kill),                KIB,         0,          PEER | FROM_GUEST),
	ROW(KILL_ANSWER,         D(kill),                KIB,         0,          PEER | TO_GUEST),
	ROW(PROCESS_LIST,        D(process_list),        LARGE,       0,          PEER | FROM_GUEST | FROM_TWINS),
	ROW(PROCESS_LIST_REQUEST, D(process_list),       KIB,         0,          PEER | TO_GUEST),
	ROW(TWIN_SIGNAL,         D(kill),                KIB,         0,          FROM_TWINS),

	ROW(GUEST_NOTICE,        D(job_notice),          2 * KIB,     0,          PEER | FROM_GUEST),
	ROW(PORT_CHECK_REQUEST,  D(port_check),          2 * KIB,     0,          PEER),
	ROW(PORT_CHECK_RESULT,   D(port_check),          2 * KIB,     0,          PEER),
	ROW(TUNNEL_OPEN,         D(tunnel_open),         SMALL,       0,          PEER),
	ROW(TUNNEL_DATA,         D(tunnel_data),         SMALL,       0,          PEER),
	ROW(FAMILY_CLIENT,       RAW,                    0,           0,          FROM_GUEST),
	ROW(GUEST_SUCCESSOR,     D(guest_successor),     KIB,         0,          FROM_GUEST),
	ROW(SPLIT_REQUEST,       D(split_request),       LARGE,       0,          FROM_GUEST),
	ROW(SPLIT_RESULT,        D(split_result),        KIB,         0,          TO_GUEST),
	ROW(FAMILY_NOTE,         D(family_note),         2 * KIB,     FROM_USER,  0),

	ROW(ROOM_REQUEST,        D(room_request),        SMALL,       0,          PEER),
	ROW(ROOM_OFFER,          D(room_offer),          KIB,         0,          PEER),
	ROW(PARK_REQUEST,        D(park_request),        2 * KIB,     0,          PEER),
	ROW(PARK_REFUSED,        D(park_request),        2 * KIB,     0,          PEER),

	ROW(MOUNT_RULES,         D(mount_rules),         LARGE,       0,          PEER),
	ROW(FENCES,              D(fences),              LARGE,       0,          PEER),
	ROW(FENCES_ACK,          D(fences),              SMALL,       0,          PEER),

	ROW(JOB_START,           D(job_start),           JOB_MAX,     FROM_USER,  FROM_USER),
	ROW(JOB_START_RESULT,    D(job_start_result),    SMALL,       0,          TO_USER),
	ROW(JOB_ENDED,           D(job_ended),           SMALL,       0,          TO_USER),
	ROW(JOB_ENDED_ACK,       D(job_ended),           SMALL,       0,          FROM_USER),
	ROW(DEPUTY_HELLO,        D(deputy_hello),        SMALL,       FROM_USER,  0),
	ROW(JOB_SIGNAL,          D(guest_signal),        SMALL,       0,          FROM_USER),
	ROW(JOB_MOVED,           D(job_moved),           SMALL,       0,          TO_USER),
	ROW(JOB_NOTICE,          D(job_notice),          SMALL,       0,          TO_USER),
	ROW(REQUEST,             D(request),             REQUEST_MAX, FROM_USER,  FROM_USER),
	ROW(REPLY,               D(reply),               MESSAGE_MAX, 0,          TO_USER),

	ROW(MFS_CONFIG,          D(mfs_config),          MESSAGE_MAX, 0,          TO_MFS),
	ROW(MFS_ACCEPT,          RAW,                    0,           0,          TO_MFS),
	ROW(MFS_HELLO,           D(mfs_hello),           SMALL,       FROM_MFS,   0),
	ROW(MFS_USAGE,           D(mfs_usage),           SMALL,       0,          FROM_MFS),
	ROW(MFS_BARRIER,         D(mfs_barrier),         SMALL,       0,          TO_MFS),
	ROW(MFS_BARRIER_ACK,     D(mfs_barrier),         SMALL,       0,          FROM_MFS),
	ROW(MFS_SERVER_STATS,    D(mfs_server_stats),    SMALL,       0,          FROM_MFS),

	ROW(GUEST_SERVING,       D(guest_serving),       SMALL,       0,          PEER | FROM_GUEST),
	ROW(RELAY_CONFIG,        D(relay_config),        MESSAGE_MAX, 0,          TO_RELAY),
	ROW(RELAY_ROUTE,         D(relay_route),         SMALL,       0,          TO_RELAY),
	ROW(RELAY_ACCEPT,        RAW,                    0,           0,          TO_RELAY),
	ROW(RELAY_USAGE,         D(relay_usage),         MESSAGE_MAX, 0,          FROM_RELAY),
	ROW(RELAY_ATTACH,        D(relay_attach),        MESSAGE_MAX, 0,          TO_RELAY),
	ROW(RELAY_ATTACHED,      D(relay_attach),        SMALL,       0,          FROM_RELAY),
};
/* clang-format on */

const struct message_info *message_info(uint16_t type)
{
	if (type >= sizeof(table) / sizeof(table[0]) || !table[type].name)
		return NULL;
	return &table[type];
}

const char *message_name(uint16_t type)
{
	const struct message_info *m = message_info(type);

	return m ? m->name : "?";
}

int message_check(enum conn_kind kind, enum phase phase, uint16_t type, size_t len)
{
	const struct message_info *m = message_info(type);

	if (!m || !((phase == PHASE_START ? m->start : m->open) & 1u << kind))
		return -EPROTO;
	return len > m->max ? -EMSGSIZE : 0;
}
