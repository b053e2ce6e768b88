/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts a JobSpec message for the guest; see job_spec.h. Rejects missing required fields,
 * overlong lists, strings with a NUL and bad mount points. Silently drops bad signal numbers, umask
 * bits, stream kinds and terminal settings.
 */
#include "job/container/job_spec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"
#include "job/container/descriptor_spec.h"
#include "job/container/home_mounts.h"
#include "policy/pid_blocks.h"

static char *string_from(const ProtobufCBinaryData *b)
{
	/* Reject an embedded NUL, which would silently truncate the string. */
	if (b->len && memchr(b->data, '\0', b->len))
		return NULL;
	return strndup(b->len ? (const char *)b->data : "", b->len);
}

void strings_freep(char ***v)
{
	for (char **s = *v; s && *s; s++)
		free(*s);
	free(*v);
	*v = NULL;
}

int strings_from(const ProtobufCBinaryData *b, size_t n, char ***ret)
{
	char **v = calloc(n + 1, sizeof(*v));

	if (!v)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		v[i] = string_from(&b[i]);
		if (!v[i]) {
			strings_freep(&v);
			return -EINVAL;
		}
	}
	*ret = v;
	return 0;
}

int job_spec_mounts(const ProtobufCBinaryData *list, size_t count, char ***ret, struct err *e)
{
	_cleanup_(strings_freep) char **v = NULL;
	int r;

	if (count > MOUNTS_MAX)
		return err_set(e, -EINVAL, "the home node has more than %u file systems",
			       MOUNTS_MAX);
	r = strings_from(list, count, &v);
	if (r < 0)
		return err_sys(e, r, "bad list of the home node's mounts");
	for (size_t i = 0; v[i]; i++)
		if (!mount_point_is_valid(v[i]))
			return err_set(e, -EINVAL, "%s cannot be a mount point of a job", v[i]);
	*ret = steal_ptr(v);
	return 0;
}

bool job_spec_has_placeholder(const Mosix__JobSpec *spec)
{
	return spec->pid > 1 && spec->pid <= INT32_MAX && spec->parent_pid > 1 &&
	       spec->parent_pid != spec->pid;
}

bool job_spec_is_in_family(const Mosix__JobSpec *spec)
{
	return spec->spread || spec->parent;
}

bool job_spec_shares_memory(const Mosix__JobSpec *spec)
{
	return spec->spread || spec->automatic;
}

bool job_spec_shares_shm(const Mosix__JobSpec *spec)
{
	return job_spec_shares_memory(spec) || spec->home_shm;
}

bool job_spec_shares_ipc(const Mosix__JobSpec *spec)
{
	return job_spec_shares_memory(spec) || spec->home_ipc;
}

bool job_spec_has_retries(const Mosix__JobSpec *spec)
{
	return spec->queue && spec->queue->tries < spec->queue->retries;
}

bool job_spec_needs_lease(const Mosix__JobSpec *spec)
{
	return spec->recover || job_spec_has_retries(spec);
}

bool job_spec_never_moves(const Mosix__JobSpec *spec)
{
	return spec->home_only && !spec->spread;
}

bool job_spec_has_home_dev(const Mosix__JobSpec *spec)
{
	return spec->home_dev || job_spec_never_moves(spec);
}

Mosix__JobSpec *job_spec_copy_user(const Mosix__JobSpec *spec)
{
	Mosix__JobSpec user = MOSIX__JOB_SPEC__INIT;

	user.has_uid = user.has_gid = true;
	user.uid = spec->uid;
	user.gid = spec->gid;
	user.groups = spec->groups;
	user.n_groups = spec->n_groups;
	return msg_copy(&user.base);
}

bool job_spec_has_user(const Mosix__JobSpec *s, const Mosix__JobSpec *u)
{
	return u->uid == s->uid && u->gid == s->gid && u->n_groups == s->n_groups &&
	       (!u->n_groups || !memcmp(u->groups, s->groups, u->n_groups * sizeof(*u->groups)));
}

