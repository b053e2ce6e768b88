/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits the environment in a job's description; see variables.h. */
#include "daemon/queue/variables.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/job_id.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/start/spec.h"
#include "job/gpus/driver.h"
#include "policy/queue/cards.h"

static bool begins_with(const ProtobufCBinaryData *variable, const char *text, size_t len)
{
	return variable->len >= len && !memcmp(variable->data, text, len);
}

static const ProtobufCBinaryData *find(const Mosix__JobSpec *s, const char *text, size_t len)
{
	for (size_t i = 0; i < s->n_envp; i++)
		if (begins_with(&s->envp[i], text, len))
			return &s->envp[i];
	return NULL;
}

/* @prefix is "NAME=". */
static void unset(Mosix__JobSpec *s, const char *prefix)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->n_envp; i++) {
		if (begins_with(&s->envp[i], prefix, strlen(prefix)))
			free(s->envp[i].data);
		else
			s->envp[kept++] = s->envp[i];
	}
	s->n_envp = kept;
}

static int set(Mosix__JobSpec *s, const char *prefix, const char *value)
{
	char *text;

	unset(s, prefix);
	if (ARRAY_RESERVE(s->envp, ARRAY_NO_CAPACITY, s->n_envp + 1) < 0 ||
	    asprintf(&text, "%s%s", prefix, value) < 0)
		return -ENOMEM;
	s->envp[s->n_envp++] = (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
	return 0;
}

static int set_number(Mosix__JobSpec *s, const char *prefix, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, value);
	return set(s, prefix, text);
}

int variables_set(Mosix__JobSpec *s)
{
	const Mosix__QueueOptions *q = s->queue;
	int r = set(s, "MOSIX_JOB=", jobid_str(q->leader ? q->leader : s->job).s);

	if (r == 0)
		r = set_number(s, "MOSIX_CPUS=", q->cpus);
	unset(s, "MOSIX_GPUS=");
	unset(s, "MOSIX_MEMORY_MIB=");
	if (r == 0 && s->memory_hint)
		r = set_number(s, "MOSIX_MEMORY_MIB=", s->memory_hint >> 20);
	unset(s, "MOSIX_TIME_LIMIT=");
	if (r == 0 && s->time_limit)
		r = set_number(s, "MOSIX_TIME_LIMIT=", s->time_limit);
	if (r == 0 && q->array_job)
		r = set(s, "MOSIX_ARRAY=", jobid_str(q->array_job).s);
	if (r == 0 && q->array_job)
		r = set_number(s, "MOSIX_INDEX=", q->task_index);
	if (r == 0 && q->tries)
		r = set_number(s, "MOSIX_RESTARTS=", q->tries);
	return r;
}

/* Puts @folder first into a search path, which is @usual if the job has none. */
static int prepend(Mosix__JobSpec *s, const char *prefix, const char *folder, const char *usual)
{
	const ProtobufCBinaryData *old = find(s, prefix, strlen(prefix));
	_cleanup_free_ char *value = NULL;
	int len = (int)strlen(usual);

	if (old) {
		usual = (const char *)old->data + strlen(prefix);
		len = (int)(old->len - strlen(prefix));
	}
	if (asprintf(&value, "%s%s%.*s", folder, len ? ":" : "", len, usual) < 0)
		return -ENOMEM;
	return set(s, prefix, value);
}

/* The libraries number only the cards that they can open, so each job counts from 0. */
int variables_set_gpus(Mosix__JobSpec *s, bool is_nvidia)
{
	static const char *const stale[] = {
		"CUDA_VISIBLE_DEVICES=", "NVIDIA_VISIBLE_DEVICES=", "ROCR_VISIBLE_DEVICES=",
		"HIP_VISIBLE_DEVICES=", "GPU_DEVICE_ORDINAL="};
	const unsigned int count = (unsigned int)__builtin_popcountll(s->cards);
	char list[3 * CARDS_MAX] = "0";
	int r = set_number(s, "MOSIX_GPUS=", count);

	for (size_t i = 0; i < ARRAY_SIZE(stale); i++)
		unset(s, stale[i]);
	for (unsigned int i = 1; i < count; i++)
		snprintf(list + strlen(list), sizeof(list) - strlen(list), ",%u", i);
	if (r < 0 || !is_nvidia)
		return r < 0 ? r : set(s, "ROCR_VISIBLE_DEVICES=", list);
	r = set(s, "CUDA_VISIBLE_DEVICES=", list);
	if (r == 0)
		r = set(s, "CUDA_DEVICE_ORDER=", "PCI_BUS_ID");
	if (r == 0)
		r = prepend(s, "PATH=", DRIVER_BIN_IN_JOB, "/usr/bin:/bin");
	/* The job loses its own ld.so.cache when ldconfig replaces home's. */
	return r < 0 ? r : prepend(s, "LD_LIBRARY_PATH=", DRIVER_LIB_IN_JOB, "");
}

