/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes values in Slurm's notation; see values.h. */
#include "cli/slurm/values.h"

#include <strings.h>
#include <sys/param.h>

#include "cli/base/queue_options.h"
#include "common/number.h"

#define HOST_BYTES_MAX 255
#define PADDING_MAX 10

uint64_t id_take(const char **text)
{
	uint64_t id;

	return number_take(text, 10, &id) ? job_of_id(id) : 0;
}

bool range_take(const char **text, uint32_t *ret_first, uint32_t *ret_last)
{
	uint64_t first, last;

	if (!number_take(text, 10, &first))
		return false;
	last = first;
	if (**text == '-') {
		++*text;
		if (!number_take(text, 10, &last))
			return false;
	}
	*ret_first = (uint32_t)first;
	*ret_last = (uint32_t)last;
	return first <= last && last <= UINT32_MAX;
}

int64_t time_limit_parse(const char *text)
{
	const int64_t minutes = number_parse(text, 0, INT32_MAX / 60);
	const double seconds = queue_clock_time_seconds(text);

	if (minutes >= 0)
		return minutes * 60;
	if (!strcasecmp(text, "unlimited") || !strcasecmp(text, "infinite") ||
	    !strcmp(text, "-1") || (*text == '0' && !text[strspn(text, "0:-")]))
		return 0;
	return seconds >= 1 && seconds <= INT32_MAX ? roundup((int64_t)seconds, 60) : -1;
}

/* Writes the hosts of the first element of @rest, each after the @len bytes in @name. */
static bool write_element(FILE *f, char *name, size_t len, const char *rest, unsigned int *left)
{
	const size_t plain = strcspn(rest, "[], \n");
	const char *close;

	if (len + plain > HOST_BYTES_MAX)
		return false;
	memcpy(name + len, rest, plain);
	len += plain;
	rest += plain;
	if (*rest != '[')
		return *rest != ']' && (*left)-- && fprintf(f, "%.*s\n", (int)len, name) > 0;
	close = strchr(rest, ']');
	while (close && rest < close) {
		const size_t width = strspn(++rest, "0123456789");
		uint32_t first, last;

		if (width > PADDING_MAX || !range_take(&rest, &first, &last) ||
		    (*rest != ',' && rest != close))
			return false;
		for (uint64_t i = first; i <= last; i++) {
			const int n = snprintf(name + len, PADDING_MAX + 1, "%0*u", (int)width,
					       (uint32_t)i);

			if (!write_element(f, name, len + (size_t)n, close + 1, left))
				return false;
		}
	}
	return close;
}

bool hosts_write(FILE *f, const char *list)
{
	char name[HOST_BYTES_MAX + PADDING_MAX + 1];
	unsigned int left = HOSTS_MAX;

	while (*(list += strspn(list, ", \n"))) {
		if (!write_element(f, name, 0, list, &left))
			return false;
		while (*(list += strcspn(list, "[, \n")) == '[')
			list = strchrnul(list, ']');
	}
	return true;
}

static bool write_pattern(FILE *f, char letter, int width, const struct name_facts *facts)
{
	switch (letter) {
	case 'A':
		return fprintf(f, "%0*llu", width, facts->array_id ? facts->array_id : facts->id);
	case 'a': /* Slurm's "no value" */
		return fprintf(f, "%0*u", width, facts->array_id ? facts->index : UINT32_MAX - 1);
	case 'J':
		fprintf(f, "%0*llu", width, facts->id);
		return !facts->step || fprintf(f, ".%s", facts->step);
	case 'j':
		return fprintf(f, "%0*llu", width, facts->id);
	case 'n':
		return fprintf(f, "%0*u", width, facts->node);
	case 't':
		return fprintf(f, "%0*u", width, facts->task);
	case 's':
		return fputs(facts->step ? facts->step : "batch", f) >= 0;
	case 'N':
		return fputs(facts->host, f) >= 0;
	case 'u':
		return fputs(facts->user, f) >= 0;
	case 'x':
		return fputs(facts->job_name, f) >= 0;
	case '%':
		return fputc('%', f) >= 0;
	default:
		return false;
	}
}

void file_name_write(FILE *f, const char *pattern, const struct name_facts *facts)
{
	const bool is_literal = strchr(pattern, '\\');

	for (const char *p = pattern; *p; p++) {
		const char *letter = p + 1;
		uint64_t width = 0;

		if (*p == '%' && !is_literal) {
			(void)number_take(&letter, 10, &width);
			if (write_pattern(f, *letter, (int)MIN(width, PADDING_MAX), facts)) {
				p = letter;
				continue;
			}
		}
		if (*p != '\\')
			fputc(*p, f);
	}
}
