/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds a job's container and starts the job's first process in new namespaces inside it. The
 * guest keeps the mounts that make up the job's tree in its own mount namespace, so that nothing is
 * left when it dies.
 *
 *	DIR/root            "/" of the home node, nothing mounted below
 *	DIR/ext/{run,sys,dev,pts,shm}
 *	DIR/ext/home-dev    this node's /dev, which a job at home gets instead
 *	DIR/resolv.conf     for a job with its own network, if home's file does not suit it
 *	DIR/ext/bind.N      one for each further mount of the home node, and for each place where
 *	                    the home node mounts /mfs (bound to this node's own /mfs)
 *
 * DIR is /run/mosix/job/copy. namespaces_enter() or criu assembles these mounts in the job's own
 * mount namespace. criu treats each as "external", under a key that is the same on every node.
 */
#ifndef MOSIX_JOB_CONTAINER_CONTAINER_H
#define MOSIX_JOB_CONTAINER_CONTAINER_H

#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/engine/engine.h"
#include "common/err.h"
#include "common/files/own_shm.h"
#include "common/rights/file_user.h"
#include "common/rights/namespace_owner.h"
#include "job/container/mount_origins.h"
#include "job/init/entry.h"
#include "job/init/init.h"

struct Mosix__MountRule;
struct Mosix__RunServer;
struct Mosix__Scheduling;
struct ready_init;

struct container {
	char *dir;
	char *root;
	char *far_tree;              /* away from home: the path that is bound at @root */
	struct engine_mount *mounts; /* in mount order */
	size_t mount_count;
	struct mount_origins *origins; /* of its binds */
	bool is_restricted;            /* this node's exports restrict the job's home */
};

/* The parameters for starting the job's first process. All pointers are borrowed. */
struct container_start {
	struct namespace_owner owner;
	const char *cgroup; /* cgroup v2 path; must exist */
	const char *hostname;
	/*
	 * mosix-init gets @fds[n] as its descriptor n, for each n below LINK_STREAM_END; -1 leaves
	 * it closed. For 0 to 2, -1 gives /dev/null and CONTAINER_TTY the terminal.
	 */
	const int *fds;
	const char *tty; /* path of the terminal's slave in the job, for CONTAINER_TTY */
	int nice;
	const struct Mosix__Scheduling *scheduling; /* of the job's caller, or NULL */
	bool at_home;
	unsigned int *ret_losses; /* gets what the job lacks of that (enum scheduling_loss) */
	bool shares_ipc;          /* the job gets no IPC namespace */
	int joins;          /* not 0: a pidfd whose namespaces it joins, except that of PIDs */
	uint32_t first_pid; /* where the job's PIDs begin; 0: anywhere */
	const struct init_spec *spec;
	/* If set, this mosix-init is tried first (ready_init.h). The job must need no network. */
	struct ready_init *ready;
	/*
	 * If set, the job gets a network namespace, and this function prepares it for process
	 * @pid before the job runs.
	 */
	int (*set_up_network)(void *arg, pid_t pid, struct err *e);
	void *arg;
	/* If set, this is called when process @pid is in the container; with @ready, maybe twice.
	 */
	int (*add_mounts)(void *mounts_arg, pid_t pid, struct err *e);
	/* If set, this follows when @pid has its /proc, and has not started the program. */
	int (*take_proc)(void *mounts_arg, pid_t pid, struct err *e);
	void *mounts_arg;
};

#define CONTAINER_TTY ENTRY_TTY
/* The gid of terminals on every distribution. It is a number because names differ between nodes. */
#define CONTAINER_TTY_GROUP 5

/* container.c */

/*
 * Gives the calling process its own mount namespace, into which the host's mounts and unmounts
 * still propagate. Makes those mounts in /run/mosix/job that do not depend on the job, so that its
 * start need not wait for them. Call it once per process; it serves one container_build().
 */
int container_prepare(struct err *e);

/*
 * The trees that a job's mounts are built from. The lists come from JobSpec and are
 * NULL-terminated; each entry must pass mount_point_is_valid().
 */
struct container_trees {
	uint32_t home_node;
	const char *tree;        /* path of the home node's tree on this node; "/" at home */
	const char *const *home; /* home_mounts */
	const char *const *same; /* same_trees */
	const char *const *mfs;  /* mfs_mounts */
	uint32_t sealed;         /* sealed_trees */
	/*
	 * The same_trees that come from home, because this node's exports restrict them; or NULL.
	 * It also has "/" if they restrict anything for the job's home.
	 */
	const char *const *restricted;
	/* The same_trees that the exports make read-only as a whole; or NULL. */
	const char *const *read_only;
	/* The home_mounts whose files this node has mounted itself, by NFS; or NULL. */
	const char *const *own;
	struct Mosix__MountRule *const *rules; /* mount_rules */
	size_t rule_count;
	/* If set, the job sees the text @resolver at this path, which may be in its /run. */
	const char *resolver_path, *resolver;
	const char *hosts_path, *hosts;       /* the same for /etc/hosts */
	const char *nsswitch_path, *nsswitch; /* and for /etc/nsswitch.conf */
	bool has_node_devices;                /* see node_devices.h */
	/* The files below /dev of its GPUs (job/gpus/discovery.h); or NULL. */
	char *const *gpus;
	size_t gpu_count;
	const char *node_file; /* the text of CONF_NODE_FILE, or NULL */
	const char *rsh_key;   /* that of CONF_RSH_KEY, or NULL */
	const char *scratch;   /* the node's folder for --scratch; or NULL */
	bool scratch_is_tmp;   /* that also covers /tmp */
	bool shares_dev;       /* it gets this node's /dev, unless it has GPUs */
	bool shares_run;       /* it gets home's /run/lock and the /run/user directory of @user */
	struct Mosix__RunServer *const *servers; /* and then also these */
	size_t server_count;
	struct file_user user;
	bool shares_shm; /* it gets home's /dev/shm, and has its own at OWN_SHM_IN_FAMILY */
};

/* Creates the mounts for one copy of a job. */
int container_build(struct container *ret, const struct container_trees *t, struct err *e);
/* During that, binds the node's file @source read-only at the job's @point. */
int container_add_file(struct container *c, const char *source, const char *point, struct err *e);
/*
 * Makes a container that was built in advance fit for a start now. Returns false if a new one would
 * bind other directories.
 */
bool container_refresh(const struct container *c, const struct file_user *user);
/* Removes an unused container, or what a failed build has left, so that another can be built. */
int container_discard(struct container *c, struct err *e);

/* container_start.c */

/*
 * Starts mosix-init as a child of the caller. *@ret_error_fd is the other end of its INIT_ERROR_FD.
 */
int container_start(const struct container *c, const struct container_start *s, pid_t *ret_pid,
		    int *ret_error_fd, struct err *e);
/* Turns a struct init_error into a message. File names come from @spec, as the user gave them. */
void container_explain(const struct container *c, const struct init_spec *spec,
		       const struct init_error *ie, struct err *e);

/* container.c */

/*
 * Opens mosix-init's state file in the job's /run, which container_build() has created. Returns the
 * descriptor or a negative errno.
 */
int container_open_state(const struct container *c, int flags);
/* Opens the job's own /dev/shm. Returns 0 or a negative errno. */
int container_open_shm(const struct container *c, DIR **ret);

#endif
