/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the files in FAIL_DIR and injects the failures that a test asked for; see fail_point.h. */
#include "common/fail_point.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"

static int fail_point_path(const char *name, char *ret, size_t size)
{
	int n = snprintf(ret, size, FAIL_DIR "/%s", name);

	if (n < 0 || (size_t)n >= size)
		return -ENAMETOOLONG;
	for (char *p = ret + sizeof(FAIL_DIR); *p; p++)
		if (*p == '/')
			*p = '.';
	return 0;
}

/* Creates PATH.reached to tell the test that we got here, then waits until @path is removed. */
static void pause_while(const char *path)
{
	static const struct timespec tick = {.tv_nsec = 10 * 1000 * 1000};
	_cleanup_fd_ int fd = -1;
	char reached[272];

	snprintf(reached, sizeof(reached), "%s.reached", path);
	fd = open(reached, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	while (access(path, F_OK) == 0)
		nanosleep(&tick, NULL);
}

/*
 * Returns the first word of the fail point's file, and the file's path in @ret_path. Returns NULL
 * if no test has written the file.
 */
static char *first_word(const char *name, char *ret_path, size_t size)
{
	char *text = NULL;

	if (fail_point_path(name, ret_path, size) < 0 ||
	    file_read_at(AT_FDCWD, ret_path, 256, &text, NULL) < 0)
		return NULL;
	text[strcspn(text, " \t\n")] = '\0';
	return text;
}

unsigned int fail_number(const char *name, unsigned int usual)
{
	char path[256];
	_cleanup_free_ char *text = first_word(name, path, sizeof(path));
	const int64_t number = text ? number_parse(text, 0, UINT32_MAX) : -1;

	return number < 0 ? usual : (unsigned int)number;
}

int fail_point(const char *name)
{
	char path[256];
	_cleanup_free_ char *text = first_word(name, path, sizeof(path));

	if (!text)
		return 0;
	if (strcmp(text, "error") == 0)
		return -EIO;
	if (strcmp(text, "pause") == 0) {
		pause_while(path);
	} else if (strcmp(text, "kill") == 0 || strcmp(text, "stop") == 0) {
		/* If several processes reach the point, only the one that removes the file acts. */
		if (unlink(path) == 0)
			raise(*text == 'k' ? SIGKILL : SIGSTOP);
	}
	return 0;
}
