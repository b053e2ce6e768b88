/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Splits the #SBATCH lines into words; see directives.h. */
#include "cli/slurm/directives.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/config/text_file.h"

#define MARK "#SBATCH"

/* Adds the words from @p to @end, and stores them at *@out. Returns false if a quote stays open. */
static bool add_words(struct directives *d, const char *p, const char *end, char **out)
{
	while ((p += strspn(p, " \t")) < end && *p != '#') {
		char quote = '\0';

		d->argv[d->argc++] = *out;
		for (; p < end && (quote || !strchr(" \t#", *p)); p++) {
			if (*p == '\\' && p + 1 < end)
				*(*out)++ = *++p;
			else if (*p == quote)
				quote = '\0';
			else if (!quote && (*p == '"' || *p == '\''))
				quote = *p;
			else
				*(*out)++ = *p;
		}
		if (quote)
			return false;
		*(*out)++ = '\0';
	}
	return true;
}

int directives_read(struct directives *ret, const char *text, size_t len, struct err *e)
{
	const char *line = text;
	bool is_head = true; /* no command has come yet */
	char *out;

	*ret = (struct directives){.argv = calloc(len / 2 + 2, sizeof(char *)),
				   .argc = 1,
				   .words = calloc(len + 2, 1)};
	if (!ret->argv || !ret->words)
		return err_sys(e, -ENOMEM, "cannot read the script");
	ret->argv[0] = ret->words;
	out = ret->words + 1;
	if (strlen(text) != len)
		return err_set(e, -EINVAL,
			       "the script is no text in UTF-8; for a program, use --wrap");
	line += text_bom_len(text, len);
	ret->script = line;
	if (strncmp(line, "#!", 2) != 0)
		return err_set(e, -EINVAL,
			       "the script must begin with its interpreter, like #!/bin/sh");
	for (unsigned int number = 1; *line; number++) {
		const char *end = strchrnul(line, '\n');

		if (end > line && end[-1] == '\r' && (*end || is_head))
			return err_set(e, -EINVAL,
				       "line %u of the script has a DOS line break (CRLF); convert "
				       "the file with dos2unix",
				       number);
		is_head = is_head && strchr("#\n", line[strspn(line, " \t")]);
		if (is_head && (!strncmp(line, "#PBS", 4) || !strncmp(line, "#BSUB", 5)))
			ret->has_foreign_lines = true;
		if (is_head && !strncmp(line, MARK, strlen(MARK)) &&
		    !add_words(ret, line + strlen(MARK), end, &out))
			return err_set(e, -EINVAL, "line %u of the script has an open quote",
				       number);
		line = end + (*end != '\0');
	}
	return 0;
}

void directives_free(struct directives *d)
{
	free(d->argv);
	free(d->words);
}
