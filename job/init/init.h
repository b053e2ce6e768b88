/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface between mosix-init, which is pid 1 of a job, and the guest that starts it.
 *
 * Start: the guest executes mosix-init inside the finished container, with the job's standard
 * descriptors as 0, 1 and 2, the specification on INIT_SPEC_FD (a memfd, see init_spec_pack()) and
 * a socket on INIT_ERROR_FD. The socket may first bring one byte with the listener of the tether,
 * and a struct init_error with INIT_STAGE_SCRIPT for each script that has changed. If it then
 * closes, the program is running; otherwise it brings one other struct init_error. The pipe of
 * each extra stream of the job link has the stream's number as its descriptor. If some descriptors
 * are real, INIT_BUNDLE_FD is a *bundle*: a socket in which they wait in rising order, one per
 * message. The deputy fills it, and nobody but mosix-init opens it. A mosix-init that is started
 * before its job gets the same descriptors later (waiting.h).
 *
 * Signals: the guest queues SIGRTMAX with a value, which is the number of the signal for the job's
 * main process, plus INIT_TO_GROUP to signal its process group. INIT_TO_ALL widens that to all
 * processes, and continues the stopped ones; a restored mosix-init may ignore it. The values
 * INIT_FOREGROUND and INIT_BACKGROUND instead give the session's terminal to the group of the main
 * process or to that of init, as a shell would. INIT_END_PARENT ends the placeholder. mosix-init
 * ignores all other signals, and any from inside the container.
 *
 * State: mosix-init writes each state change of the main process to INIT_STATE_FILE. The guest
 * creates that file at its full size beforehand, so that it looks the same on every node of a move.
 * When the job ends, a struct init_end follows the state.
 */
#ifndef MOSIX_JOB_INIT_INIT_H
#define MOSIX_JOB_INIT_INIT_H

#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/preload/environment.h"
#include "common/pack.h"
#include "common/system/time_namespace.h"
#include "job/init/script_digest.h"
#include "job/link/link.h"

#define INIT_PATH MOSIX_LIBEXECDIR "/mosix-init"
/* Marks the open file of job/guest/tether/seeks.h. A regular file keeps this flag, and ignores it.
 */
#define INIT_APPENDS_UNTIL_SEEK O_ASYNC
#define INIT_SPEC_FD 3
#define INIT_ERROR_FD 4
#define INIT_BUNDLE_FD 5
#define INIT_TO_GROUP 0x100
#define INIT_FOREGROUND 0x200
#define INIT_BACKGROUND 0x400
#define INIT_END_PARENT 0x800
#define INIT_TO_ALL 0x1000
#define INIT_SIGNAL SIGRTMAX

/* The path inside the container. Only root may read or write the file. */
#define INIT_STATE_NAME "mosix.state"
#define INIT_STATE_FILE "/run/" INIT_STATE_NAME

struct init_state {
	uint32_t serial; /* counts the changes from 1; 0 = none yet */
	uint32_t status; /* wait(2) status: exited, killed, stopped or continued */
};

/* In a status: the main process has ended so, but the job goes on. */
#define INIT_ORPHANS 0x10000

#define INIT_FILES_MAX (2 + LINK_EXTRA_MAX)

struct init_end {
	uint32_t killed_others; /* processes were left, and die with mosix-init */
	uint32_t other_pid;     /* the program could not get the PID that was asked for */
	uint64_t file_count;
	struct {
		uint64_t stream, offset;
	} files[INIT_FILES_MAX]; /* the files that the job had in place of input or standard output
				  */
	uint64_t last_pid;       /* that the job has used; 0 if not known */
};

struct init_report {
	struct init_state state;
	struct init_end end;
};

