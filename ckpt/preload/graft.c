/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits what criu reads in /proc about a process that is split off; see graft.h. */
#include "ckpt/preload/graft.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/edited_copy.h"
#include "ckpt/preload/environment.h"
#include "common/fd.h"
#include "common/number.h"

static struct {
	uint64_t pid, parent, init; /* 0 in an ordinary dump */
	const char *semaphores;
} graft;

static bool take_next(const char **text, uint64_t *ret)
{
	*text += **text == ' ';
	return number_take(text, 10, ret);
}

__attribute__((constructor)) static void read_environment(void)
{
	const char *text = getenv(GRAFT_ENV);

	if (text && take_next(&text, &graft.pid) && take_next(&text, &graft.parent) &&
	    take_next(&text, &graft.init))
		graft.semaphores = text;
}

static bool edit_status(const char *line, FILE *out)
{
	static bool is_grafted;

	if (strncmp(line, "Tgid:", strlen("Tgid:")) == 0)
		is_grafted = number_after(line, ":", 10) == graft.pid;
	if (is_grafted && strncmp(line, "PPid:", strlen("PPid:")) == 0)
		return fprintf(out, "PPid:\t%d\n", (int)graft.parent) > 0;
	return fprintf(out, "%s\n", line) > 0;
}

static bool is_semaphore(uint64_t address)
{
	uint64_t listed;

	for (const char *p = graft.semaphores; take_next(&p, &listed);)
		if (listed == address)
			return true;
	return false;
}

static bool edit_mapping(const char *line, FILE *out)
{
	static bool is_hidden;
	const char *rest = line;
	uint64_t start;

	if (number_take(&rest, 16, &start) && *rest == '-')
		is_hidden = strstr(rest, " rw-s ") && is_semaphore(start);
	return is_hidden || fprintf(out, "%s\n", line) > 0;
}

/* All splits of a job share its mounts, and each criu adds one for a moment. */
static bool edit_mount(const char *line, FILE *out)
{
	return strstr(line, " " GRAFT_DIR_PREFIX) || fprintf(out, "%s\n", line) > 0;
}

int graft_into(int fd, const char *path)
{
	char text[48];

	if (fd < 0 || !graft.semaphores)
		return fd;
	snprintf(text, sizeof(text), "task/%d/children", (int)graft.parent);
	if (strcmp(path, text) == 0) {
		close(fd);
		snprintf(text, sizeof(text), "%d ", (int)graft.pid);
		fd = memfd_from("children", text, strlen(text));
	} else if (strcmp(path, "status") == 0) {
		fd = edited_copy(fd, edit_status);
	} else if (strcmp(path, "mountinfo") == 0) {
		fd = edited_copy(fd, edit_mount);
	} else if (strcmp(path, "smaps") == 0 && *graft.semaphores) {
		fd = edited_copy(fd, edit_mapping);
	}
	if (fd < 0)
		errno = -fd;
	return fd < 0 ? -1 : fd;
}

static ino_t pid_namespace(uint64_t pid)
{
	struct stat st;
	char path[48];

	snprintf(path, sizeof(path), "/proc/%d/ns/pid", (int)pid);
	return syscall(SYS_stat, path, &st) < 0 ? 0 : st.st_ino;
}

void graft_status(const char *path, struct stat *st)
{
	if (graft.semaphores && strcmp(path, "ns/pid") == 0 &&
	    st->st_ino == pid_namespace(graft.pid))
		st->st_ino = pid_namespace(graft.init);
}