/* The key itself is no variable, because scripts print those, and MPI sends them in the clear. */
static int set_key(Mosix__JobSpec *s, const char *key)
{
	free(s->rsh_key);
	s->rsh_key = strdup(key);
	return s->rsh_key ? set(s, "MOSIX_RSH_KEY_FILE=", CONF_RSH_KEY) : -ENOMEM;
}

int variables_set_part(Mosix__JobSpec *s, const struct node *n, const char *key)
{
	if (variables_set(s) < 0 || set(s, "MOSIX_RSH_ADDRESS=", inet_ntoa(n->addr)) < 0 ||
	    (s->scratch && !s->scratch_is_tmp && set(s, "TMPDIR=", CONF_SCRATCH_IN_JOB) < 0))
		return -ENOMEM;
	return set_key(s, key);
}

/* ------------------------------------------------------------------ MPI */

#define LAUNCHER MOSIX_BINDIR "/mosix-rsh"

enum scope { FOR_ALL, FOR_ONE_SLOT, FOR_ONE_NODE, FOR_PARTS, FOR_CSH };

/*
 * OMPI_MCA is for Open MPI 4, PRTE_MCA for 5, and HYDRA for MPICH. A row applies only if the job
 * has none of its variables. One without a value is another way to make the same choice.
 */
static const struct {
	enum scope scope;
	const char *variables[5];
} mpi_defaults[] = {
	{FOR_ALL,
	 {"OMPI_MCA_orte_default_hostfile=" CONF_NODE_FILE,
	  "PRTE_MCA_prte_default_hostfile=" CONF_NODE_FILE}},
	/* Open MPI would fill all cores of a node that has only one line in that file. */
	{FOR_ONE_SLOT, {"OMPI_MCA_orte_set_default_slots=1", "PRTE_MCA_prte_set_default_slots=1"}},
	{FOR_ALL, {"HYDRA_HOST_FILE=" CONF_NODE_FILE}},
	/* Jobs share their nodes, and each would pin its ranks to the first cores. */
	{FOR_ALL,
	 {"OMPI_MCA_hwloc_base_binding_policy=none", "PRTE_MCA_hwloc_default_binding_policy=none"}},
	/* Our sbatch sets Slurm's variables. */
	{FOR_ALL, {"OMPI_MCA_ras=^slurm", "PRTE_MCA_ras=^slurm"}},
	{FOR_ALL, {"OMPI_MCA_plm=^slurm", "PRTE_MCA_plm=^slurm"}},
	{FOR_ALL, {"HYDRA_RMK=user"}},
	/* "mpirun -n N" may exceed --cpus. */
	{FOR_ONE_NODE,
	 {"OMPI_MCA_rmaps_base_oversubscribe=1",
	  "PRTE_MCA_rmaps_default_mapping_policy=:oversubscribe",
	  "OMPI_MCA_rmaps_base_mapping_policy="}},
	{FOR_PARTS,
	 {"OMPI_MCA_plm_rsh_agent=" LAUNCHER, "PRTE_MCA_plm_ssh_agent=" LAUNCHER,
	  "OMPI_MCA_orte_rsh_agent=", "OMPI_MCA_plm_ssh_agent="}},
	{FOR_PARTS,
	 {"HYDRA_LAUNCHER=rsh", "HYDRA_LAUNCHER_EXEC=" LAUNCHER,
	  "HYDRA_BOOTSTRAP=", "HYDRA_BOOTSTRAP_EXEC="}},
	/* Open MPI writes commands for the user's shell, unless it asks mosix-rsh for $SHELL. */
	{FOR_CSH, {"OMPI_MCA_plm_rsh_assume_same_shell=0", "PRTE_MCA_plm_ssh_assume_same_shell=0"}},
};

