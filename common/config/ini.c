/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes apart the lines of INI files; see ini.h. */
#include "common/config/ini.h"

#include <string.h>

#include "common/config/text_file.h"

bool ini_is_comment(const char *text)
{
	return *text == '#' || *text == ';';
}

struct ini_line ini_split(char *line)
{
	char *name = text_trim(line), *end;

	if (!*name || ini_is_comment(name))
		return (struct ini_line){INI_NOTHING, name, NULL};
	end = strpbrk(name, *name == '[' ? "]" : "=:");
	if (!end)
		return (struct ini_line){*name == '[' ? INI_OPEN_SECTION : INI_NO_VALUE, name,
					 NULL};
	*end = '\0';
	if (*name == '[')
		return (struct ini_line){INI_SECTION, text_trim(name + 1), end + 1};
	return (struct ini_line){INI_VALUE, text_trim(name), end + 1};
}
