/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses /proc/PID/mountinfo line by line; see mountinfo.h. */
#include "common/system/mountinfo.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "common/fd.h"
#include "common/mount_point.h"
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

/* Parses a line such as "36 35 98:0 /mnt1 /mnt2 rw,noatime shared:1 - ext3 /dev/root rw". */
static int parse_line(char *line, struct mountinfo *ret)
{
	enum { ID, PARENT, DEVICE, ROOT, POINT, OPTIONS, FIELDS };
	char *tail = strstr(line, " - "), *field[FIELDS];
	const char *type;

	if (!tail)
		return -EINVAL;
	*tail = '\0';
	tail += strlen(" - ");
	for (int i = 0; i < FIELDS; i++)
		field[i] = strsep(&line, " ");
	type = strsep(&tail, " ");
	strsep(&tail, " "); /* the source, which may be empty */
	if (!field[OPTIONS] || !*type)
		return -EINVAL;
	mount_point_unescape(field[ROOT]);
	mount_point_unescape(field[POINT]);
	*ret = (struct mountinfo){number_after(field[ID], "", 10),
				  field[ROOT],
				  field[POINT],
				  field[OPTIONS],
				  type,
				  tail ? tail : ""};
	return 1;
}

int mountinfo_next(char **text, struct mountinfo *ret)
{
	char *line = strtok_r(*text, "\n", text);

	return line ? parse_line(line, ret) : 0;
}
