/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds, finds and closes the files that the kernel does not know; see implied_files.h. */
#include "mfsfuse/client/sealed/implied_files.h"

#include <utlist.h>

#include "common/scope_lock.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/transport/outbox.h"

struct file *implied_new(fuse_req_t req, struct inode *i, int flags, enum file_role role)
{
	struct file *f = file_new(req, i, flags, role == FILE_LISTER);

	if (!f)
		return NULL;
	f->id = xid_next();
	f->role = (uint8_t)role;
	f->local = true;
	f->pins = 1;
	if (file_add(f, i))
		return f;
	file_free(f, false);
	return NULL;
}

struct file *implied_find(struct inode *i, enum file_role role, file_test *test, void *arg)
{
	LOCK_SCOPE(&i->peer->lock);
	for (struct file *f = i->files; f; f = f->next) {
		if (f->role == role && !f->closing && (!test || test(f, arg))) {
			f->pins++;
			return f;
		}
	}
	return NULL;
}

/* Adds the files that implied_close_if() is to close to *@list, and returns the same. */
static bool pick_files(struct peer *p, enum file_role role, file_test *test, void *arg,
		       struct file **list)
{
	bool is_left = false;

	LOCK_SCOPE(&p->lock);
	for (struct file *f = p->files; f; f = f->hh.next) {
		if (f->role != role || f->closing)
			continue;
		f->closing = !f->pins && (!test || test(f, arg));
		is_left |= !f->closing;
		if (f->closing)
			LL_PREPEND2(*list, f, next_closing);
		if (f->closing && f->inode->reader == f)
			f->inode->reader = NULL;
	}
	return is_left;
}

bool implied_close_if(enum file_role role, file_test *test, void *arg)
{
	struct file *list = NULL;
	bool is_left = false;

	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		is_left |= peer_is_sealed(p) && pick_files(p, role, test, arg, &list);
	while (list) {
		struct file *f = list;

		list = f->next_closing;
		file_close(f);
	}
	return is_left;
}
