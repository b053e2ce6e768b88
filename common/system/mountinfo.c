/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses /proc/PID/mountinfo line by line; see mountinfo.h. */
#include "common/system/mountinfo.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"

#define MOUNTINFO_MAX (16u << 20)

int mountinfo_read(pid_t pid, char **ret)
{
	const int r =
		file_read_at(AT_FDCWD, pid ? proc_path(pid, "mountinfo").s : "/proc/self/mountinfo",
			     MOUNTINFO_MAX, ret, NULL);

	return pid && r == -ENOENT ? -ESRCH : r;
}

bool mountinfo_has_changed(int *watch)
{
	if (*watch >= 0)
		return poll(&(struct pollfd){.fd = *watch, .events = POLLPRI}, 1, 0) != 0;
	*watch = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
	return true;
}

static uint32_t parse_device(const char *text)
{
	return file_kernel_dev(makedev((unsigned int)number_after(text, "", 10),
				       (unsigned int)number_after(text, ":", 10)));
}

/* Parses a line such as "36 35 98:0 /mnt1 /mnt2 rw,noatime shared:1 - ext3 /dev/root rw". */
static int parse_line(char *line, struct mountinfo *ret)
{
	enum { ID, PARENT, DEVICE, ROOT, POINT, OPTIONS, FIELDS };
	char *tail = strstr(line, " - "), *field[FIELDS];
	const char *type, *source;

	if (!tail)
		return -EINVAL;
	*tail = '\0';
	tail += strlen(" - ");
	for (int i = 0; i < FIELDS; i++)
		field[i] = strsep(&line, " ");
	type = strsep(&tail, " ");
	source = strsep(&tail, " ");
	if (!field[OPTIONS] || !*type)
		return -EINVAL;
	mount_point_unescape(field[ROOT]);
	mount_point_unescape(field[POINT]);
	*ret = (struct mountinfo){number_after(field[ID], "", 10),
				  number_after(field[PARENT], "", 10),
				  parse_device(field[DEVICE]),
				  line && strstr(line, "shared:"),
				  field[ROOT],
				  field[POINT],
				  field[OPTIONS],
				  type,
				  tail ? tail : "",
				  source ? source : ""};
	return 1;
}

int mountinfo_next(char **text, struct mountinfo *ret)
{
	char *line = strtok_r(*text, "\n", text);

	return line ? parse_line(line, ret) : 0;
}

/* ------------------------------------------------------------------ tables */

/* Like strcmp(), but puts "/a/b" before "/a-b". */
static int compare_paths(const char *a, const char *b)
{
	for (; *a && *a == *b; a++, b++)
		;
	if (*a && *b && (*a == '/' || *b == '/'))
		return *a == '/' ? -1 : 1;
	return (unsigned char)*a - (unsigned char)*b;
}

static int compare_lines(const void *a, const void *b)
{
	return compare_paths(((const struct mountinfo *)a)->point,
			     ((const struct mountinfo *)b)->point);
}

int mount_table_parse(struct mount_table *ret, char *text)
{
	struct mount_table t = {.text = text};
	struct mountinfo line;
	size_t size = 0;
	int r;

	while ((r = mountinfo_next(&text, &line)) > 0) {
		r = ARRAY_APPEND(t.lines, size, t.count, line);
		if (r < 0)
			break;
	}
	if (r < 0)
		mount_table_done(&t);
	else if (t.count)
		qsort(t.lines, t.count, sizeof(*t.lines), compare_lines);
	*ret = t;
	return r;
}

int mount_table_read(struct mount_table *ret, pid_t pid)
{
	char *text;
	const int r = mountinfo_read(pid, &text);

	return r < 0 ? r : mount_table_parse(ret, text);
}

int mount_table_read_fd(struct mount_table *ret, int fd)
{
	char *text = NULL;
	const int r =
		lseek(fd, 0, SEEK_SET) < 0 ? -errno : fd_read_all(fd, MOUNTINFO_MAX, &text, NULL);

	return r < 0 ? r : mount_table_parse(ret, text);
}

void mount_table_done(struct mount_table *t)
{
	free(t->text);
	free(t->lines);
	*t = (struct mount_table){0};
}

const struct mountinfo *mount_table_at(const struct mount_table *t, const char *point)
{
	const struct mountinfo key = {.point = point};
	const struct mountinfo *m =
		t->count ? bsearch(&key, t->lines, t->count, sizeof(key), compare_lines) : NULL;

	while (m && m > t->lines && strcmp(m[-1].point, point) == 0)
		m--;
	return m;
}

const struct mountinfo *mount_table_by_id(const struct mount_table *t, uint64_t id)
{
	for (size_t i = 0; i < t->count; i++)
		if (t->lines[i].id == id)
			return &t->lines[i];
	return NULL;
}

const struct mountinfo *mount_table_holder(const struct mount_table *t, const char *path)
{
	const struct mountinfo *holder = mount_table_at(t, "/");

	for (const struct mountinfo *m = holder; m && m < t->lines + t->count; m++)
		if (m->parent == holder->id && path_is_within(path, m->point))
			holder = m;
	return holder;
}