enum init_stage {
	INIT_STAGE_CONTAINER = 1, /* detail: which step (enum container_step) */
	INIT_STAGE_INIT,          /* mosix-init could not run, or rejected the specification */
	INIT_STAGE_CREDENTIALS,
	INIT_STAGE_LIMITS, /* detail: which resource */
	INIT_STAGE_CWD,
	INIT_STAGE_EXEC,
	INIT_STAGE_OUTPUT,
	INIT_STAGE_DESCRIPTOR, /* detail: its number */
	INIT_STAGE_SCRIPT,     /* only a warning; detail: its index; error: 0 if it is readable */
	INIT_STAGE_CLOCKS,
	_INIT_STAGE_MAX,
};

struct init_error {
	uint32_t stage;
	uint32_t detail;
	uint32_t error; /* positive errno */
};

struct init_limit {
	uint32_t resource;
	uint64_t soft, hard;
};

/* The same as in the message Descriptor, which describes the fields. */
enum init_descriptor_kind { INIT_NULL, INIT_COPY, INIT_STREAM, INIT_REAL, INIT_TOKENS };

struct init_descriptor {
	uint32_t number, kind, source, flags;
	const char *path; /* or NULL */
	uint64_t inode, offset;
};

struct init_script {
	const char *path;
	uint64_t digest;
};

#define INIT_PLACEHOLDER_NAME "mosix-parent"
/* The working directory of an init that adopts process %u; criu mounts a /proc there. */
#define INIT_SPLIT_DIR GRAFT_DIR_PREFIX "%u"
#define INIT_PIDS_MIN 1000 /* the lowest start of a PidRange */
#define INIT_DESCRIPTORS_MAX 250
#define INIT_LIMITS_MAX 32
#define INIT_GROUPS_MAX 65536
#define INIT_SPEC_MAX (8u << 20)

/* Describes how to start the job's main process. The structure owns none of its pointers. */
struct init_spec {
	uint32_t uid, gid;
	const uint32_t *groups;
	size_t group_count;
	uint32_t umask;
	struct init_limit limits[INIT_LIMITS_MAX];
	size_t limit_count;
	uint64_t ignored_signals; /* bit n - 1: signal n is ignored */
	bool background;          /* start in the background, without the terminal */
	bool never_moves;         /* the job never moves, so it needs no system-call filter */
	uint32_t pid, parent_pid; /* 0: any, and no placeholder for the parent */
	bool wait_all;            /* the job ends with its last process */
	/* These five are as in JobSpec. */
	bool automatic, follows_group;
	uint64_t blocked_signals, program_inode;
	bool adopts; /* start no program: a restore will add it (ckpt/preload/graft.h) */
	struct init_descriptor *descriptors;
	size_t descriptor_count;
	const void *tether; /* a seccomp filter for the program (doc/tether.md) */
	size_t tether_size; /* in bytes; 0: none */
	struct init_script scripts[SCRIPTS_MAX];
	size_t script_count;
	bool has_clock_offsets; /* the job gets a time namespace */
	struct clock_times clock_offsets;
	uint64_t cwd_inode; /* as in JobSpec */
	const char *cwd;
	const char *output;  /* file for standard output and error; NULL = keep them */
	bool keeps_output;   /* that file is not emptied first */
	const char *program; /* a path, or a name to look up in PATH */
	const char *const *argv, *const *envp; /* NULL-terminated */
};

/* spec.c */

void init_spec_pack(struct packer *p, const struct init_spec *s);
/*
 * Unpacks a specification. Its strings point into @data, which must stay valid. Returns 0,
 * -EPROTO or -ENOMEM.
 */
int init_spec_unpack(struct init_spec *ret, const uint8_t *data, size_t len);
/* Frees the arrays that init_spec_unpack() has allocated. */
void init_spec_done(struct init_spec *s);

/* syscall_filter.c */

/*
 * Installs a seccomp filter for the caller and its descendants. System calls whose state cannot
 * move then fail with ENOSYS, as if the kernel lacked them. Returns 0 or a negative errno.
 */
int init_install_filter(void);

/* capabilities.c */

/*
 * These drop all capabilities except those that a job of root may have: the first from the bounding
 * set, the second from the sets in use. They return 0 or a negative errno.
 */
int init_bound_capabilities(void);
int init_drop_capabilities(uint64_t except);

#endif
