/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The entry point of mosix-store (see store.h): reads the order, becomes the job's user, saves or
 * loads the checkpoint, and reports the result to the guest.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "ckpt/checkpoint/holder.h"
#include "ckpt/checkpoint/parked_image.h"
#include "ckpt/checkpoint/preview.h"
#include "ckpt/checkpoint/store.h"
#include "ckpt/transfer/transfer.h"
#include "common/config/settings.h"
#include "common/files/mount_point.h"
#include "common/net/cluster_key.h"
#include "common/net/message.h"
#include "common/rights/confine.h"
#include "common/rights/file_user.h"
#include "common/version.h"

#define SEND_ERROR_MS 1000

/* A save must still open the job's root (kept_open_root()); a parked image belongs to root. */
static int drop_rights(const Mosix__JobSpec *spec, bool saves, bool as_root)
{
	const uint64_t tracing = saves ? CAP_BIT(CAP_SYS_PTRACE) : 0;
	int r;

	if (spec->uid && !as_root)
		return confine_as_agent(spec->uid, spec->gid, spec->groups, spec->n_groups, tracing,
					CALLS_OF_AGENT);
	if (!as_root && (setgroups(spec->n_groups, spec->groups) < 0 || setegid(spec->gid) < 0))
		return -errno;
	r = spec->uid ? confine_capabilities(tracing | CAP_BIT(CAP_SETUID) | CAP_BIT(CAP_SETGID))
		      : 0;
	return r < 0 ? r : call_filter_install(CALLS_OF_AGENT);
}

/* A checkpoint is a file that the job writes. Only the hard limit counts, because the job could
 * raise the soft one. */
static void limit_file_size(const Mosix__JobSpec *spec)
{
	struct rlimit size;

	if (getrlimit(RLIMIT_FSIZE, &size) < 0)
		return;
	size.rlim_cur = size.rlim_max;
	for (size_t i = 0; spec && i < spec->n_rlimits; i++)
		if (spec->rlimits[i]->resource == RLIMIT_FSIZE)
			size.rlim_cur = MIN(size.rlim_max, spec->rlimits[i]->hard);
	(void)setrlimit(RLIMIT_FSIZE, &size);
}

int store_as_user(struct store *s, int (*fn)(void *arg), void *arg)
{
	const Mosix__JobSpec *spec = s->request->spec;
	int r;

	if (geteuid() == spec->uid)
		return fn(arg);
	r = file_user_become(
		&(struct file_user){spec->uid, spec->gid, spec->groups, spec->n_groups});
	r = r < 0 ? err_sys(&s->err, r, "cannot act as the job's user") : fn(arg);
	/* A change of IDs clears the signal. */
	if (file_user_become_root() < 0 || prctl(PR_SET_PDEATHSIG, SIGTERM) < 0)
		return err_set(&s->err, -EPERM, "cannot become root again");
	return r;
}

static bool is_parked_image(const char *path)
{
	return strncmp(path, PARKED_DIR "/", sizeof(PARKED_DIR)) == 0 &&
	       !strchr(path + sizeof(PARKED_DIR), '/');
}

static int run_order(struct store *s, const char *verb, const char *tree)
{
	const bool parks = strcmp(verb, "park") == 0,
		   as_root = parks || strcmp(verb, "resume") == 0;
	const bool saves = parks || strcmp(verb, "save") == 0;
	int r;

	if (!s->request || !s->request->spec || s->request->key.len != KEY_SIZE ||
	    !s->request->path || (as_root && !is_parked_image(s->request->path)))
		return err_set(&s->err, -EPROTO, STORE_PROGRAM " got an incomplete order");
	s->tree_fd = open(tree, O_PATH | O_DIRECTORY | O_CLOEXEC);
	r = s->tree_fd < 0 ? -errno : 0;
	if (r == 0 && !saves && !as_root)
		r = preview_prepare(s->request->spec->uid,
				    path_is_within(tree, CONF_MFS_HOME) ? tree : NULL);
	if (r == 0)
		r = drop_rights(s->request->spec, saves, as_root);
	if (r == 0 && prctl(PR_SET_PDEATHSIG, SIGTERM) < 0)
		r = -errno;
	if (r < 0)
		return err_sys(&s->err, r, "Cannot reach the files of the job's home");
	if (!saves)
		return store_load(s);
	limit_file_size(parks ? NULL : s->request->spec);
	r = store_save(s);
	limit_file_size(NULL);
	if (r == -EFBIG && !parks)
		err_wrap(&s->err, r,
			 "A checkpoint must obey the job's limit on files (ulimit -Hf)");
	return r;
}

static int hold_files(struct store *s, const char *tree)
{
	int r;

	if (!s->request || !s->request->spec || !s->request->path ||
	    !is_parked_image(s->request->path))
		return -EPROTO;
	s->tree_fd = open(tree, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (s->tree_fd < 0)
		return -errno;
	r = drop_rights(s->request->spec, false, true);
	return r < 0 ? r : holder_run(s);
}

static int report_result(struct store *s, int result)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.has_bytes = true;
	m.bytes = s->bytes;
	m.error = result < 0 ? s->err.text : NULL;
	m.has_cause = result < 0;
	m.cause = s->err.cause;
	m.warning = *s->warning.text ? s->warning.text : NULL;
	return msg_write_file(STORE_REQUEST_FD, &m.base);
}

int main(int argc, char **argv)
{
	struct store s = {0};
	struct rlimit files;
	bool holds;
	int r;

	version_exit_if_asked(argc, argv);
	holds = argc == 3 && strcmp(argv[1], "hold") == 0;
	if (argc != 3 || (!holds && stream_new_plain(&s.worker, STORE_STREAM_FD) < 0)) {
		fputs(STORE_PROGRAM " is started by mosix-guest.\n", stderr);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	if (getrlimit(RLIMIT_NOFILE, &files) == 0)
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
	s.request = msg_read_file(&mosix__checkpoint_request__descriptor, STORE_REQUEST_FD);
	if (holds)
		_exit(hold_files(&s, argv[2]) < 0);
	r = run_order(&s, argv[1], argv[2]);
	if (r < 0)
		xfer_write_end(s.worker, &s.err, SEND_ERROR_MS);
	stream_free(s.worker);
	/* Skip the exit handlers: a leak checker could no longer trace this process. */
	_exit(report_result(&s, r) < 0);
}
