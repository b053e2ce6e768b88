/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Splits lines and words as PAM does; see pam_text.h. */
#include "daemon/admit/pam_text.h"

#include <string.h>
#include <strings.h>

#define BLANKS " \t\r"

/* Cuts the next word off *@line. One in square brackets may have blanks, and loses the brackets. */
static char *take_word(char **line)
{
	char *word = *line + strspn(*line, BLANKS);
	const char *ends = *word == '[' ? "]" : BLANKS;

	word += *word == '[';
	*line = word + strcspn(word, ends);
	if (**line)
		*(*line)++ = '\0';
	return word;
}

/* True if the first word of @module is a path of the file @name. */
static bool is_module(const char *module, const char *name)
{
	const size_t end = strcspn(module, BLANKS);
	const char *slash = memrchr(module, '/', end), *file = slash ? slash + 1 : module;

	return file + strlen(name) == module + end && !strncmp(file, name, strlen(name));
}

/* A control without "=", such as "required", treats a due password like a success already. */
static void write_control(FILE *out, const char *control)
{
	const char *success = strstr(control, "success");
	const char *key = success ? success : strstr(control, "default");
	char action[16] = "bad";

	if (key)
		(void)sscanf(key, "%*[a-z] = %15s", action);
	if (strchr(control, '='))
		fprintf(out, "[%s new_authtok_reqd=%s]", control, action);
	else
		fputs(control, out);
}

/* PAM refuses everybody if an included file is missing, as one beyond the limit is. */
static void write_include(struct pam_text *c, FILE *out, const char *kind, const char *name)
{
	size_t i = 0;

	while (i < c->count && strcmp(c->included[i], name) != 0)
		i++;
	fprintf(out, "account %s %s/%zu\n", kind, c->dir, i);
	if (i == c->count && i < PAM_TEXT_FILES_MAX)
		snprintf(c->included[c->count++], sizeof(c->included[0]), "%s", name);
}

static void write_rule(struct pam_text *c, FILE *out, char *line)
{
	const char *type = take_word(&line), *control = take_word(&line);
	const char *bare_type = type + (*type == '-'), *module = line + strspn(line, BLANKS);

	if (!*type || !strcasecmp(bare_type, "auth") || !strcasecmp(bare_type, "session") ||
	    !strcasecmp(bare_type, "password"))
		return;
	if (!strcasecmp(type, "@include")) {
		write_include(c, out, "include", control);
	} else if (!strcasecmp(control, "include") || !strcasecmp(control, "substack")) {
		write_include(c, out, control, take_word(&line));
	} else if (is_module(module, "pam_sss.so") && !c->sssd_admits) {
		fputs("account requisite pam_debug.so acct=incomplete\n", out);
	} else {
		/* Other rules may jump over this one, so something must keep its place. */
		if (is_module(module, "pam_faillock.so") ||
		    (is_module(module, "pam_sss.so") && c->sssd_admits(c->data, module)))
			module = "pam_permit.so";
		fprintf(out, "%s ", type);
		write_control(out, control);
		fprintf(out, " %s\n", module);
	}
}

/* Overwrites the comments and empty lines at the start of @text. Returns what follows them. */
static char *clear_gap(char *text)
{
	for (size_t len; (len = strspn(text, " \t\n")) || *text == '#'; text += len) {
		len = len ? len : strcspn(text, "\n");
		memset(text, ' ', len);
	}
	return text;
}

/* Returns the next line of *@text without its comment, and with the lines that continue it. */
static char *take_line(char **text, bool skips_gaps)
{
	char *line = *text;

	for (char *end; (end = strpbrk(*text, "#\n")) && *end == '\n';) {
		char *last = end;

		while (last > *text && strchr(BLANKS, last[-1]))
			last--;
		if (last == *text || last[-1] != '\\')
			break;
		last[-1] = *end = ' ';
		*text = skips_gaps ? clear_gap(end) : end;
	}
	(void)strsep(text, "\n");
	line[strcspn(line, "#")] = '\0';
	return line;
}

void pam_text_adapt(struct pam_text *c, char *text, FILE *out)
{
	while (text)
		write_rule(c, out, take_line(&text, c->skips_gaps));
}
