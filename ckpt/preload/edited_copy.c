/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits a file line by line into a memfd; see edited_copy.h. */
#include "ckpt/preload/edited_copy.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define TEXT_MAX (1u << 28) /* an epoll instance has a line for each of its descriptors */

int edited_copy(int fd, line_editor *edit)
{
	_cleanup_free_ char *original = NULL, *text = NULL;
	const int r = fd_read_all(fd, TEXT_MAX, &original, NULL);
	char *line, *rest = original;
	bool complete = true;
	size_t len = 0;
	FILE *out;

	close(fd);
	if (r < 0)
		return r;
	out = open_memstream(&text, &len);
	if (!out)
		return -ENOMEM;
	while (complete && (line = strtok_r(rest, "\n", &rest)))
		complete = edit(line, out);
	return fclose(out) == 0 && complete ? memfd_from("edited", text, len) : -ENOMEM;
}
