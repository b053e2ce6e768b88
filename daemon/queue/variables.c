/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits the environment in a job's description; see variables.h. */
#include "daemon/queue/variables.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/job_id.h"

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
	int r = set(s, "MOSIX_JOB=", jobid_str(s->job).s);

	if (r == 0)
		r = set_number(s, "MOSIX_CPUS=", s->queue->cpus);
	unset(s, "MOSIX_MEMORY_MIB=");
	if (r == 0 && s->memory_hint)
		r = set_number(s, "MOSIX_MEMORY_MIB=", s->memory_hint >> 20);
	return r;
}
