/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of resources; see resources.h. */
#include "ckpt/movable/resources.h"

#include <stdint.h>

#include "ckpt/movable/numbered_files.h"
#include "ckpt/state/own_terminals.h"

#define NET_ADVICE ", or start the job with mosix-run --net."
#define CLOSE_TIE "has {held} open; close it in the workers, or open it after they have started"
#define NAME_SERVER \
	"it has a socket connected to the name server{in}; try again when that is closed"
#define NUMBERS .is_about_numbers = true
#define OWN_IPC_ADVICE                                                                       \
	". If no other program needs that, start the job with --own-ipc and --own-shm, and " \
	"without --spread."
#define SOON "; try again in a moment"
#define UNREAD_TERMINAL OWN_TERMINAL_UNREAD "{in}; try again when it is read"

/* clang-format off */
#define FOR(move, checkpoint, parking, split) .verdicts = {move, checkpoint, parking, split}
#define ALWAYS(verdict) FOR(verdict, verdict, verdict, verdict)

static const struct {
	uint8_t verdicts[PURPOSES];
	const char *message;
	const char *veto; /* takes its place in a veto of parking; or NULL */
	const char *tie;  /* takes its place in a veto of a split */
	bool is_about_numbers;
} rows[RESOURCE_KINDS] = {
	/* the job as a whole */
	[RESOURCE_LOST_SESSION] = {ALWAYS(REFUSES),
		"{process} is in a session that its present parent cannot have passed on: this "
		"cannot move, end it."},
	[RESOURCE_LOST_GROUP] = {ALWAYS(REFUSES),
		"{process} is in a process group that its leader has left: this cannot move, "
		"end it."},
	[RESOURCE_LISTENER] = {FOR(DISCOURAGES, DISCOURAGES, DISCOURAGES | VETOES, DISCOURAGES),
		"{detail}, so balancing leaves the job where its clients find it.",
		.veto = "{detail}, and its clients would not find it"},
	[RESOURCE_AWAITED_PIPE] = {FOR(DISCOURAGES, 0, VETOES, 0),
		MOVABLE_PIPE_AT_HOME("{detail}") ", so balancing leaves the job at home.",
		.veto = "other programs would not find it at its named pipe {detail}"},
	/* A checkpoint notes the numbers of these two, but a parked job may resume on any node. */
	[RESOURCE_LOCKED_FILE] = {FOR(REFUSES, 0, REFUSES, REFUSES),
		"{process} has locked a part of {file}: " LOCKED_MISMATCH ", so the job stays "
		"until it has unlocked the file; " RENUMBER_ADVICE "."},
	[RESOURCE_UPDATED_FILE] = {FOR(DISCOURAGES, 0, VETOES, DISCOURAGES | VETOES),
		"{process} has {file} open for update, and a move would change its device and "
		"inode numbers, so balancing leaves the job where it is; " RENUMBER_ADVICE ".",
		.veto = "{process} has {file} open for update, and a resume may change its device "
			"and inode numbers; " RENUMBER_ADVICE,
		.tie = "has {held} open for update; close it, or see " RENUMBER_OPTION},
	[RESOURCE_SHARED_FILE] = {ALWAYS(REFUSES), "{detail}"},
	[RESOURCE_FAMILY_PIPE] = {FOR(REFUSES | DELAYS_FROZEN, 0, 0, 0),
		"It has a named pipe open, at which its relatives meet it at home."},
	[RESOURCE_HOME_FILE] = {FOR(DISCOURAGES, 0, 0, 0),
		"{process} may share {file} with its family, so balancing leaves the job at home."},
	[RESOURCE_HOME_OBJECT] = {FOR(DISCOURAGES, 0, 0, 0),
		"It may share {detail} with its family, so balancing leaves it at home."},
	[RESOURCE_HOME_SEMAPHORE] = {FOR(REFUSES | DELAYS_FROZEN, 0, 0, 0),
		"{process} may hold a System V semaphore with SEM_UNDO; a move would free it" OWN_IPC_ADVICE},
	[RESOURCE_HOME_SEGMENT] = {FOR(REFUSES | DELAYS_FROZEN, REFUSES, REFUSES, 0),
		"{process} has attached System V shared memory of its home" OWN_IPC_ADVICE},
	[RESOURCE_NODE_IPC] = {ALWAYS(REFUSES | DELAYS_FROZEN),
		"It has System V objects on its node, which would be lost: start it with --own-ipc."},
	[RESOURCE_HOSTED_DEPUTY] = {FOR(REFUSES | DELAYS_FROZEN, 0, 0, 0),
		"Some of its processes have left it, and their deputies must stay at home."},
	[RESOURCE_LARGE_IMAGE] = {FOR(0, 0, VETOES, 0), "{detail}"},

	/* processes */
	[RESOURCE_JOB_CONTROL] = {FOR(DISCOURAGES, DISCOURAGES, DISCOURAGES, 0),
		"{process} " MOVABLE_JOB_CONTROL ", so balancing leaves the job where it is."},
	[RESOURCE_BARE_LEADER] = {ALWAYS(REFUSES),
		"{process} controls a terminal but has no open descriptor: this cannot move, let it "
		"open /dev/null."},
	[RESOURCE_TRACER] = {ALWAYS(REFUSES),
		"{process} is traced by process {detail}: end the debugger or strace."},
	[RESOURCE_OUTSIDER] = {ALWAYS(REFUSES),
		"{process} was put into the job from outside: end it."},
	[RESOURCE_LONE_THREADS] = {ALWAYS(REFUSES),
		"{process} still has threads after its main thread exited: this cannot move."},
	[RESOURCE_NAMESPACE] = {ALWAYS(REFUSES),
		"{process} has a {detail} namespace of its own: containers inside a job cannot "
		"move."},
	[RESOURCE_PERSONALITY] = {ALWAYS(REFUSES),
		"{process} runs under linux32 or setarch, or is an old 32-bit program: start it "
		"without that command, or with mosix-run -h."},
	/* After a restore on another node, its next call brings the job home. */
	[RESOURCE_32BIT] = {FOR(REFUSES, 0, 0, REFUSES),
		"{process} is a 32-bit program, which would see other device and inode numbers "
		"away from home: end it, or start the job with mosix-run --no-tether."},
	[RESOURCE_ORPHAN_TIMER] = {ALWAYS(REFUSES),
		"{process} has a timer that signals a thread which has ended: this cannot move."},
	[RESOURCE_PENDING_TRAP] = {ALWAYS(REFUSES),
		"{process} has a SIGTRAP pending: try again when it has taken the signal."},
	[RESOURCE_SLOW_VFORK] = {ALWAYS(REFUSES),
		"{process} shares its parent's memory (vfork): try again when it has executed a "
		"program."},
	[RESOURCE_VFORK] = {ALWAYS(DELAYS),
		"one of its processes waits for a child that has not executed its program yet "
		"(vfork){in}" SOON},
	[RESOURCE_RESUMED_SLEEP] = {ALWAYS(DELAYS),
		"it was stopped and continued in a wait with a time limit{in}; try again when that "
		"is over"},
	[RESOURCE_WATCHED_START] = {ALWAYS(DELAYS_FROZEN),
		"it keeps starting programs, or one is stopped at its start; try again"},
	[RESOURCE_WALK_BEGUN] = {ALWAYS(DELAYS),
		"it is about to read a directory{in}" SOON, NUMBERS},
	[RESOURCE_WALK_AT_FILE] = {ALWAYS(DELAYS),
		"it is about to open a file that it has looked at{in}" SOON, NUMBERS},
	[RESOURCE_WALK_DOUBT] = {ALWAYS(DELAYS),
		"it is about to read a directory{in}" SOON, NUMBERS},

	/* files, however a process holds them */
	[RESOURCE_DEVICE] = {ALWAYS(REFUSES),
		"{process} uses the device {file} {use}: devices cannot move, close it."},
	[RESOURCE_HOME_DEV] = {FOR(REFUSES, 0, REFUSES, REFUSES),
		"{process} has {file} {use}, which only the /dev of its home has: close it."},
	[RESOURCE_FOREIGN_MOUNT] = {ALWAYS(REFUSES),
		"{process} has {file} {use}, which is not on a mount of the job: close it."},
	/* The write tracker knows a job's short-lived processes only by the job's own mounts. */
	[RESOURCE_ADOPTED_APPEND] = {FOR(0, REFUSES, 0, 0),
		"{process} has brought its lock on {file} home, and a restore could not undo what "
		"it appends there: open the file without >> or O_APPEND, or move the job away."},
	[RESOURCE_LARGE_DELETED] = {ALWAYS(REFUSES),
		"{process} has the deleted file {file} {use}, which takes more than 1 GiB: "
		"close it."},
	[RESOURCE_DELETED_DIRECTORY] = {ALWAYS(REFUSES),
		"{process} has {file} {use}: deleted directories cannot move, stop using it."},
	[RESOURCE_THREAD_FILE] = {ALWAYS(REFUSES),
		"{process} has {file} {use}: files of threads cannot move, close it."},
	[RESOURCE_SERVED_PROC] = {ALWAYS(REFUSES),
		"{process} has {file} {use}, which cannot move: leave it."},
	/* criu opens it before the next copy's files of CPUs are covered (job/cpus/seen_cpus.h). */
	[RESOURCE_CPU_FILE] = {FOR(0, REFUSES, REFUSES, 0),
		"{process} has {file} {use}, which a node with other CPUs may lack: close it."},
	[RESOURCE_FORBIDDEN_FILE] = {ALWAYS(REFUSES),
		"{process} has {file} {use}, {detail}: close it."},
	[RESOURCE_THREAD_PIDFD] = {ALWAYS(REFUSES),
		"{process} has a pidfd of a single thread (descriptor {fd}): this cannot move, "
		"close it."},
	[RESOURCE_LATER_WATCH] = {FOR(0, REFUSES, REFUSES, 0),
		"{process} watches a file in {detail} (descriptor {fd}), which was automounted "
		"or mounted after the job's start: close the descriptor."},
	[RESOURCE_KNOWN_OBJECT] = {ALWAYS(REFUSES),
		"{process} uses {detail} (descriptor {fd}): this cannot move, close it."},
	[RESOURCE_UNKNOWN_OBJECT] = {ALWAYS(REFUSES),
		"{process} uses a kernel object \"{detail}\" (descriptor {fd}) that cannot "
		"move: close it."},
	[RESOURCE_SECRET_FILE] = {ALWAYS(REFUSES),
		"{process} uses secret memory (descriptor {fd}): this cannot move."},
	[RESOURCE_HUGE_FILE] = {ALWAYS(REFUSES),
		"{process} has huge pages (descriptor {fd}): these cannot move."},
	[RESOURCE_BREAKING_LEASE] = {ALWAYS(REFUSES),
		"{process} has a lease that it was asked to give up (descriptor {fd}): try "
		"again when it has done so."},
	[RESOURCE_MAPPED_OBJECT] = {ALWAYS(REFUSES),
		"{process} uses {detail}: this cannot move."},
	[RESOURCE_HUGE_MAPPING] = {ALWAYS(REFUSES),
		"{process} uses huge pages (hugetlb): these cannot move."},

	/* locks */
	[RESOURCE_WRITE_LOCK] = {FOR(DELAYS, 0, 0, DELAYS),
		"it holds a file locked for writing, {file}, {detail}{in}; try again when it "
		"does not"},
	[RESOURCE_WRITE_LEASE] = {FOR(0, REFUSES, 0, 0),
		"{process} has a write lease on {file}, which saving that file would break: try "
		"again when it has given the lease up."},
	[RESOURCE_DIRECTORY_LOCK] = {FOR(DELAYS, 0, 0, DELAYS),
		"it holds a lock on the directory {file}{in}; try again when it does not"},
	[RESOURCE_ANY_LOCK] = {FOR(0, 0, VETOES, VETOES),
		"it holds a lock on {file}, which others could take",
		.tie = "holds a lock on {held}; unlock it while the worker computes"},

	/* the state of a descriptor */
	[RESOURCE_WAITING_CONNECTION] = {ALWAYS(DELAYS),
		"it has not accepted a connection to one of its unix sockets yet{in}" SOON},
	[RESOURCE_WAITING_DATAGRAM] = {ALWAYS(DELAYS),
		"it has unread datagrams on a UDP socket{in}" SOON ", or start it with "
		"mosix-run --net"},
	[RESOURCE_FD_IN_FLIGHT] = {ALWAYS(DELAYS),
		"a descriptor waits in one of its unix sockets{in}; try again when it has been "
		"received"},
	[RESOURCE_NAME_LOOKUP] = {ALWAYS(DELAYS),
		"it waits for a reply from the name service{in}" SOON},
	[RESOURCE_NAME_SERVER] = {FOR(DELAYS, 0, DELAYS, DELAYS), NAME_SERVER},
	[RESOURCE_QUERY_SOCKET] = {ALWAYS(DELAYS), NAME_SERVER},
	[RESOURCE_NETWORK_SOCKET] = {FOR(0, 0, VETOES, 0),
		"it has network sockets, whose peers would not wait"},
	[RESOURCE_UNREAD_EVENTS] = {ALWAYS(DELAYS),
		"it has unread inotify events{in}" SOON},
	[RESOURCE_OWN_TERMINAL] = {ALWAYS(DELAYS),
		"it has /dev/tty open{in}; try again when that is closed"},
	/* Only a move takes such data along. */
	[RESOURCE_UNREAD_TERMINAL] = {FOR(0, DELAYS, DELAYS, 0), UNREAD_TERMINAL},
	[RESOURCE_FULL_TERMINAL] = {ALWAYS(DELAYS), UNREAD_TERMINAL},
	[RESOURCE_UNOPENED_TERMINAL] = {ALWAYS(DELAYS),
		"it has not opened the other end of a terminal that it has made{in}; try again "
		"when it has"},
	[RESOURCE_STOPPED_TERMINAL] = {ALWAYS(DELAYS),
		"a terminal that it has made takes no output, as after Ctrl-S{in}; try again "
		"when it does"},
	[RESOURCE_OPEN_WALK] = {ALWAYS(DELAYS),
		"it is reading the directory {detail}, whose device differs on another "
		"node{in}" SOON, NUMBERS},
	/* Some file systems give a position a meaning only in one open directory. */
	[RESOURCE_OPEN_LISTING] = {ALWAYS(DELAYS),
		"it is reading the directory {detail}{in}" SOON},
	[RESOURCE_CLOSED_FILE] = {FOR(0, 0, VETOES, 0),
		"it has {file} open, which its user may not open again"},

	/* what ties a process to its family */
	[RESOURCE_ANY_SOCKET] = {FOR(0, 0, 0, VETOES), .tie = CLOSE_TIE},
	[RESOURCE_NAMED_PIPE] = {FOR(0, 0, 0, VETOES), .tie = CLOSE_TIE},
	[RESOURCE_ANY_DEVICE] = {FOR(0, 0, 0, VETOES), .tie = CLOSE_TIE},
	[RESOURCE_PROCESS_FILE] = {FOR(0, 0, 0, VETOES), .tie = CLOSE_TIE},
	[RESOURCE_SPECIAL_IO] = {FOR(0, 0, 0, VETOES),
		.tie = "uses {held} with O_ASYNC or O_DIRECT; do without that flag"},
	[RESOURCE_SHARED_MEMORY] = {FOR(0, 0, 0, VETOES),
		.tie = "shares memory through {held}; pass the data in messages or files instead"},

	/* lent files; a restored job has another output anyway */
	[RESOURCE_OUTPUT_LOCK] = {FOR(DELAYS, 0, DELAYS, 0),
		"it holds a lock on its output file {file}{in}; try again when it does not"},
	[RESOURCE_OUTPUT_OFFSET] = {FOR(DELAYS, 0, DELAYS, 0),
		"it has opened its output file {file} again through /dev, and would write over a "
		"part of it{in}; close descriptor {fd}, or open it for appending"},

	/* watches */
	[RESOURCE_WATCH] = {FOR(REFUSES | DELAYS_FROZEN, 0, 0, REFUSES | DELAYS_FROZEN),
		"{process} watches files with inotify (descriptor {fd}), and would miss events in a "
		"move: let it poll instead."},
	[RESOURCE_POLLED_FILE] = {ALWAYS(KEEPS_AWAY),
		"Process {pid} waits for the file {file} with epoll, which a local disk does "
		"not allow: the job cannot come home until it has closed the file."},

	/* sockets and pipes, by their other ends */
	[RESOURCE_NODE_ADDRESS] = {ALWAYS(REFUSES),
		"{process} has a {detail} (descriptor {fd}): other nodes lack that address; "
		"close it" NET_ADVICE},
	[RESOURCE_ENDED_INPUT] = {ALWAYS(REFUSES),
		"{process} has more than 1 MiB left to read from TCP connections that have "
		"ended (descriptor {fd}): try again" NET_ADVICE},
	[RESOURCE_INNER_INPUT] = {ALWAYS(REFUSES),
		"{process} has too much unread data in a TCP connection within the job "
		"(descriptor {fd}): try again" NET_ADVICE},
	[RESOURCE_TCP_QUEUE] = {ALWAYS(REFUSES),
		"{process} has {detail} connections that wait to be accepted (descriptor {fd}): "
		"try again" NET_ADVICE},
	[RESOURCE_TCP_CONNECTION] = {ALWAYS(REFUSES),
		"{process} has a TCP connection to {detail} (descriptor {fd}): close it or wait "
		"until it ends" NET_ADVICE},
	[RESOURCE_UDP_INPUT] = {ALWAYS(REFUSES),
		"{process} has unread datagrams on a UDP socket (descriptor {fd}): try "
		"again" NET_ADVICE},
	[RESOURCE_UDP_AT_HOME] = {FOR(REFUSES, 0, REFUSES, REFUSES),
		"{process} sends datagrams to {detail} (descriptor {fd}), which means another "
		"server on each node: close that socket."},
	[RESOURCE_UDP_CORK] = {ALWAYS(REFUSES),
		"{process} has a UDP socket with the option UDP_CORK (descriptor {fd}): try "
		"again when that is off."},
	[RESOURCE_OTHER_PROTOCOL] = {ALWAYS(REFUSES),
		"{process} has {detail} (descriptor {fd}): this cannot move."},
	[RESOURCE_OTHER_FAMILY] = {ALWAYS(REFUSES),
		"{process} has {detail} (descriptor {fd}): this cannot move, close it."},
	[RESOURCE_UNIX_PEER] = {ALWAYS(REFUSES),
		"{process} is connected to a process outside of the job by a unix socket "
		"(descriptor {fd}): close it."},
	[RESOURCE_UNIX_QUEUE] = {ALWAYS(REFUSES),
		"{process} has a connection from outside of the job that waits to be accepted "
		"(descriptor {fd}): try again."},
	[RESOURCE_UNIX_INPUT] = {ALWAYS(REFUSES), "{process} {detail}"},
	[RESOURCE_NAMELESS_LISTENER] = {ALWAYS(REFUSES),
		"{process} listens at a unix socket whose name was removed (descriptor {fd}): "
		"close it."},
	/* The plan of a split makes a stream of it. */
	[RESOURCE_OUTSIDE_PIPE] = {FOR(REFUSES, REFUSES, REFUSES, 0),
		"{process} has a pipe to a process outside of the job (descriptor {fd}): close "
		"it."},
};
/* clang-format on */

unsigned int resource_verdicts(enum resource kind, enum purpose purpose)
{
	return rows[kind].verdicts[purpose];
}

const char *resource_message(enum resource kind, enum purpose purpose,
			     enum resource_verdict verdict)
{
	if (verdict == VETOES && purpose == PURPOSE_SPLIT)
		return rows[kind].tie;
	return verdict == VETOES && rows[kind].veto ? rows[kind].veto : rows[kind].message;
}

bool resource_is_about_numbers(enum resource kind)
{
	return rows[kind].is_about_numbers;
}
