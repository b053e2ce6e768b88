/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends and removes the notices that wait; see mfs_notices.h. */
#include "daemon/copies/mfs_notices.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/mfs/job_marks.h"
#include "common/mfs/notices.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "job/link/pull_cause.h"

bool notice_send_home(struct mosixd *d, const Mosix__JobNotice *m)
{
	const struct node *home = nodes_find(d, jobid_home(m->job));

	if (!home)
		return true;
	if (!home->self && !node_is_linked(home))
		return false;
	return node_send(d, home->number, MOSIX__MSG_TYPE__MSG_GUEST_NOTICE, &m->base) == 0;
}

void mfs_notices_send(struct mosixd *d)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	int fd;

	if (fd_opendir(AT_FDCWD, MFS_NOTICES_DIR, &dir) < 0)
		return;
	fd = dirfd(dir);
	while (fd >= 0 && (e = readdir(dir))) {
		Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;
		char text[MFS_NOTICE_MAX] = "", id[sizeof(e->d_name)];

		snprintf(id, sizeof(id), "%s", e->d_name);
		id[strcspn(id, MFS_NOTICE_HINT)] = '\0';
		m.has_job = true;
		m.text = text;
		if (jobid_parse(id, &m.job) == 0 &&
		    readlinkat(fd, e->d_name, text, sizeof(text) - 1) > 0 &&
		    notice_send_home(d, &m))
			(void)unlinkat(fd, e->d_name, 0);
	}
}

void mfs_notices_pull(struct mosixd *d)
{
	for (const struct copy *c = copies_first(d); c; c = c->hh.next) {
		Mosix__Pull m = MOSIX__PULL__INIT;
		struct err why;

		if (jobid_home(c->key.job) == d->config.self ||
		    c->state != MOSIX__GUEST_STATE__GUEST_RUNNING ||
		    !job_mark_take(c->key.job, JOB_MARK_WANTED_HOME, &why))
			continue;
		m.has_job = m.has_gen = m.has_cause = true;
		m.cause = PULL_MAPPED_FILE;
		m.job = c->key.job;
		m.gen = (uint32_t)c->key.gen;
		m.text = why.text;
		(void)node_send(d, jobid_home(m.job), MOSIX__MSG_TYPE__MSG_PULL_REQUEST, &m.base);
	}
}
