/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks into the settings of build tools; see own_choice.h. */
#include "cli/run/wide/own_choice.h"

#include <fcntl.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define SETTINGS_MAX (1u << 20)

static bool has_line(const char *text, const char *pattern)
{
	regex_t compiled;
	bool found;

	if (!text || regcomp(&compiled, pattern, REG_EXTENDED | REG_NEWLINE | REG_NOSUB) != 0)
		return false;
	found = regexec(&compiled, text, 0, NULL, 0) == 0;
	regfree(&compiled);
	return found;
}

/* Reads the file whose path is @head followed by @tail. @head may be NULL. */
static bool file_has_line(const char *head, const char *tail, const char *pattern)
{
	_cleanup_free_ char *text = NULL;
	_cleanup_fd_ int fd = -1;
	char path[PATH_MAX];

	if (!head || snprintf(path, sizeof(path), "%s%s", head, tail) >= PATH_MAX)
		return false;
	/* Another user may have put a named pipe into a directory above ours. */
	fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	return fd >= 0 && fd_read_all(fd, SETTINGS_MAX, &text, NULL) >= 0 &&
	       has_line(text, pattern);
}

static bool cargo_has_jobs(const char *head, const char *tail)
{
	static const char jobs[] = "^([^#]*[ \t.,{])?jobs[ \t]*=";
	char folder[PATH_MAX];

	return head && snprintf(folder, sizeof(folder), "%s%s", head, tail) < PATH_MAX &&
	       (file_has_line(folder, "/config.toml", jobs) ||
		file_has_line(folder, "/config", jobs));
}

bool own_choice_cargo(void)
{
	_cleanup_free_ char *folder = realpath(".", NULL);
	const char *home = getenv("CARGO_HOME");

	for (char *end = folder ? strchr(folder, '\0') : NULL; end; end = strrchr(folder, '/')) {
		*end = '\0';
		if (cargo_has_jobs(folder, "/.cargo"))
			return true;
	}
	return home ? cargo_has_jobs(home, "") : cargo_has_jobs(getenv("HOME"), "/.cargo");
}

bool own_choice_cmake(void)
{
	return has_line(getenv("MAKEFLAGS"), "(^| )(-j|--jobs)") ||
	       file_has_line("CMakePresets.json", "", "\"jobs\"") ||
	       file_has_line("CMakeUserPresets.json", "", "\"jobs\"");
}

/* The variable GOFLAGS would hide all flags that "go env -w" has stored. */
bool own_choice_go(void)
{
	static const char flags[] = "^GOFLAGS=";

	return getenv("GOMAXPROCS") || file_has_line(getenv("GOENV"), "", flags) ||
	       file_has_line(getenv("XDG_CONFIG_HOME"), "/go/env", flags) ||
	       file_has_line(getenv("HOME"), "/.config/go/env", flags);
}

bool own_choice_meson(void)
{
	return getenv("MESON_TESTTHREADS");
}

bool own_choice_python(void)
{
	return getenv("PYTHON_CPU_COUNT");
}
