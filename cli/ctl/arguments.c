/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl: the options of its subcommands, in any place behind them. */
#include "cli/ctl/ctl.h"
#include "common/cleanup.h"
#include <ctype.h>
#include <stddef.h>
#include <string.h>

static const struct option {
	char letter; /* a digit: it has none, and this stands for it in struct subcommand */
	const char *name;
	const char *arg; /* NULL: it is a switch */
	size_t offset;   /* in struct ctl, of a bool or a const char * */
	const char *text;
} options[] = {
	{'j', "json", NULL, offsetof(struct ctl, json), "print JSON, for programs; errors, too"},
	{'a', "all", NULL, offsetof(struct ctl, all), "jobs of all users (root)"},
	{'l', "long", NULL, offsetof(struct ctl, wide), "many columns"},
	{'e', "ended", NULL, offsetof(struct ctl, ended), "detached jobs that have ended"},
	{'c', "cluster", NULL, offsetof(struct ctl, cluster), "jobs of all nodes"},
	{'o', "fields", "FIELDS", offsetof(struct ctl, fields),
	 "these columns, like job,node,pcpu"},
	{'s', "sort", "FIELD", offsetof(struct ctl, sort),
	 "sort by this column; -FIELD: highest first"},
	{'w', "watch", NULL, offsetof(struct ctl, watch), "show it again and again, until q"},
	{'d', "delay", "SECONDS", offsetof(struct ctl, delay), "time between two pictures"},
	{'b', "batch", NULL, offsetof(struct ctl, batch), "print, for scripts"},
	{'n', "count", "N", offsetof(struct ctl, count), "print so many times"},
	{'A', "ascii", NULL, offsetof(struct ctl, ascii), "use ASCII characters alone"},
	{'q', "quiet", NULL, offsetof(struct ctl, quiet), "print nothing when it worked"},
	{'5', "trace", NULL, offsetof(struct ctl, trace), "show what took how long, on each node"},
	{'6', "mode", "MODE", offsetof(struct ctl, mode),
	 "live or stop: whether it runs while memory is copied"},
	{'W', "no-wait", NULL, offsetof(struct ctl, no_wait), "do not wait for the jobs"},
	{'f', "file", "FILE", offsetof(struct ctl, file), "where to write the key"},
	{'1', "address", "ADDRESS", offsetof(struct ctl, address),
	 "at which of its addresses the others reach this machine"},
	{'2', "print-key", NULL, offsetof(struct ctl, print_key),
	 "print the key and all that a new node needs"},
	{'4', "token", NULL, offsetof(struct ctl, token),
	 "ask for a token of 'mosixctl invite' instead of using ssh"},
	{'3', "force", NULL, offsetof(struct ctl, force),
	 "end the jobs that would be in the way; unmount what is in use"},
};

#define OPTIONS (sizeof(options) / sizeof(*options))

/* Arguments that are left to take. */
struct args {
	char **next;
	int count;
};

void ctl_print_options(FILE *out, const struct subcommand *sub)
{
	const char *letters = sub ? sub->options : "jq";

	for (size_t i = 0; i < OPTIONS; i++) {
		const struct option *o = &options[i];
		int n;

		if (!strchr(letters, o->letter))
			continue;
		n = isdigit(o->letter) ? fprintf(out, "      ")
				       : fprintf(out, "  -%c, ", o->letter);
		n += fprintf(out, "--%s%s%s", o->name, o->arg ? " " : "", o->arg ? o->arg : "");
		fprintf(out, "%*s%s\n", n < 24 ? 24 - n : 3, "", o->text);
	}
	fputs("  -?, --help            explain the command\n", out);
	if (!sub)
		fputs("  -V, --version         the version of this program\n", out);
}

static const struct option *find_letter(const struct subcommand *sub, char letter)
{
	for (size_t i = 0; i < OPTIONS && !isdigit(letter); i++)
		if (options[i].letter == letter && strchr(sub->options, letter))
			return &options[i];
	return NULL;
}

