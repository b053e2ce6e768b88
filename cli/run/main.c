/* SPDX-License-Identifier: GPL-2.0-or-later */
/* main() of mosix-run: starts a job and acts as its deputy (deputy.h), unless it is detached. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/run/advice/home_shm.h"
#include "cli/run/advice/mount_edges.h"
#include "cli/run/advice/warnings.h"
#include "cli/run/command/checkpoint_files.h"
#include "cli/run/deputy.h"
#include "cli/run/replicas.h"
#include "cli/run/script/script_copy.h"
#include "common/job_id.h"
#include "common/safe_text.h"
#include "common/system/kernel_version.h"
#include "job/watcher/deputy_call.h"

static int run_job(struct deputy *d)
{
	struct deputy_end end;
	struct err e = {0};
	int status;

	status = deputy_start(d, &e);
	if (d->start_signal)
		return deputy_end(&(struct deputy_end){.signal = (int)d->start_signal});
	if (status) {
		deputy_say(d, "%s", e.text);
		return status;
	}
	if (d->opts->detach) {
		warn_of_lost_input(d->opts);
		if (!d->opts->output && !d->opts->restore && !d->opts->queue &&
		    isatty(STDERR_FILENO))
			deputy_say(d,
				   "the output of job %s is dropped; --output FILE would keep it",
				   jobid_str(d->job).s);
		if (printf("%s\n", jobid_str(d->job).s) > 0 && fflush(stdout) == 0)
			return EXIT_SUCCESS;
		deputy_say(d, "job %s runs, but cannot write its number to standard output: %s",
			   jobid_str(d->job).s, strerror(errno));
		return RUN_EXIT_FAILED;
	}
	deputy_set_title(d->opts->argv[0]);
	end = deputy_run(d);
	deputy_done(d);
	return deputy_end(&end);
}

/* Binds the job to its home, unless the user has asked for other nodes. */
static void keep_mount_edges(struct run_opts *o)
{
	o->home = !o->node && !o->on && !o->best && !o->spread && !o->replicas && !o->recover;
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
	struct deputy d;
	int status;

	run_opts_parse(&opts, argc, argv);
	if (run_checkpoint_prepare(&checkpoint, &opts, &e) < 0 ||
	    (opts.copy_script && script_copy(&opts, &e) < 0)) {
		fprintf(stderr, "mosix-run: %s\n", text_make_safe(e.text));
		return RUN_EXIT_FAILED;
	}
	warn_of_command(&opts, argv);
	if (!opts.spread && home_shm_is_named(opts.argv))
		fputs("mosix-run: the job has its own /dev/shm and will not see the files that the "
		      "command names there; put them into /tmp\n",
		      stderr);
	if (!opts.home && !opts.restore && mount_edges_matter(opts.argv))
		keep_mount_edges(&opts);
	if (opts.spread && !kernel_is_at_least(WATCHER_KERNEL_MAJOR, WATCHER_KERNEL_MINOR, 0))
		fprintf(stderr,
			"mosix-run: the job's programs will all start on this node, because "
			"--spread needs Linux %d.%d to start them elsewhere\n",
			WATCHER_KERNEL_MAJOR, WATCHER_KERNEL_MINOR);
	if (opts.replicas)
		return replicas_run(&opts);
	deputy_init(&d, &opts);
	status = run_job(&d);
	deputy_done(&d);
	return status;
}
