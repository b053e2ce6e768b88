/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The well-known paths of MOSIX, and the parsers of /etc/mosix/mosixd.conf (INI, settings.c) and
 * /etc/mosix/mosix.map (the classic table of nodes, node_map.c). Errors name file and line. A
 * parser leaves its output unchanged on failure, so that a bad reload does not affect the daemon.
 */
#ifndef MOSIX_COMMON_CONFIG_SETTINGS_H
#define MOSIX_COMMON_CONFIG_SETTINGS_H

#include <netinet/in.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net/job_address.h"

#define CONF_DIR "/etc/mosix"
#define CONF_FILE CONF_DIR "/mosixd.conf"
#define CONF_MAP CONF_DIR "/mosix.map"
#define CONF_KEY CONF_DIR "/cluster.key"
#define CONF_RUN "/run/mosix"
#define CONF_STATE "/var/lib/mosix"
#define CONF_SCRATCH_DISK "/var/spool/mosix"
#define CONF_SCRATCH CONF_SCRATCH_DISK "/mosix-scratch"
#define CONF_SCRATCH_IN_JOB "/run/scratch"
#define CONF_NODE_FILE CONF_RUN "/nodes" /* in a job with --nodes */
#define CONF_RSH_KEY CONF_RUN "/rsh-key" /* likewise */
#define CONF_CONTROL_SOCK CONF_RUN "/control.sock"
#define CONF_GUEST_SOCK CONF_RUN "/guest.sock"
#define CONF_MFS_SOCK CONF_RUN "/mfs.sock"
#define CONF_RELAY_SOCK CONF_RUN "/relay.sock"
#define CONF_MFS_MOUNT CONF_RUN "/mfs"
/*
 * A view of CONF_MFS_MOUNT in which this node's own tree is a symbolic link to "/". With the suffix
 * "-N", the tree of node N is that link instead.
 */
#define CONF_MFS_HOME CONF_MFS_MOUNT "/.home"
#define CONF_MFS_SEALED CONF_RUN "/sealed" /* see doc/files.md */
#define CONF_JOB_DIR CONF_RUN "/job"
#define CONF_SYSTEM_LOG "/dev/log"

#define CONF_PORT 7250
#define CONF_SEEDS 16
#define CONF_SAME_TREES 8

/* The address of a node that can be asked for the members of the cluster. */
struct conf_seed {
	struct in_addr addr;
	uint16_t port;
};

/*
 * In an entry of [users] allow, this stands for a blank outside of quotes. Such an entry is one
 * name if the node knows that name, and otherwise a list of names.
 */
#define CONF_BARE_BLANK '\t'

#define CONF_DEFAULT UINT32_MAX /* not set: the policy's default applies */

/* Returns the default of [guests] max for a node with @cpus. */
static inline uint32_t conf_default_guests(uint32_t cpus)
{
	return cpus > 25 ? 4 * cpus : 100;
}

