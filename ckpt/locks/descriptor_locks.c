/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads locks from fdinfo, because reading /proc/locks stalls all locking in the system. */
#include "ckpt/locks/descriptor_locks.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/number.h"

struct descriptor_name descriptor_name(pid_t pid, int fd)
{
	struct descriptor_name name = {"a file"};
	const ssize_t n = readlink(proc_path(pid, "fd/%d", fd).s, name.s, sizeof(name.s) - 1);

	if (n > 0)
		name.s[n] = '\0';
	return name;
}

/* Parses a line like "lock:\t1: OFDLCK ADVISORY WRITE -1 00:13:11691 0 EOF". */
static void add_local_lock(const char *line, struct descriptor_locks *l)
{
	char word[16], mode[16], first[24], last[24];
	struct mfs_record_lock r = {0};
	enum lock_kind kind;

	if (sscanf(line, "\nlock: %*s %15s %*s %15s %*s %*s %23s %23s", word, mode, first, last) !=
	    4)
		return;
	r.type = strcmp(mode, "WRITE") == 0 ? F_WRLCK : F_RDLCK;
	r.start = number_after(first, "", 10);
	r.len = strcmp(last, "EOF") == 0 ? 0 : number_after(last, "", 10) + 1 - r.start;
	if (strcmp(word, "FLOCK") == 0) {
		kind = LOCK_KIND_FLOCK;
		l->flock = r.type == F_WRLCK ? LOCK_EX : LOCK_SH;
	} else if (strcmp(word, "OFDLCK") == 0 || strcmp(word, "POSIX") == 0) {
		kind = strcmp(word, "POSIX") == 0 ? LOCK_KIND_POSIX : LOCK_KIND_OFD;
		l->incomplete |= l->count == MFS_LOCKS_MAX;
		if (!l->incomplete) {
			l->kinds[l->count] = (uint8_t)kind;
			l->list[l->count++] = r;
		}
	} else {
		kind = LOCK_KIND_LEASE;
	}
	l->held |= kind;
	if (r.type == F_WRLCK)
		l->exclusive |= kind;
}

bool descriptor_locks_next_posix(const char **info, struct mfs_record_lock *ret)
{
	while ((*info = strstr(*info, "\nlock:"))) {
		struct descriptor_locks one = {0};

		add_local_lock((*info)++, &one);
		*ret = one.list[0];
		if (one.held == LOCK_KIND_POSIX)
			return true;
	}
	return false;
}

void descriptor_locks_get_local(const char *info, struct descriptor_locks *ret)
{
	*ret = (struct descriptor_locks){0};
	for (const char *p = info; (p = strstr(p, "\nlock:")); p++)
		add_local_lock(p, ret);
}

bool descriptor_locks_has_write_lease(const char *info)
{
	struct descriptor_locks locks;

	descriptor_locks_get_local(info, &locks);
	return locks.exclusive & LOCK_KIND_LEASE;
}

bool descriptor_locks_get(struct remote_locks *remote, pid_t pid, int fd, const char *info,
			  struct descriptor_locks *ret)
{
	descriptor_locks_get_local(info, ret);
	if (ret->exclusive)
		return true;
	*ret = (struct descriptor_locks){0};
	remote_locks_get(remote, pid, fd, ret);
	return ret->exclusive || ret->incomplete;
}

bool descriptor_locks_need_pledge(const struct descriptor_locks *l)
{
	return !l->remote && l->exclusive & LOCK_KIND_POSIX;
}

/* One description may hold a flock and record locks, and the new copy then keeps both alive. */
unsigned int descriptor_locks_to_offer(const struct descriptor_locks *l)
{
	const unsigned int of_description = LOCK_KIND_FLOCK | LOCK_KIND_OFD;

	return l->exclusive | (l->exclusive & of_description ? l->held & of_description : 0);
}
