/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sorts the words of the command line; see run_options.h. */
#include "cli/batch/run_options.h"

#include <string.h>

#include "cli/run/command/options.h"
#include "common/array.h"

/* A name with "=" takes a value. */
static const char *const names[] = {
	"spread",         "wide",      "send=",     "home",       "lock",
	"resident",       "scratch",   "cpu-bound", "io-bound",   "class=",
	"no-tether",      "own-ipc",   "home-shm",  "own-shm",    "wait-all",
	"renumber-files", "net",       "no-net",    "home-port=", "checkpoint-every=",
	"keep-files=",    "roll-back", "overwrite", "recover",
};

/* Returns the number of words of such an option that begins with @word, or 0. */
static int run_option_words(const char *word)
{
	const size_t len = strcspn(word, "=");

	for (size_t i = 0; !strncmp(word, "--", 2) && i < ARRAY_SIZE(names); i++)
		if (strcspn(names[i], "=") == len - 2 && !strncmp(names[i], word + 2, len - 2))
			return 1 + (names[i][len - 2] && !word[len]);
	return 0;
}

/* True if an option with a value has the letter @key, or a name that begins with @name. */
static bool takes_value(const struct argp *p, int key, const char *name)
{
	for (const struct argp_option *o = p->options; o->name || o->key || o->doc; o++)
		if (o->arg &&
		    (name ? o->name && !strncmp(o->name, name, strlen(name)) : o->key == key))
			return true;
	return p->children && takes_value(p->children[0].argp, key, name);
}

static int own_option_words(const struct argp *own, const char *word)
{
	if (!strncmp(word, "--", 2))
		return 1 + takes_value(own, 0, word + 2);
	for (const char *p = word + 1; *word == '-' && *p; p++)
		if (takes_value(own, *p, NULL))
			return 1 + !p[1];
	return 1;
}

int run_options_take(const struct argp *own, int *argc, char **argv, char **ret)
{
	int kept = 1, taken = 0;

	for (int i = 1; i < *argc;) {
		const int of_run = run_option_words(argv[i]);
		int words = of_run ? of_run : own_option_words(own, argv[i]);

		if (i + of_run > *argc)
			argp_failure(NULL, RUN_EXIT_FAILED, 0, "option '%s' requires an argument",
				     argv[i]);
		if (!strcmp(argv[i], "--"))
			words = *argc;
		for (; words && i < *argc; words--, i++) {
			if (of_run)
				ret[taken++] = argv[i];
			else
				argv[kept++] = argv[i];
		}
	}
	argv[kept] = NULL;
	*argc = kept;
	return taken;
}