const char *job_spec_hostname(const Mosix__JobSpec *spec)
{
	static struct utsname node;

	if (spec->resident && uname(&node) == 0)
		return node.nodename;
	return spec->hostname ? spec->hostname : "localhost";
}

Mosix__JobSpec job_spec_for_mounts(const Mosix__JobSpec *spec)
{
	Mosix__JobSpec s = MOSIX__JOB_SPEC__INIT;

	s.n_home_mounts = spec->n_home_mounts;
	s.home_mounts = spec->home_mounts;
	s.n_same_trees = spec->n_same_trees;
	s.same_trees = spec->same_trees;
	s.n_mount_rules = spec->n_mount_rules;
	s.mount_rules = spec->mount_rules;
	s.n_mfs_mounts = spec->n_mfs_mounts;
	s.mfs_mounts = spec->mfs_mounts;
	s.has_uid = s.has_shares_run = s.has_automatic = s.has_sealed_trees = true;
	s.sealed_trees = spec->sealed_trees;
	s.uid = spec->uid;
	s.shares_run = spec->shares_run;
	s.n_run_servers = spec->n_run_servers;
	s.run_servers = spec->run_servers;
	s.automatic = job_spec_shares_memory(spec);
	s.has_home_only = s.home_only = job_spec_never_moves(spec);
	s.has_home_dev = s.home_dev = spec->home_dev;
	s.has_home_ipc = s.home_ipc = spec->home_ipc;
	s.has_home_shm = s.home_shm = spec->home_shm;
	s.hostname = spec->hostname;
	s.node_file = spec->node_file;
	s.nsswitch = spec->nsswitch;
	s.nsswitch_path = spec->nsswitch_path;
	for (size_t i = 0; i < spec->n_rlimits; i++) {
		if (spec->rlimits[i]->resource == RLIMIT_NPROC) {
			s.rlimits = &spec->rlimits[i];
			s.n_rlimits = 1;
		}
	}
	return s;
}

static int fill_init(const Mosix__JobSpec *spec, struct init_spec *s)
{
	if (!spec->has_uid || !spec->has_gid || !spec->has_cwd || !spec->n_argv ||
	    spec->n_groups > INIT_GROUPS_MAX || spec->n_rlimits > INIT_LIMITS_MAX)
		return -EINVAL;
	s->uid = spec->uid;
	s->gid = spec->gid;
	s->groups = spec->groups;
	s->group_count = spec->n_groups;
	s->umask = spec->has_umask ? spec->umask & 0777 : 022;
	for (size_t i = 0; i < spec->n_rlimits; i++) {
		const Mosix__Rlimit *l = spec->rlimits[i];

		s->limits[s->limit_count++] = (struct init_limit){l->resource, l->soft, l->hard};
	}
	for (size_t i = 0; i < spec->n_ignored_signals; i++)
		if (spec->ignored_signals[i] >= 1 && spec->ignored_signals[i] <= 64)
			s->ignored_signals |= 1ull << (spec->ignored_signals[i] - 1);
	s->background = spec->background;
	s->never_moves = job_spec_never_moves(spec) || spec->resident;
	s->pid = spec->pid > 1 && spec->pid <= INT32_MAX ? spec->pid : 0;
	s->parent_pid = job_spec_has_placeholder(spec) ? spec->parent_pid : 0;
	s->wait_all = spec->wait_all;
	s->automatic = spec->automatic;
	s->adopts = spec->split;
	s->blocked_signals = spec->blocked_signals;
	s->follows_group = spec->follows_group;
	s->program_inode = spec->program_inode;
	for (size_t i = 0; i < spec->n_scripts && i < SCRIPTS_MAX && spec->scripts[i]->path; i++)
		s->scripts[s->script_count++] =
			(struct init_script){spec->scripts[i]->path, spec->scripts[i]->digest};
	return descriptor_spec_check(spec, NULL) < 0 ? -EINVAL : descriptor_spec_to_init(spec, s);
}