/* Returns how many ranks lie on the node with this index. */
static uint32_t count_slots(const Mosix__QueueOptions *q, size_t node)
{
	const uint32_t nodes = MAX(1, q->nodes);

	return q->tasks ? q->tasks / nodes + (node < q->tasks % nodes) : q->cpus;
}

static bool is_in_scope(const Mosix__JobSpec *s, enum scope scope)
{
	const ProtobufCBinaryData *shell = find(s, "SHELL=", strlen("SHELL="));

	if (scope == FOR_CSH)
		return s->queue->nodes > 1 && shell &&
		       !memcmp(shell->data + shell->len - 3, "csh", 3);
	if (scope == FOR_ONE_SLOT)
		return count_slots(s->queue, MAX(1, s->queue->nodes) - 1) == 1;
	return scope == FOR_ALL || scope == (s->queue->nodes > 1 ? FOR_PARTS : FOR_ONE_NODE);
}

static bool has_any(const Mosix__JobSpec *s, const char *const *variables)
{
	for (; *variables; variables++)
		if (find(s, *variables, strcspn(*variables, "=") + 1))
			return true;
	return false;
}

/* Lists them in MOSIX_DEFAULTS too, so that a job which this one submits can do without them. */
static int set_mpi_defaults(Mosix__JobSpec *s)
{
	static const char prefix[] = "MOSIX_DEFAULTS=";
	const ProtobufCBinaryData *old = find(s, prefix, strlen(prefix));
	_cleanup_free_ char *list = NULL;
	size_t size;
	FILE *f = open_memstream(&list, &size);
	int r = 0;

	if (!f)
		return -ENOMEM;
	if (old)
		fwrite(old->data + strlen(prefix), 1, old->len - strlen(prefix), f);
	for (size_t i = 0; i < ARRAY_SIZE(mpi_defaults); i++) {
		const char *const *v = mpi_defaults[i].variables;

		if (!is_in_scope(s, mpi_defaults[i].scope) || has_any(s, v))
			continue;
		for (; r == 0 && *v && (*v)[strlen(*v) - 1] != '='; v++) {
			fprintf(f, "%s%s", ftell(f) ? " " : "", *v);
			r = set(s, *v, "");
		}
	}
	return fclose(f) == 0 && r == 0 ? set(s, prefix, list) : -ENOMEM;
}

/* Open MPI 4 may hang if its hosts are a mix of names and addresses. */
static const char *host_of(const struct node *n)
{
	const char *name = *n->name ? n->name : job_spec_further_name(n);

	return name ? name : inet_ntoa(n->addr);
}

/* Has a line for each rank, which all MPIs understand. A job with one node may move. */
static int set_node_file(Mosix__JobSpec *s, const struct node *const *nodes, size_t count)
{
	size_t size;
	FILE *f;

	free(steal_ptr(s->node_file));
	f = open_memstream(&s->node_file, &size);
	for (size_t i = 0; f && i < count; i++)
		for (uint32_t slot = 0; slot < count_slots(s->queue, i); slot++)
			fprintf(f, "%s\n", count > 1 ? host_of(nodes[i]) : "localhost");
	return f && fclose(f) == 0 ? set(s, "MOSIX_NODE_FILE=", CONF_NODE_FILE) : -ENOMEM;
}

int variables_set_one_node(Mosix__JobSpec *s, const struct node *n)
{
	/* A family has more than the job's CPUs. */
	if (!n || s->spread || s->restore_file ||
	    (s->queue->cpus < 2 && !find(s, "SLURM_", strlen("SLURM_"))))
		return 0;
	return set_node_file(s, &n, 1) < 0 ? -ENOMEM : set_mpi_defaults(s);
}

int variables_set_nodes(Mosix__JobSpec *s, const struct node *const *nodes, size_t count,
			const char *key)
{
	_cleanup_free_ char *list = NULL;
	size_t size;
	FILE *f = open_memstream(&list, &size);

	for (size_t i = 0; f && i < count; i++)
		fprintf(f, "%s%s=%s", i ? "," : "", host_of(nodes[i]), inet_ntoa(nodes[i]->addr));
	if (!f || fclose(f) != 0 || set(s, "MOSIX_RSH_NODES=", list) < 0 ||
	    set_node_file(s, nodes, count) < 0 || set_mpi_defaults(s) < 0)
		return -ENOMEM;
	return set_key(s, key);
}
