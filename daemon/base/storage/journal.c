/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes, removes and reads the files of the daemon's journal (journal.h). */
#include "daemon/base/storage/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"

#define RECORD_MAX (1u << 20)

struct kind_path {
	char s[64];
};

struct record_path {
	char s[128];
};

static struct kind_path kind_path(const char *kind)
{
	struct kind_path p;

	snprintf(p.s, sizeof(p.s), "%s%s", kind[0] == '/' ? "" : CONF_RUN "/", kind);
	return p;
}

static int open_kind(const char *kind)
{
	int fd = open(kind_path(kind).s, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int journal_init(void)
{
	static const char *const kinds[] = {JOURNAL_JOBS, JOURNAL_GUESTS, JOURNAL_DETACHED};
	int r = 0;

	for (size_t i = 0; i < ARRAY_SIZE(kinds) && r == 0; i++)
		r = mkdir_p(kind_path(kinds[i]).s, 0700);
	return r;
}

static struct record_path record_path(const char *kind, const char *name, const char *suffix)
{
	struct record_path p;

	snprintf(p.s, sizeof(p.s), CONF_RUN "/%s/%s%s", kind, name, suffix);
	return p;
}

/* These records must outlive only the daemon, and only it writes there, so a rename is enough. */
int journal_write(const char *kind, const char *name, const ProtobufCMessage *m)
{
	const struct record_path draft = record_path(kind, name, ".tmp");
	_cleanup_free_ uint8_t *buf = NULL;
	_cleanup_fd_ int fd = -1;
	size_t len;
	int r = msg_pack(m, &buf, &len);

	if (r < 0)
		return r;
	fd = open(draft.s, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	r = fd_write_full(fd, buf, len);
	if (r >= 0 && rename(draft.s, record_path(kind, name, "").s) < 0)
		r = -errno;
	if (r < 0)
		(void)unlink(draft.s);
	return r;
}

int journal_remove(const char *kind, const char *name)
{
	return unlink(record_path(kind, name, "").s) < 0 && errno != ENOENT ? -errno : 0;
}

static void read_record(int dir, const char *kind, const char *name,
			const ProtobufCMessageDescriptor *desc, void (*take)(void *arg, void *m),
			void *arg)
{
	_cleanup_(msg_freep) void *m = NULL;
	_cleanup_free_ char *buf = NULL;
	size_t len;
	int r;

	r = file_read_at(dir, name, RECORD_MAX, &buf, &len);
	if (r == 0)
		m = msg_unpack(desc, buf, len);
	if (m)
		take(arg, m);
	else
		log_err("Cannot read the journal record %s/%s: %s", kind_path(kind).s, name,
			r < 0 ? strerror(-r) : "damaged");
}

int journal_read(const char *kind, const ProtobufCMessageDescriptor *desc,
		 void (*take)(void *arg, void *m), void *arg)
{
	_cleanup_fd_ int dir = open_kind(kind);
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;
	int r = dir < 0 ? dir : fd_opendir(dir, ".", &d);

	if (r < 0)
		return r;
	while ((e = readdir(d))) {
		/*
		 * Records have numeric names. Skip dot files, and delete files of unfinished
		 * writes.
		 */
		if (e->d_name[0] == '.')
			continue;
		if (strstr(e->d_name, ".tmp"))
			(void)unlinkat(dir, e->d_name, 0);
		else
			read_record(dir, kind, e->d_name, desc, take, arg);
	}
	return 0;
}
