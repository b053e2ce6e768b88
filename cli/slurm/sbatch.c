/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sbatch: puts a script into the queue. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/command/private_folders.h"
#include "cli/slurm/command.h"
#include "cli/slurm/directives.h"
#include "cli/slurm/submission.h"
#include "cli/slurm/wrapper.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

#define RETRY_MS 1000
#define RETRIES_MAX 600

/* @path may be NULL. */
static const char *read_script(const char *path, const char *command, struct job_options *o)
{
	static struct directives d;
	struct err e;
	char *text;
	size_t len;
	int r;

	if (command && path)
		fail("--wrap excludes a script and its arguments, such as '%s'", path);
	if (command)
		return text_of("#!/bin/sh\n%s\n", command);
	r = path ? file_read_at(AT_FDCWD, path, WRAPPER_SCRIPT_MAX, &text, &len)
		 : fd_read_all(STDIN_FILENO, WRAPPER_SCRIPT_MAX, &text, &len);
	if (r == -EFBIG)
		fail("the script is larger than 1 MiB; let a short one run it");
	if (r < 0)
		fail("cannot read %s: %s", path ? path : "the script", strerror(-r));
	if (directives_read(&d, keep(text), len, &e) < 0)
		fail("%s", e.text);
	r = job_options_read(o, d.argc, d.argv, "#SBATCH: ");
	if (r < d.argc)
		fail_syntax("#SBATCH: '%.100s' is no option; put a value with spaces in quotes",
			    d.argv[r]);
	if (d.has_foreign_lines)
		say("warning: #PBS and #BSUB lines are ignored; write them as #SBATCH lines");
	return d.script;
}

static const char *absolute_path(const char *path)
{
	const char *directory = getenv("SLURM_SUBMIT_DIR");

	return *path == '/' || !directory ? path : text_of("%s/%s", directory, path);
}

/* Returns why the job could not write to @name or make it with its directories, or 0. */
static int find_obstacle(char *name)
{
	struct stat st;

	if (*name && name[strlen(name) - 1] == '/')
		return EISDIR;
	if (stat(name, &st) == 0 && S_ISDIR(st.st_mode))
		return EISDIR;
	while (access(name, W_OK) < 0) {
		if (errno != ENOENT || !strcmp(name, "."))
			return errno;
		name = dirname(name);
	}
	return 0;
}

/* Such a job fails without a word, because it has no file for one. */
static void warn_of_file(const char *option, const char *pattern)
{
	struct name_facts facts = job_facts();
	int error;

	if (!pattern)
		return;
	facts.host = "%N"; /* not known yet, but never empty */
	error = find_obstacle(job_file_name(pattern, &facts));
	if (error)
		say("warning: %s: the job will fail if it cannot write %s at its start: %s", option,
		    pattern, strerror(error));
}

static int wait_for_end(uint64_t job)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_WAIT);
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct err e;
	int r;

	q.has_job = true;
	q.job = job;
	for (int failures = 0; (r = client_ask_once(&q, &m, &e)) < 0; failures++) {
		if (r == -ECONNRESET)
			failures = 0;
		if (r == -ESRCH || failures == RETRIES_MAX)
			fail("cannot wait for job %llu: %s", id_of_job(job), e.text);
		poll(NULL, 0, RETRY_MS);
	}
	if (!m->n_jobs || m->jobs[0]->lost || m->jobs[0]->timed_out ||
	    !WIFEXITED((int)m->jobs[0]->status))
		return EXIT_FAILURE;
	return WEXITSTATUS((int)m->jobs[0]->status);
}

int sbatch_main(int argc, char **argv)
{
	struct job_options typed = {0}, o = {0};
	const int first = job_options_read(&typed, argc, argv, "");
	const char *path = argv[first], *command = typed.values[JOB_WRAP];
	const char *script = read_script(path, command, &o);
	char *name = text_of("%s", command ? "wrap" : "sbatch"), *const *v = o.values;
	struct job_files files;
	struct run_opts run;
	struct err e;
	uint64_t job;

	job_options_read_variables(&o, &typed);
	job_options_read(&o, argc, argv, "");
	job_options_check(&o);
	if (path)
		name = basename(text_of("%s", path));
	run = submission_prepare(&o, name);
	if (path)
		set_variable(WRAPPER_COMMAND, "%s", absolute_path(path));
	if (v[JOB_CHDIR] && chdir(v[JOB_CHDIR]) < 0)
		job_option_refuse(&o, JOB_CHDIR, strerror(errno));
	files = (struct job_files){v[JOB_INPUT], v[JOB_OUTPUT], v[JOB_ERROR],
				   job_options_append(&o)};
	if (!files.output)
		files.output = v[JOB_ARRAY] ? "slurm-%A_%a.out" : "slurm-%j.out";
	if (private_folders_refuse(files.output, &e) < 0 ||
	    private_folders_refuse(files.error, &e) < 0)
		fail("%s", e.text);
	wrapper_plan_script(script, &files);
	job_options_warn(&o);
	warn_of_file("--output", files.output);
	warn_of_file("--error", files.error);
	run.detach = true;
	run.output = "/dev/null";
	job = submission_start(&run, path ? argc - first : 1, path ? argv + first : &name);
	if (v[JOB_PARSABLE] || !v[JOB_QUIET])
		printf("%s%llu\n", v[JOB_PARSABLE] ? "" : "Submitted batch job ", id_of_job(job));
	if (fflush(stdout) != 0)
		fail("job %llu is queued, but cannot write its ID: %s", id_of_job(job),
		     strerror(errno));
	return v[JOB_WAIT] ? wait_for_end(job) : EXIT_SUCCESS;
}
