/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements kept_pages.h. A doubt has the number of the file that raised it, so an open that has
 * dropped the pages for an earlier doubt cannot end a later one.
 */
#include "mfsfuse/client/cache/kept_pages.h"

void kept_pages_doubt(const struct file *f)
{
	f->inode->page_doubt = f->id;
}

bool kept_pages_open(struct file *f)
{
	f->page_doubt = f->inode->page_doubt;
	return f->page_doubt == f->inode->ended_page_doubt;
}

void kept_pages_opened(const struct file *f)
{
	if (kept_pages_is_current(f))
		f->inode->ended_page_doubt = f->page_doubt;
}

bool kept_pages_is_current(const struct file *f)
{
	return f->page_doubt == f->inode->page_doubt;
}
