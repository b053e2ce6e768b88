/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the environment of make and of its children under mosix-make; see environment.h. */
#include "cli/make/environment.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define PRELOAD "LD_PRELOAD="
#define FLAGS "MAKEFLAGS="

static bool starts_with(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

static const char *env_value(char *const env[], const char *name)
{
	size_t len = strlen(name);

	for (; *env; env++)
		if (!strncmp(*env, name, len) && (*env)[len] == '=')
			return *env + len + 1;
	return NULL;
}

/*
 * Writes "LD_PRELOAD=" and the entries of @list other than @own; if @loaded, @own comes first.
 * Returns the end of the string.
 */
static char *write_preload(char *to, const char *list, const char *own, bool loaded)
{
	size_t own_len = strlen(own);
	char *begin;

	to = begin = stpcpy(to, PRELOAD);
	if (loaded)
		to = stpcpy(to, own);
	while (*list) {
		size_t len = strcspn(list, ": ");

		if (len && (len != own_len || memcmp(list, own, len) != 0)) {
			if (to > begin)
				*to++ = ':';
			to = mempcpy(to, list, len);
		}
		list += len + (list[len] != '\0');
	}
	*to = '\0';
	return to;
}

static bool is_jobserver(const char *flag)
{
	return starts_with(flag, "-j") || starts_with(flag, "--jobserver-");
}

/*
 * Writes "MAKEFLAGS=" and @flags without the jobserver options. Copies everything after " -- "
 * unchanged: variable assignments follow there, and they may contain anything.
 */
static char *write_flags(char *to, const char *flags)
{
	to = stpcpy(to, FLAGS);
	while (*flags) {
		size_t space = strspn(flags, " "), len = strcspn(flags + space, " ");

		if (len == 2 && starts_with(flags + space, "--"))
			return stpcpy(to, flags);
		if (!is_jobserver(flags + space))
			to = mempcpy(to, flags, space + len);
		flags += space + len;
	}
	*to = '\0';
	return to;
}

struct copy {
	char **env;
	size_t count;
	char *text; /* free space for changed strings */
	const char *own;
	unsigned int how; /* MAKE_ENV_ flags */
};

static void copy_preload(struct copy *c, const char *list)
{
	char *begin = c->text;

	c->text = write_preload(c->text, list, c->own, c->how & MAKE_ENV_LOADED) + 1;
	if (begin[strlen(PRELOAD)])
		c->env[c->count++] = begin;
}

static void copy_variable(struct copy *c, char *var)
{
	if (c->own && starts_with(var, PRELOAD) && c->how & (MAKE_ENV_LOADED | MAKE_ENV_UNLOADED))
		return; /* copy_preload() has already added it */
	if (c->how & MAKE_ENV_CLEAN && starts_with(var, MAKE_ENV_PREFIX))
		return;
	if (c->how & MAKE_ENV_NO_JOBSERVER && starts_with(var, FLAGS)) {
		c->env[c->count++] = c->text;
		c->text = write_flags(c->text, var + strlen(FLAGS)) + 1;
		return;
	}
	c->env[c->count++] = var;
}

char **make_env_copy(char *const env[], unsigned int how)
{
	struct copy c = {.how = how, .own = env_value(env, MAKE_ENV_PRELOAD)};
	const char *list = env_value(env, "LD_PRELOAD"), *flags = env_value(env, "MAKEFLAGS");
	size_t n = 0, room = sizeof(PRELOAD) + sizeof(FLAGS) + 8;

	while (env[n])
		n++;
	room += (list ? strlen(list) : 0) + (flags ? strlen(flags) : 0);
	room += c.own ? strlen(c.own) : 0;
	c.env = malloc((n + 2) * sizeof(*c.env) + room);
	if (!c.env)
		return NULL;
	c.text = (char *)(c.env + n + 2);
	if (c.own && how & (MAKE_ENV_LOADED | MAKE_ENV_UNLOADED))
		copy_preload(&c, list ? list : "");
	for (; *env; env++)
		copy_variable(&c, *env);
	c.env[c.count] = NULL;
	return c.env;
}