/* True if each node has a directory of its own at @path. */
static bool is_of_each_node(const Mosix__JobSpec *spec, const char *path)
{
	for (size_t i = 0; i < spec->n_same_trees; i++) {
		_cleanup_free_ char *tree = string_from(&spec->same_trees[i]);

		if (tree && path_is_within(path, tree))
			return true;
	}
	return path_is_of_node(path);
}

int job_spec_to_init(const Mosix__JobSpec *spec, struct init_spec *ret, struct err *e)
{
	struct init_spec s = {0};
	char **argv = NULL, **envp = NULL;
	int r = fill_init(spec, &s);

	if (r >= 0)
		r = strings_from(spec->argv, spec->n_argv, &argv);
	if (r >= 0)
		r = strings_from(spec->envp, spec->n_envp, &envp);
	if (r >= 0)
		s.cwd = string_from(&spec->cwd);
	if (r >= 0 && spec->has_output) {
		s.output = string_from(&spec->output);
		s.keeps_output = spec->queue && spec->queue->tries;
		r = s.output ? 0 : -EINVAL;
	}
	if (spec->has_program)
		s.program = string_from(&spec->program);
	else if (r >= 0)
		s.program = strdup(argv[0]);
	s.argv = (const char *const *)argv;
	s.envp = (const char *const *)envp;
	if (r < 0 || !s.cwd || !s.program) {
		job_spec_init_done(&s);
		return err_sys(e, r < 0 ? r : -EINVAL, "bad specification of the job");
	}
	s.cwd_inode = is_of_each_node(spec, s.cwd) ? 0 : spec->cwd_inode;
	*ret = s;
	return 0;
}

void job_spec_init_done(struct init_spec *s)
{
	strings_freep((char ***)&s->argv);
	strings_freep((char ***)&s->envp);
	free((char *)s->cwd);
	free((char *)s->output);
	free((char *)s->program);
	for (size_t i = 0; i < s->descriptor_count; i++)
		free((char *)s->descriptors[i].path);
	free(s->descriptors);
	*s = (struct init_spec){0};
}

void job_spec_to_stdio(const Mosix__JobSpec *spec, struct job_stdio_spec *ret)
{
	*ret = (struct job_stdio_spec){0};
	ret->spec.owner = spec->uid;
	/* Nobody is there to read what a detached job writes. */
	for (size_t i = 0; i < 3 && i < spec->n_stdio && !spec->detach; i++)
		if ((int)spec->stdio[i] > 0 && (int)spec->stdio[i] < _STDIO_KIND_MAX)
			ret->spec.kinds[i] = (enum stdio_kind)spec->stdio[i];
	ret->spec.err_to_out = spec->err_to_out;
	ret->spec.extra = descriptor_spec_streams(spec);
	if (spec->winsize) {
		ret->winsize.ws_row = (unsigned short)spec->winsize->rows;
		ret->winsize.ws_col = (unsigned short)spec->winsize->cols;
		ret->winsize.ws_xpixel = (unsigned short)spec->winsize->xpixel;
		ret->winsize.ws_ypixel = (unsigned short)spec->winsize->ypixel;
		ret->spec.winsize = &ret->winsize;
	}
	if (spec->has_termios && spec->termios.len == sizeof(ret->termios)) {
		memcpy(&ret->termios, spec->termios.data, sizeof(ret->termios));
		ret->spec.termios = &ret->termios;
	}
}

struct namespace_owner job_spec_owner(const Mosix__JobSpec *spec)
{
	struct namespace_owner owner = {.user = spec->uid};

	for (size_t i = 0; i < spec->n_rlimits; i++)
		if (spec->rlimits[i]->resource == RLIMIT_NPROC)
			owner.max_processes = spec->rlimits[i]->hard;
	return owner;
}

struct file_user job_spec_user(const Mosix__JobSpec *spec)
{
	return (struct file_user){spec->uid, spec->gid, spec->groups, spec->n_groups};
}

uint32_t job_spec_first_pid(const Mosix__JobSpec *spec)
{
	const Mosix__PidRange *r = spec->pids;

	return r ? pid_block_start((struct pid_block){r->first, r->count}) : 0;
}
