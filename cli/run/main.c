/* SPDX-License-Identifier: GPL-2.0-or-later */
/* main() of mosix-run: starts a job and acts as its deputy (deputy.h), unless it is detached. */
#include <argp.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/queue_options.h"
#include "cli/run/advice/mount_edges.h"
#include "cli/run/advice/warnings.h"
#include "cli/run/command/checkpoint_files.h"
#include "cli/run/deputy.h"
#include "cli/run/replicas.h"
#include "cli/run/script/script_copy.h"
#include "cli/run/wide/wide.h"
#include "common/config/settings.h"
#include "common/files/own_proc.h"
#include "common/job_id.h"
#include "common/safe_text.h"
#include "common/system/kernel_version.h"
#include "common/system/proc.h"
#include "common/version.h"
#include "job/watcher/deputy_call.h"

const char *argp_program_version = "mosix-run " MOSIX_VERSION;

static int print_job_number(const struct deputy *d, const struct run_opts *o)
{
	const struct jobid_text job = jobid_str(deputy_result(d).job);

	warn_of_lost_input(o);
	if (!o->output && !o->restore && !o->queue && isatty(STDERR_FILENO))
		voice_say(deputy_voice(d),
			  "the output of job %s is dropped; --output FILE would keep it", job.s);
	if (printf("%s\n", job.s) > 0 && fflush(stdout) == 0)
		return EXIT_SUCCESS;
	voice_say(deputy_voice(d),
		  "job %s runs, but cannot write its number to standard output: %s", job.s,
		  strerror(errno));
	return RUN_EXIT_FAILED;
}

static int run_job(const struct run_opts *o)
{
	struct deputy *d = deputy_new(o);
	struct deputy_end end = {0};
	struct err e = {0};

	if (!d) {
		fputs("mosix-run: cannot start a job: out of memory\n", stderr);
		return RUN_EXIT_FAILED;
	}
	end.exit_status = deputy_start(d, &e);
	end.signal = deputy_result(d).start_signal;
	if (end.signal)
		return deputy_end(&end);
	if (end.exit_status) {
		voice_say(deputy_voice(d), "%s", e.text);
	} else if (o->detach) {
		end.exit_status = print_job_number(d, o);
	} else {
		deputy_set_title(o->argv[0]);
		end = deputy_run(d);
	}
	deputy_free(d);
	return deputy_end(&end);
}

/* Binds the job to its home, unless the user has asked for other nodes. */
static void keep_mount_edges(struct run_opts *o)
{
	o->home = !o->node && !o->on && !o->best && !o->spread && !o->replicas;
	fprintf(stderr,
		"mosix-run: the command asks to stay on one file system, which works only on its "
		"home node; %s\n",
		o->home ? "the job stays there"
			: "elsewhere it fails at other mounts or enters them, so use --home");
}

int main(int argc, char **argv)
{
	static struct run_checkpoint checkpoint;
	struct run_opts opts;
	struct err e;
	int status = 0;

	proc_use_directory(own_proc_path());
	run_opts_parse(&opts, argc, argv);
	if (run_checkpoint_prepare(&checkpoint, &opts, &e) < 0 ||
	    (opts.copy_script && script_copy(&opts, &e) < 0))
		status = RUN_EXIT_FAILED;
	else if (opts.wide)
		status = wide_prepare(&opts, &e);
	if (status) {
		fprintf(stderr, "mosix-run: %s\n", text_make_safe(e.text));
		return status;
	}
	if (opts.detach || opts.queue)
		queue_forget_own_job();
	/* The processes of a family have more than the job's CPUs. */
	queue_prepare_environment(opts.spread ? NULL : opts.queue);
	if (opts.scratch && setenv("TMPDIR", CONF_SCRATCH_IN_JOB, true) < 0)
		return RUN_EXIT_FAILED;
	warn_of_command(&opts, argv);
	if (opts.no_tether && !opts.home && !opts.restore && mount_edges_matter(opts.argv))
		keep_mount_edges(&opts);
	if (opts.spread && !kernel_is_at_least(WATCHER_KERNEL_MAJOR, WATCHER_KERNEL_MINOR, 0))
		fprintf(stderr,
			"mosix-run: the job's programs will all start on this node, because "
			"--spread needs Linux %d.%d to start them elsewhere\n",
			WATCHER_KERNEL_MAJOR, WATCHER_KERNEL_MINOR);
	if (opts.replicas)
		return replicas_run(&opts);
	return run_job(&opts);
}
