/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps the briefing into the program and its children; see briefed.h. */
#include "ckpt/preload/briefed.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* False for a script that only starts the program. */
static bool is_addressee(void)
{
	const char *name = program_invocation_short_name;

	return strstr(name, "criu") || strcmp(name, "tar") == 0;
}

static struct briefing_file *map_file(void)
{
	const char *path = is_addressee() ? getenv(BRIEFING_ENV) : NULL;
	const int fd = path ? (int)syscall(SYS_openat, AT_FDCWD, path, O_RDWR | O_CLOEXEC) : -1;
	void *p;

	if (fd < 0)
		return NULL;
	p = mmap(NULL, sizeof(struct briefing_file), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	close(fd);
	unsetenv(BRIEFING_ENV); /* the programs that criu starts must not report in its name */
	return p == MAP_FAILED ? NULL : p;
}

struct briefing_file *briefed_file(void)
{
	static struct briefing_file *file;
	static bool tried;

	if (!tried)
		file = map_file();
	tried = true;
	return file;
}

void briefed_report(enum briefing_report report)
{
	struct briefing_file *b = briefed_file();

	if (b)
		atomic_fetch_or(&b->reports, report);
}

const struct lent_file *briefed_lent_file(int fd)
{
	const struct briefing_file *b = briefed_file();
	struct statx st;

	if (!b || !b->lent_count || !lent_file_stat(fd, &st))
		return nullptr;
	return lent_file_find(b->lent, b->lent_count, &st, getpid(), fd);
}
