/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kinds of resource that can stand in a job's way, with one row for each: its verdict for each
 * purpose, and its message. The other modules of this folder only recognise the kinds. To add one,
 * give it a row, and a test that calls look_report().
 */
#ifndef MOSIX_CKPT_MOVABLE_RESOURCES_H
#define MOSIX_CKPT_MOVABLE_RESOURCES_H

enum purpose { PURPOSE_MOVE, PURPOSE_CHECKPOINT, PURPOSE_PARKING, PURPOSE_SPLIT, PURPOSES };

/* A search looks for one verdict. It ends at its first finding, unless its verdict says "all". */
enum resource_verdict {
	/* The job cannot go on, and the user gets all reasons. Only saving seeks it when frozen. */
	REFUSES = 1,
	/* It must not be frozen just now, but the guest tries again. */
	DELAYS = 2,
	/* The same for a frozen job, whatever else delays it. */
	DELAYS_FROZEN = 4,
	/* It is not parked, or the process is not split off. Sought first, and again when frozen.
	 */
	VETOES = 8,
	/* Balancing leaves it where it is. All are sought, for struct movable. */
	DISCOURAGES = 16,
	/* It can go anywhere but home. */
	KEEPS_AWAY = 32,
};

enum resource {
	RESOURCE_NONE,

	/* the job as a whole */
	RESOURCE_LOST_SESSION,
	RESOURCE_LOST_GROUP,
	RESOURCE_LISTENER,
	RESOURCE_AWAITED_PIPE,
	RESOURCE_LOCKED_FILE,
	RESOURCE_UPDATED_FILE,
	RESOURCE_SHARED_FILE,
	RESOURCE_FAMILY_PIPE,
	RESOURCE_HOME_FILE,
	RESOURCE_HOME_OBJECT,
	RESOURCE_HOME_SEMAPHORE,
	RESOURCE_HOME_SEGMENT,
	RESOURCE_NODE_IPC,
	RESOURCE_HOSTED_DEPUTY,
	RESOURCE_LARGE_IMAGE,

	/* processes */
	RESOURCE_JOB_CONTROL,
	RESOURCE_BARE_LEADER,
	RESOURCE_TRACER,
	RESOURCE_OUTSIDER,
	RESOURCE_LONE_THREADS,
	RESOURCE_NAMESPACE,
	RESOURCE_PERSONALITY,
	RESOURCE_32BIT,
	RESOURCE_ORPHAN_TIMER,
	RESOURCE_PENDING_TRAP,
	RESOURCE_SLOW_VFORK,
	RESOURCE_VFORK,
	RESOURCE_RESUMED_SLEEP,
	RESOURCE_WATCHED_START,
	RESOURCE_WALK_BEGUN,
	RESOURCE_WALK_AT_FILE,
	RESOURCE_WALK_DOUBT,

	/* files, however a process holds them */
	RESOURCE_DEVICE,
	RESOURCE_HOME_DEV,
	RESOURCE_FOREIGN_MOUNT,
	RESOURCE_ADOPTED_APPEND,
	RESOURCE_LARGE_DELETED,
	RESOURCE_DELETED_DIRECTORY,
	RESOURCE_THREAD_FILE,
	RESOURCE_SERVED_PROC,
	RESOURCE_CPU_FILE,
	RESOURCE_FORBIDDEN_FILE,
	RESOURCE_THREAD_PIDFD,
	RESOURCE_LATER_WATCH,
	RESOURCE_KNOWN_OBJECT,
	RESOURCE_UNKNOWN_OBJECT,
	RESOURCE_SECRET_FILE,
	RESOURCE_HUGE_FILE,
	RESOURCE_BREAKING_LEASE,
	RESOURCE_MAPPED_OBJECT,
	RESOURCE_HUGE_MAPPING,

	/* locks */
	RESOURCE_WRITE_LOCK,
	RESOURCE_WRITE_LEASE,
	RESOURCE_DIRECTORY_LOCK,
	RESOURCE_ANY_LOCK,

	/* the state of a descriptor */
	RESOURCE_WAITING_CONNECTION,
	RESOURCE_WAITING_DATAGRAM,
	RESOURCE_FD_IN_FLIGHT,
	RESOURCE_NAME_LOOKUP,
	RESOURCE_NAME_SERVER,
	RESOURCE_QUERY_SOCKET,
	RESOURCE_NETWORK_SOCKET,
	RESOURCE_UNREAD_EVENTS,
	RESOURCE_OWN_TERMINAL,
	RESOURCE_UNREAD_TERMINAL,
	RESOURCE_FULL_TERMINAL,
	RESOURCE_UNOPENED_TERMINAL,
	RESOURCE_STOPPED_TERMINAL,
	RESOURCE_OPEN_WALK,
	RESOURCE_OPEN_LISTING,
	RESOURCE_CLOSED_FILE,

	/* what ties a process to its family */
	RESOURCE_ANY_SOCKET,
	RESOURCE_NAMED_PIPE,
	RESOURCE_ANY_DEVICE,
	RESOURCE_PROCESS_FILE,
	RESOURCE_SPECIAL_IO,
	RESOURCE_SHARED_MEMORY,

	/* lent files */
	RESOURCE_OUTPUT_LOCK,
	RESOURCE_OUTPUT_OFFSET,

	/* watches */
	RESOURCE_WATCH,
	RESOURCE_POLLED_FILE,

	/* sockets and pipes, by their other ends */
	RESOURCE_NODE_ADDRESS,
	RESOURCE_ENDED_INPUT,
	RESOURCE_INNER_INPUT,
	RESOURCE_TCP_QUEUE,
	RESOURCE_TCP_CONNECTION,
	RESOURCE_UDP_INPUT,
	RESOURCE_UDP_AT_HOME,
	RESOURCE_UDP_CORK,
	RESOURCE_OTHER_PROTOCOL,
	RESOURCE_OTHER_FAMILY,
	RESOURCE_UNIX_PEER,
	RESOURCE_UNIX_QUEUE,
	RESOURCE_UNIX_INPUT,
	RESOURCE_NAMELESS_LISTENER,
	RESOURCE_OUTSIDE_PIPE,

	RESOURCE_KINDS,
};

/* The guest and the plan of a split find further cases of these. */
#define MOVABLE_PIPE_AT_HOME(name) "Programs at home can reach its named pipe " name " only there"
#define MOVABLE_JOB_CONTROL                                                                       \
	"runs on a terminal that the job has made, and loses /dev/tty and job control in a move " \
	"or restore. Ctrl-C may then miss its commands, and background ones may take input"

/* Returns flags of enum resource_verdict; 0 if the resource is no obstacle. */
unsigned int resource_verdicts(enum resource kind, enum purpose purpose);
/*
 * Returns the message, with the placeholders of look.c. The message that vetoes a split follows the
 * words "because it", and ends with a remedy.
 */
const char *resource_message(enum resource kind, enum purpose purpose,
			     enum resource_verdict verdict);
/* True for the kinds that matter only if the job's file numbers change. */
bool resource_is_about_numbers(enum resource kind);

#endif