struct conf {
	uint32_t node;       /* [node] number: 0 = look up our address in the map */
	uint16_t port;       /* [node] port */
	uint32_t guests_max; /* [guests] max: 0 = accept no guests */
	bool owner_first;    /* [guests] owner_first: guests leave when local users need the node */
	uint8_t guest_classes;    /* [guests] classes: bit c = accept jobs of class c */
	bool strict_users;        /* [users] strict: see daemon/base/admission.h */
	char allowed_users[4096]; /* [users] allow: a comma ends each entry; "" = not set */
	/* [users]: limits on all jobs of one user on this node together; 0 = no limit */
	uint32_t user_memory;    /* memory: MiB */
	uint32_t user_processes; /* processes */
	uint32_t user_cpus;      /* cpus: percent of one CPU */
	bool balance;            /* [balance] enabled */
	uint32_t home_threshold; /* [balance] home_threshold: load units */
	/* [balance], each CONF_DEFAULT if not set */
	uint32_t residency;      /* seconds */
	uint32_t hysteresis;     /* percent */
	uint32_t memory_reserve; /* MiB */
	bool binds_needs;        /* [queue] binding */
	bool memory_guard;       /* freeze and park jobs before memory runs out */
	bool any_cpu;            /* jobs may start on nodes without this node's instructions */
	bool sealed_trees;       /* [files] sealed_trees: see common/files/system_trees.h */
	bool own_nfs;            /* [files] own_nfs: see daemon/copies/own_nfs.h */
	bool kernel_fixes;       /* [files] kernel_fixes: see mfsfuse/wire/kernel_features.h */
	bool live_moves;         /* [moves] live: copy memory while a job runs */
	uint32_t move_bandwidth; /* Mbit/s that this copying may use; 0 = no limit */
	uint32_t move_downtime;  /* ms: copying ends when the rest can be sent in this time */
	uint32_t mesh;           /* [cluster] mesh: up to this many nodes are fully linked */
	uint32_t grace;          /* [cluster] grace: seconds for which jobs outlive a dead node */
	uint32_t seed_count;     /* [cluster] seeds */
	struct conf_seed seeds[CONF_SEEDS];
	uint32_t same_count;                   /* [cluster] same_trees */
	char same_trees[CONF_SAME_TREES][256]; /* absolute */
	uint32_t log_level; /* [log] level: 3 error, 4 warning, 6 info, 7 debug */
	/* [metrics] listen: ADDRESS:PORT; port 0 = off */
	struct sockaddr_in metrics_listen;
	bool own_networks; /* [network] default: jobs get their own network unless they decline */
	struct pool pool;  /* [network] pool; prefix 0 = off */
	/* [network] agent_check: ADDRESS:PORT; port 0 = off */
	struct sockaddr_in agent_listen;
	char map_path[256]; /* [node] map */
	char key_path[256]; /* [node] key */
	uint32_t retired;   /* a bit for each retired setting that the file has */
};

void conf_init(struct conf *c); /* sets the defaults */
/*
 * Returns 0, the error from reading the file (such as -ENOENT), or -EINVAL with file:line in @e.
 * Unknown sections and keys are errors.
 */
int conf_load(struct conf *c, const char *path, struct err *e);
/* Names the retired settings of the file @path in @warning, if it has any. */
void conf_warn_of_retired(const struct conf *c, const char *path, struct err *warning);
/*
 * Returns the length of @name, a section or key, if @typed begins with it, and 0 otherwise. Ignores
 * case and accepts '-' for '_'.
 */
size_t conf_match_name(const char *typed, const char *name);

struct map_node {
	uint32_t number;   /* 1 … 65535 */
	unsigned int line; /* in the file */
	struct in_addr addr;
	char name[64]; /* from the fourth column, else resolved from /etc/hosts, else "" */
	bool by_name;  /* the map gives a host name, which was resolved through /etc/hosts */
	bool here;     /* that name is this machine's and resolves to loopback, as on Debian */
};

struct map {
	struct map_node *nodes; /* sorted by number, without duplicates */
	uint32_t count;
};

/*
 * Reads a map. Each line is STARTING-NUMBER ADDRESS-OR-HOST COUNT [NAME-PREFIX]; '#' starts a
 * comment. A line with COUNT > 1 defines that many nodes with consecutive numbers and addresses,
 * named PREFIX<number>; with COUNT 1 the fourth column is the whole name. Numbers, addresses and
 * names (ignoring case) must each be unique. Hosts are looked up in /etc/hosts only. A range
 * FIRST-LAST may replace the starting number and the count.
 *
 * Returns 0, the error from reading the file (such as -ENOENT), or -EINVAL with file:line in @e.
 */
int map_load(struct map *ret, const char *path, struct err *e);
void map_done(struct map *m);
const struct map_node *map_by_number(const struct map *m, uint32_t number);
/*
 * Finds the node that a user named by number, name (ignoring case) or address. Returns NULL if
 * none.
 */
const struct map_node *map_by_text(const struct map *m, const char *text);
/* Returns the reason why @name is not a valid node name, or NULL if it is valid. */
const char *map_name_problem(const char *name);

#endif
