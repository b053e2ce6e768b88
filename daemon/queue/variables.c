/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits the environment in a job's description; see variables.h. */
#include "daemon/queue/variables.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/job_id.h"
#include "daemon/cluster/nodes.h"
#include "job/gpus/driver.h"
#include "policy/queue/cards.h"

/* @prefix is "NAME=". */
static void unset(Mosix__JobSpec *s, const char *prefix)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->n_envp; i++) {
		if (s->envp[i].len >= strlen(prefix) &&
		    !memcmp(s->envp[i].data, prefix, strlen(prefix)))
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
	_cleanup_free_ char *value = NULL;
	int len = (int)strlen(usual);

	for (size_t i = s->n_envp; i-- > 0;) {
		if (s->envp[i].len < strlen(prefix) ||
		    memcmp(s->envp[i].data, prefix, strlen(prefix)) != 0)
			continue;
		usual = (const char *)s->envp[i].data + strlen(prefix);
		len = (int)(s->envp[i].len - strlen(prefix));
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

int variables_set_part(Mosix__JobSpec *s, const char *key)
{
	return variables_set(s) < 0 ? -ENOMEM : set(s, "MOSIX_RSH_KEY=", key);
}

/* Has a line for each CPU, which all MPIs understand. */
static int set_node_file(Mosix__JobSpec *s, const struct node *const *nodes, size_t count)
{
	size_t size;
	FILE *f = open_memstream(&s->node_file, &size);

	for (size_t i = 0; f && i < count; i++)
		for (uint32_t cpu = 0; cpu < s->queue->cpus; cpu++)
			fprintf(f, "%s\n", node_title(nodes[i]->d, nodes[i]->number));
	return f && fclose(f) == 0 ? set(s, "MOSIX_NODE_FILE=", CONF_NODE_FILE) : -ENOMEM;
}

int variables_set_nodes(Mosix__JobSpec *s, const struct node *const *nodes, size_t count,
			const char *key)
{
	_cleanup_free_ char *list = NULL;
	size_t size;
	FILE *f = open_memstream(&list, &size);

	for (size_t i = 0; f && i < count; i++)
		fprintf(f, "%s%s=%s", i ? "," : "", node_title(nodes[i]->d, nodes[i]->number),
			inet_ntoa(nodes[i]->addr));
	if (!f || fclose(f) != 0 || set(s, "MOSIX_RSH_NODES=", list) < 0 ||
	    set_node_file(s, nodes, count) < 0)
		return -ENOMEM;
	return set(s, "MOSIX_RSH_KEY=", key);
}
