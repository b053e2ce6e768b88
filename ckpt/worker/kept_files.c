/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells mosix-store which files a checkpoint should keep (ckpt/kept/list.h). See source.h. */
#include <errno.h>
#include <unistd.h>

#include "ckpt/checkpoint/scratch_files.h"
#include "ckpt/checkpoint/special_files.h"
#include "ckpt/criu/leftover_files.h"
#include "ckpt/files/shared_files.h"
#include "ckpt/kept/held.h"
#include "ckpt/kept/renamed.h"
#include "ckpt/movable/home_ipc.h"
#include "ckpt/process/tasks.h"
#include "ckpt/worker/source.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/safe_text.h"

#define IPC_OF_HOME "the System V objects of its home that have been used since the job began"

/* Linux does not record all processes that use an object, so each that the user may use counts. */
static bool may_use_ipc_of_home(const struct source *s)
{
	/* The kernel takes these times from a clock that lags behind. */
	const time_t since = (time_t)(s->cmd->first_start_usec / 1000000) - 1;

	return tasks_namespace(s->cmd->init, "ipc") == tasks_namespace(getpid(), "ipc") &&
	       home_ipc_has_objects(s->user.uid, since);
}

/* A restore repeats these warnings. */
static void warn_of_shared(const struct source *s, struct snapshot *held, Kept__List *list)
{
	struct err pipe;

	if (may_use_ipc_of_home(s))
		kept_list_warn(list, "the checkpoint does not hold " IPC_OF_HOME
				     "; --own-ipc gives a job its own");
	if (shared_files_expects_at_pipe(held, &pipe))
		kept_list_warn(list,
			       "a restored job does not get again what others have sent to its "
			       "named pipe %.300s since the checkpoint",
			       text_make_safe(pipe.text));
}

int source_send_files(struct source *s)
{
	const struct open_files_job job = {.init = s->cmd->init,
					   .cgroup = s->cmd->cgroup,
					   .mounts = s->cmd->mounts,
					   .mount_count = s->cmd->n_mounts};
	_cleanup_(msg_freep) Kept__List *list = kept_list_new();
	_cleanup_snapshot_ struct snapshot *held = snapshot_take(s->cmd->cgroup);
	_cleanup_free_ uint8_t *data = NULL;
	_cleanup_fd_ int root = leftover_open_root(s->cmd->init);
	const struct saved_job saved = {s->cmd, &s->user, root, list};
	size_t len = 0;
	int r;

	FAIL_POINT("ckpt/list-files");
	r = list ? kept_add_held(list, &job, held) : -ENOMEM;
	if (root < 0)
		r = root;
	if (r == 0)
		source_warn_of_numbers(s, list);
	if (r == 0 && s->cmd->parks && may_use_ipc_of_home(s))
		return err_set(&s->err, -ENOTSUP, "The job may be using " IPC_OF_HOME ".");
	if (r == 0 && !s->cmd->parks)
		warn_of_shared(s, held, list);
	if (r == 0 && special_files_add(&saved, s->images_fd, &s->err) < 0)
		return -ENOTSUP;
	if (r == 0 && s->cmd->parks && renamed_check_list(s->images_fd, list, &job, &s->err) < 0)
		return -ESTALE;
	if (r == 0)
		r = scratch_files_add(&saved);
	if (r == 0)
		r = msg_pack(&list->base, &data, &len);
	if (r == 0 && TEST_NUMBER("node/keeps-files", 1))
		r = xfer_sender_blob(s->sender, XFER_MAPPED, data, len);
	return r < 0 ? err_sys(&s->err, r, "cannot list the job's files") : 0;
}
