/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells mosix-store which files a checkpoint should keep (ckpt/kept/list.h). See source.h. */
#include <errno.h>

#include "ckpt/checkpoint/scratch_files.h"
#include "ckpt/checkpoint/special_files.h"
#include "ckpt/criu/leftover_files.h"
#include "ckpt/kept/held.h"
#include "ckpt/kept/renamed.h"
#include "ckpt/worker/source.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"

int source_send_files(struct source *s)
{
	const struct open_files_job job = {.init = s->cmd->init,
					   .cgroup = s->cmd->cgroup,
					   .mounts = s->cmd->mounts,
					   .mount_count = s->cmd->n_mounts};
	_cleanup_(msg_freep) Kept__List *list = kept_list_new();
	_cleanup_free_ uint8_t *data = NULL;
	_cleanup_fd_ int root = leftover_open_root(s->cmd->init);
	const struct saved_job saved = {s->cmd, &s->user, root, list};
	size_t len = 0;
	int r;

	FAIL_POINT("ckpt/list-files");
	r = list ? kept_add_held(list, &job) : -ENOMEM;
	if (root < 0)
		r = root;
	if (r == 0)
		source_warn_of_databases(s, list);
	if (r == 0 && special_files_add(&saved, s->images_fd, &s->err) < 0)
		return -ENOTSUP;
	if (r == 0 && s->cmd->parks && renamed_check_list(s->images_fd, list, &job, &s->err) < 0)
		return -ESTALE;
	if (r == 0 && !s->cmd->parks)
		r = scratch_files_add(&saved);
	if (r == 0)
		r = msg_pack(&list->base, &data, &len);
	if (r == 0 && TEST_NUMBER("node/keeps-files", 1))
		r = xfer_sender_blob(s->sender, XFER_MAPPED, data, len);
	return r < 0 ? err_sys(&s->err, r, "cannot list the job's files") : 0;
}
