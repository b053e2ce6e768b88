/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts and frees a job's arguments; see arguments.h. */
#include "daemon/home/start/arguments.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_share.h"
#include "daemon/cluster/nodes.h"
#include "job/container/descriptor_spec.h"

/* Overhead of each argument: its entry in the list and the header of malloc(). */
#define STRING_BYTES 48
#define KEPT_BYTES_MAX 16384u /* of the variables for --on-end */

static void free_list(ProtobufCBinaryData **list, size_t *count)
{
	for (size_t i = 0; i < *count; i++)
		free((*list)[i].data);
	free(*list);
	*list = NULL;
	*count = 0;
}

static void free_args(struct job *j)
{
	free_list(&j->spec->argv, &j->spec->n_argv);
	free_list(&j->spec->envp, &j->spec->n_envp);
	descriptor_spec_drop_paths(j->spec);
	free(j->start.first_input.data);
	j->start.first_input = (ProtobufCBinaryData){0};
}

static size_t list_bytes(const ProtobufCBinaryData *list, size_t count)
{
	size_t n = 0;

	for (size_t i = 0; i < count; i++)
		n += list[i].len + STRING_BYTES;
	return n;
}

size_t job_arguments_bytes(const Mosix__JobSpec *s)
{
	size_t n = list_bytes(s->argv, s->n_argv) + list_bytes(s->envp, s->n_envp);

	for (size_t i = 0; i < s->n_descriptors; i++)
		n += s->descriptors[i]->path.len;
	return n;
}

void job_charge_bytes(struct job *j, size_t bytes)
{
	if (bytes == j->start.spec_bytes)
		return;
	user_share_charge_start(&j->d->clients.users, j->spec->uid, j->start.spec_bytes, bytes);
	j->start.spec_bytes = bytes;
}

void job_drop_arguments(struct job *j)
{
	free_args(j);
	job_charge_bytes(j, 0);
}

void jobs_take_bundle(struct mosixd *d, uint64_t job, int *ret_fd)
{
	struct job *j = jobs_find(d, job);

	if (j)
		*ret_fd = steal_fd(&j->start.bundle);
}

static const char *const kept[] = {"PATH=",
				   "HOME=",
				   "USER=",
				   "LOGNAME=",
				   "LANG=",
				   "TZ=",
				   "XDG_RUNTIME_DIR=",
				   "DBUS_SESSION_BUS_ADDRESS="};

static const ProtobufCBinaryData *find_variable(const Mosix__JobSpec *s, const char *start)
{
	const size_t len = strlen(start);

	for (size_t i = 0; i < s->n_envp; i++)
		if (s->envp[i].len >= len && !memcmp(s->envp[i].data, start, len))
			return &s->envp[i];
	return NULL;
}

int job_keep_on_end_variables(Mosix__JobSpec *s, struct err *e)
{
	size_t bytes = 0, capacity = 0;

	if (s->ended_job || s->n_on_end_env)
		return err_set(e, -EINVAL, "the job's options for --on-end are not valid");
	for (size_t i = 0; s->on_end && i < ARRAY_SIZE(kept); i++) {
		const ProtobufCBinaryData *v = find_variable(s, kept[i]);
		char *copy;

		if (!v)
			continue;
		bytes += v->len;
		if (bytes > KEPT_BYTES_MAX)
			return err_set(e, -E2BIG,
				       "PATH and the other variables for --on-end exceed %u bytes",
				       KEPT_BYTES_MAX);
		copy = strndup((char *)v->data, v->len);
		if (!copy || ARRAY_APPEND(s->on_end_env, capacity, s->n_on_end_env, copy) < 0) {
			free(copy);
			return err_sys(e, -ENOMEM, "cannot describe the job");
		}
	}
	return 0;
}
