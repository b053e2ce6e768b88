/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the spec of an --on-end command. It names each field that the command inherits, so that no
 * later option of jobs gives it a right by accident.
 */
#include "daemon/accounts/command_spec.h"

#include <stdarg.h>
#include <sys/wait.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "job/container/job_spec.h"

#define RUN_SECONDS TEST_NUMBER("on-end/seconds", 600)
#define VARIABLES_MAX 32

/* A shell with the user's rights opens the output. The command runs even if that fails. */
static const char wrapper[] =
	"[ -z \"$MOSIX_OUTPUT\" ] || command exec >>\"$MOSIX_OUTPUT\" 2>&1; "
	"/bin/sh -c \"$1\" && exit; s=$?; "
	"echo \"mosix: the --on-end command of job $MOSIX_JOB exited with status $s\"; exit $s";

struct environment {
	ProtobufCBinaryData list[VARIABLES_MAX];
	size_t count;
	bool failed;
};

enum job_result job_result(const struct job *j)
{
	if (j->end.lost)
		return JOB_LOST;
	if (j->queued.timed_out)
		return JOB_TIMED_OUT;
	if (WIFSIGNALED((int)j->end.status))
		return JOB_KILLED;
	return j->end.status ? JOB_FAILED : JOB_DONE;
}

/* The same as that of mosixctl wait. */
static int exit_status(const struct job *j)
{
	const int status = (int)j->end.status;

	if (j->end.lost)
		return EXIT_FAILED;
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static ProtobufCBinaryData bytes_of(const char *text)
{
	return (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
}

static void environment_done(struct environment *env)
{
	while (env->count)
		free(env->list[--env->count].data);
}

__attribute__((format(printf, 2, 3))) static void set(struct environment *env, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	if (env->count < VARIABLES_MAX && vasprintf(&text, fmt, ap) >= 0)
		env->list[env->count++] = bytes_of(text);
	else
		env->failed = true;
	va_end(ap);
}

static void fill_environment(struct environment *env, const struct job *j)
{
	const Mosix__JobSpec *s = j->spec;

	for (size_t i = 0; i < s->n_on_end_env; i++)
		set(env, "%s", s->on_end_env[i]);
	set(env, "MOSIX_JOB=%s", jobid_str(j->id).s);
	set(env, "MOSIX_NAME=%s", s->name ? s->name : "");
	set(env, "MOSIX_COMMAND=%s", j->command);
	set(env, "MOSIX_STATE=%s", job_result_names[job_result(j)]);
	set(env, "MOSIX_STATUS=%d", exit_status(j));
	set(env, "MOSIX_REASON=%s", j->end.reason);
	set(env, "MOSIX_LAST_NODE=%s", j->copy.node ? node_title(j->d, j->copy.node) : "");
	set(env, "MOSIX_CPU_SECONDS=%.3f",
	    (double)(j->usage.earlier_cpu_usec + j->usage.cpu_usec) / 1e6);
	set(env, "MOSIX_OUTPUT=%.*s", (int)s->output.len,
	    s->output.len ? (char *)s->output.data : "");
}

static void inherit(Mosix__JobSpec *s, const Mosix__JobSpec *from)
{
	s->has_uid = s->has_gid = s->has_cwd = s->has_nice = s->has_job_class = true;
	s->uid = from->uid;
	s->gid = from->gid;
	s->groups = from->groups;
	s->n_groups = from->n_groups;
	s->has_user_is_listed = s->user_is_listed = from->user_is_listed;
	s->session_groups = from->session_groups;
	s->n_session_groups = from->n_session_groups;
	s->cwd = from->cwd;
	s->has_umask = from->has_umask;
	s->umask = from->umask;
	s->rlimits = from->rlimits;
	s->n_rlimits = from->n_rlimits;
	s->nice = from->nice;
	s->scheduling = from->scheduling;
	s->job_class = from->job_class;
	s->has_home_shm = s->home_shm = job_spec_shares_shm(from);
	/* This would lift the system call filter, and open home's /dev. */
	s->has_home_only = s->home_only = job_spec_never_moves(from);
}

int command_spec_pack(const struct job *j, ProtobufCBinaryData *ret)
{
	_cleanup_(environment_done) struct environment env = {0};
	ProtobufCBinaryData argv[] = {bytes_of("/bin/sh"), bytes_of("-c"), bytes_of(wrapper),
				      bytes_of("sh"), bytes_of(j->spec->on_end)};
	Mosix__StdioKind stdio[3] = {MOSIX__STDIO_KIND__STDIO_NULL};
	Mosix__JobSpec s = MOSIX__JOB_SPEC__INIT;

	fill_environment(&env, j);
	inherit(&s, j->spec);
	s.name = (char *)"on-end";
	s.argv = argv;
	s.n_argv = ARRAY_SIZE(argv);
	s.envp = env.list;
	s.n_envp = env.count;
	s.stdio = stdio;
	s.n_stdio = ARRAY_SIZE(stdio);
	s.has_detach = s.detach = s.has_lock = s.lock = true;
	s.has_time_limit = s.has_ended_job = true;
	s.time_limit = RUN_SECONDS;
	s.ended_job = j->id;
	return env.failed ? -ENOMEM : msg_pack(&s.base, &ret->data, &ret->len);
}
