/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds fake file trees that stand in for /proc and /sys. */
#ifndef MOSIX_TEST_UNIT_MADE_TREE_H
#define MOSIX_TEST_UNIT_MADE_TREE_H

#include "common/fd.h"
#include "test/unit/harness.h"

/* Writes @text to DIR/PATH, and creates the missing directories. */
static inline void put(const char *dir, const char *path, const char *text)
{
	char full[512], *slash;

	snprintf(full, sizeof(full), "%s/%s", dir, path);
	slash = strrchr(full, '/');
	*slash = '\0';
	assert_int_equal(mkdir_p(full, 0755), 0);
	*slash = '/';
	test_write(full, text);
}

#endif