static const struct option *find_name(const struct subcommand *sub, const char *name, size_t len)
{
	for (size_t i = 0; i < OPTIONS; i++)
		if (strlen(options[i].name) == len && !memcmp(options[i].name, name, len) &&
		    strchr(sub->options, options[i].letter))
			return &options[i];
	return NULL;
}

/* @value: what stands right behind the option, NULL if nothing does. */
static int set(struct ctl *ctl, const struct option *o, const char *value, struct args *a)
{
	char *field = (char *)ctl + o->offset;

	if (!o->arg) {
		*(bool *)field = true;
		return 0;
	}
	if (!value && a->count) {
		value = *a->next++;
		a->count--;
	}
	if (!value)
		return ctl_usage("--%s needs a %s", o->name,
				 strcmp(o->arg, "FILE") ? "value" : "file name");
	*(const char **)field = value;
	return 0;
}

static int unknown(const struct subcommand *sub, const char *arg)
{
	_cleanup_free_ char *word = strndup(arg, strcspn(arg, "="));
	struct guess g = {.word = word ? word + 2 : ""};

	for (size_t i = 0; i < OPTIONS && word && !strncmp(word, "--", 2); i++)
		if (strchr(sub->options, options[i].letter))
			guess_try(&g, options[i].name);
	if (g.best)
		return ctl_usage("%s does not know the option '%s'; did you mean '--%s'?",
				 sub->name, arg, g.best);
	return ctl_usage("%s does not know the option '%s'", sub->name, arg);
}

static int take_long(struct ctl *ctl, const struct subcommand *sub, const char *arg, struct args *a)
{
	const char *equals = strchr(arg, '=');
	const struct option *o;

	o = find_name(sub, arg + 2, equals ? (size_t)(equals - arg) - 2 : strlen(arg + 2));
	if (!o || (equals && !o->arg))
		return unknown(sub, arg);
	return set(ctl, o, equals ? equals + 1 : NULL, a);
}

/* One letter or several; the value of the last one may follow at once. */
static int take_letters(struct ctl *ctl, const struct subcommand *sub, const char *arg,
			struct args *a)
{
	for (const char *p = arg + 1; *p; p++) {
		const struct option *o = find_letter(sub, *p);

		if (!o)
			return unknown(sub, arg);
		if (o->arg)
			return set(ctl, o, p[1] ? p + 1 : NULL, a);
		set(ctl, o, NULL, a);
	}
	return 0;
}

int ctl_take_options(struct ctl *ctl, const struct subcommand *sub, int argc, char **argv)
{
	struct args a = {.next = argv, .count = argc};
	bool only_args = false;
	int r = 0;

	while (a.count && !r) {
		char *arg = *a.next++;

		a.count--;
		if (!only_args && !strcmp(arg, "--"))
			only_args = true;
		else if (!only_args && !strncmp(arg, "--", 2))
			r = take_long(ctl, sub, arg, &a);
		else if (!only_args && arg[0] == '-' && arg[1] && sub->run != ctl_kill)
			r = take_letters(ctl, sub, arg, &a);
		else
			ctl->argv[ctl->argc++] = arg;
	}
	return r;
}

static bool has_json_letter(const struct subcommand *sub, const char *letters)
{
	for (; *letters; letters++) {
		const struct option *o = find_letter(sub, *letters);

		if (*letters == 'j')
			return true;
		/* The rest is its value. */
		if (o && o->arg)
			return false;
	}
	return false;
}

bool ctl_asks_for_json(const struct subcommand *sub, int argc, char **argv)
{
	if (sub && !strchr(sub->options, 'j'))
		return false;
	for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (!strcmp(argv[i], "--json"))
			return true;
		if (argv[i][0] != '-' || argv[i][1] == '-')
			continue;
		if (sub ? has_json_letter(sub, argv[i] + 1) : !strcmp(argv[i], "-j"))
			return true;
	}
	return false;
}
