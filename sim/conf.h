/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The settings of mosix-sim. Each is both a key in a scenario file (INI) and a command-line option
 * of the same name. Presets are built-in scenario files.
 */
#ifndef MOSIX_SIM_CONF_H
#define MOSIX_SIM_CONF_H

#include <stdint.h>

#include "common/err.h"
#include "sim/dist.h"

#define SIM_NODES_MAX 10000u
#define SIM_JOBS_MAX 20000000u
#define SIM_HOURS_MAX 1000.0
#define SIM_PATH_MAX 256
#define SWF_NODES_MAX 256u
#define ESTIMATES_LOG 0
#define ESTIMATES_NONE (-1)

struct range {
	double low, high;
};

enum arrivals {
	ARRIVALS_RATE,  /* Poisson, arrivals_a jobs per second in the whole cluster */
	ARRIVALS_LOAD,  /* Poisson, keeping the share arrivals_a of all CPUs busy */
	ARRIVALS_BURST, /* arrivals_a jobs at once every arrivals_b seconds */
	ARRIVALS_ONCE,  /* arrivals_a jobs at the beginning */
};

enum know_kind {
	KNOW_AUTO,  /* real for small clusters, model for large ones */
	KNOW_REAL,  /* the daemon's own gossip and membership, message by message */
	KNOW_MODEL, /* the same rules for 10,000 nodes at once; no membership protocol */
	KNOW_EXACT, /* every node knows everything without delay */
};

struct sim_conf {
	/* [cluster] */
	uint32_t nodes;
	struct range cpus;   /* per node: whole numbers, or one fraction for all nodes */
	uint32_t threads;    /* of those per core */
	double thread_gain;  /* what each further thread adds to a core's work */
	struct range speed;  /* of each CPU; 1 is the standard CPU */
	struct range memory; /* MiB for jobs; drawn evenly on a logarithmic scale */
	double paging;       /* how much slower jobs are on a node whose memory is exceeded */
	double swap;         /* share of the memory by which it may be exceeded before OOM */
	double noise;        /* samples of the load are off by up to this share */
	/* [jobs] */
	enum arrivals arrivals;
	double arrivals_a, arrivals_b;
	struct dist length;     /* seconds on a standard CPU */
	struct dist job_memory; /* MiB */
	double grow;            /* share of its run in which a job grows to its size; 0: at once */
	double hints;           /* share of jobs whose memory need is known when they start */
	uint32_t homes;         /* jobs start from the first n nodes; 0: from all */
	double skew;            /* exponent of Zipf's law over the homes; 0: uniform */
	uint32_t make_units;    /* jobs of a parallel make; 0: no make */
	uint32_t make_links;    /* each links a share of the units; one more links them all */
	uint32_t make_jobs;     /* make -j */
	struct dist link_length;
	char trace[SIM_PATH_MAX]; /* jobs come from this file */
	char swf[SIM_PATH_MAX];   /* compare queues on this log instead */
	double estimates;         /* time limits are 1 to this many run times; or ESTIMATES_* */
	uint32_t part_nodes;      /* the most nodes that a part of a job of the log has at once */
	/* [moves] */
	double move_fixed;     /* seconds */
	double move_bandwidth; /* MiB/s */
	double copyable;       /* share of a job's memory that moves while the job runs */
	double writes;         /* share of that which the job changes per second */
	double start_remote;   /* extra seconds for a start on another node */
	double start_cpu;      /* standard CPU seconds that such a start costs its home */
	/* [gossip] */
	enum know_kind gossip;
	uint32_t window;     /* entries per message; 0: what the daemon uses */
	uint32_t candidates; /* decisions look at this many freshest nodes; 0: all */
	double latency;      /* seconds */
	double loss;         /* share of messages that are lost */
	/* [faults] */
	double mtbf;   /* mean seconds between crashes of one node; 0: never */
	double repair; /* mean seconds until it comes back */
	double partition_start, partition_length; /* seconds; length 0: none */
	double partition_share;                   /* share of the nodes that are cut off */
	/* [ours]: settings of the balancer; negative: its defaults */
	double hysteresis, residency, near_load, home_threshold, guests;
	/* [run] */
	double hours; /* time in which jobs arrive */
	double drain; /* extra hours for the remaining jobs; negative: unlimited */
	uint64_t seed;
	uint32_t policies; /* bit n: policy n of sim/policies/policy.h */
};

struct conf_key {
	const char *section, *name, *arg, *help;
	/* Returns false if @text is not a valid value. */
	bool (*set)(struct sim_conf *c, const struct conf_key *k, const char *text);
	size_t offset;
	double min, max;
};

extern const struct conf_key conf_keys[];
extern const unsigned int conf_key_count;

/* conf.c */
void sim_conf_init(struct sim_conf *c);
/* Sets @k from @text. Returns 0, or -EINVAL with a message in @e. */
int sim_conf_set(struct sim_conf *c, const struct conf_key *k, const char *text, struct err *e);
/* Checks the constraints that involve several keys. */
int sim_conf_check(const struct sim_conf *c, struct err *e);

/* conf_ini.c */

/* Loads a preset by name or a file by path. Returns 0, or a negative errno with @c unchanged. */
int sim_conf_scenario(struct sim_conf *c, const char *name, struct err *e);
/* Loads settings from INI @text. Error messages call it @name. */
int sim_conf_text(struct sim_conf *c, const char *name, const char *text, struct err *e);

/* preset.c */
struct preset {
	const char *name, *help, *text;
};

extern const struct preset presets[];
extern const unsigned int preset_count;

#endif
