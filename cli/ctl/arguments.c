/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses the options of mosixctl's subcommands, which may stand anywhere after the subcommand's
 * name, and prints them for --help. One table lists all options; each subcommand names those that
 * it accepts.
 */
#include "cli/ctl/arguments.h"

#include <ctype.h>
#include <stddef.h>
#include <string.h>

#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/guess.h"
#include "common/array.h"
#include "common/cleanup.h"

#define FOLLOW '!' /* its short option is -f, which also stands for --file */

static const struct option {
	char letter; /* unless a letter: no short option, only an ID for struct subcommand */
	const char *name;
	const char *arg; /* NULL: the option takes no value */
	size_t offset;   /* of a bool or a const char * in struct ctl */
	const char *text;
} options[] = {
	{'j', "json", NULL, offsetof(struct ctl, json), "print results and errors as JSON"},
	{'a', "all", NULL, offsetof(struct ctl, all), "include the jobs of all users (root)"},
	{'l', "long", NULL, offsetof(struct ctl, wide), "show more columns"},
	{'e', "ended", NULL, offsetof(struct ctl, ended), "list detached jobs that have ended"},
	{'c', "cluster", NULL, offsetof(struct ctl, cluster), "list the jobs of all nodes"},
	{'t', "tree", NULL, offsetof(struct ctl, tree), "list the children of jobs with --spread"},
	{'<', "waiting", NULL, offsetof(struct ctl, waiting),
	 "choose the jobs that wait in the queue"},
	{'=', "name", "PATTERN", offsetof(struct ctl, name),
	 "choose the jobs with this name, like 'fit-*'"},
	{'@', "user", "USER", offsetof(struct ctl, user), "choose the jobs of this user (root)"},
	{'>', "max-waiting", "N", offsetof(struct ctl, queued),
	 "list at most N waiting jobs of each home"},
	{'#', "last", "N", offsetof(struct ctl, last), "list the last N moves (default 64)"},
	{'%', "history", NULL, offsetof(struct ctl, history),
	 "with --json: add the last ten minutes"},
	{'p', "port", "PORT", offsetof(struct ctl, port),
	 "listen on this port instead of a free one"},
	{'o', "fields", "FIELDS", offsetof(struct ctl, fields),
	 "show these columns, like job,node,pcpu"},
	{'s', "sort", "FIELD", offsetof(struct ctl, sort),
	 "sort by this column; -FIELD: highest first"},
	{'w', "watch", NULL, offsetof(struct ctl, watch), "refresh the list until you press q"},
	{'d', "delay", "SECONDS", offsetof(struct ctl, delay), "set the time between updates"},
	{'b', "batch", NULL, offsetof(struct ctl, batch), "print plain text for scripts"},
	{'n', "count", "N", offsetof(struct ctl, count), "print N updates, then exit"},
	{'A', "ascii", NULL, offsetof(struct ctl, ascii), "use only ASCII characters"},
	{'q', "quiet", NULL, offsetof(struct ctl, quiet), "print nothing on success"},
	{'5', "trace", NULL, offsetof(struct ctl, trace),
	 "show how long each step took on each node"},
	{'6', "mode", "MODE", offsetof(struct ctl, mode),
	 "live: run the job while memory is copied; stop: do not"},
	{'7', "openmetrics", NULL, offsetof(struct ctl, openmetrics),
	 "use the format OpenMetrics 1.0"},
	{'8', "verify", NULL, offsetof(struct ctl, verify), "say whether FILE would restore now"},
	{'0', "roll-back", NULL, offsetof(struct ctl, roll_back),
	 "give the job's open files their saved contents"},
	{'^', "overwrite", NULL, offsetof(struct ctl, overwrite),
	 "recover the job even if its files have changed"},
	{'9', "info", NULL, offsetof(struct ctl, info), "show what FILE holds"},
	{'B', "by", "KEYS", offsetof(struct ctl, by),
	 "sum by user, node, and hour, day, week or month"},
	{'S', "since", "TIME", offsetof(struct ctl, since),
	 "leave out jobs that ended before TIME"},
	{'U', "until", "TIME", offsetof(struct ctl, until), "leave out jobs that ended after TIME"},
	{'+', "now", NULL, offsetof(struct ctl, now), "show how much of each node each user holds"},
	{':', "time-limit", "TIME", offsetof(struct ctl, time_limit),
	 "end the job when it has run this long; none lifts the limit"},
	{'m', "memory", "SIZE", offsetof(struct ctl, memory), "memory that the job will need"},
	{'*', "at-once", "N", offsetof(struct ctl, at_once),
	 "run at most N tasks of the array at a time; 0: all"},
	{'&', "checkpoint-every", "TIME", offsetof(struct ctl, interval),
	 "save the job this often"},
	{'W', "no-wait", NULL, offsetof(struct ctl, no_wait), "do not wait for the jobs"},
	{'f', "file", "FILE", offsetof(struct ctl, file), "write the key to FILE"},
	{FOLLOW, "follow", NULL, offsetof(struct ctl, follow),
	 "go on printing until the job has ended"},
	{'1', "address", "ADDRESS", offsetof(struct ctl, address),
	 "the address at which other nodes reach this machine"},
	{'2', "print-key", NULL, offsetof(struct ctl, print_key),
	 "print the cluster key and settings for a new node"},
	{'4', "token", NULL, offsetof(struct ctl, token),
	 "use a token from 'mosixctl invite' instead of ssh"},
	{'3', "force", NULL, offsetof(struct ctl, force),
	 "kill jobs that prevent leaving; unmount /mfs even if busy"},
};

#define OPTIONS ARRAY_SIZE(options)

/* The arguments that are not parsed yet. */
struct args {
	char **next;
	int count;
};

/* Returns 0 if the option has only a long name. */
static char short_letter(const struct option *o)
{
	if (o->letter == FOLLOW)
		return 'f';
	return (char)(isalpha(o->letter) ? o->letter : 0);
}

void ctl_print_options(FILE *out, const struct subcommand *sub)
{
	const char *letters = sub ? sub->options : "jq";

	for (size_t i = 0; i < OPTIONS; i++) {
		const struct option *o = &options[i];
		int n;

		if (!strchr(letters, o->letter))
			continue;
		n = !short_letter(o) ? fprintf(out, "      ")
				     : fprintf(out, "  -%c, ", short_letter(o));
		n += fprintf(out, "--%s%s%s", o->name, o->arg ? " " : "", o->arg ? o->arg : "");
		fprintf(out, "%*s%s\n", n < 24 ? 24 - n : 3, "", o->text);
	}
	fputs("  -?, --help            explain the command\n", out);
	if (!sub)
		fputs("  -V, --version         print the version\n", out);
}

static const struct option *find_letter(const struct subcommand *sub, char letter)
{
	for (size_t i = 0; i < OPTIONS && isalpha((unsigned char)letter); i++)
		if (short_letter(&options[i]) == letter && strchr(sub->options, options[i].letter))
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

/*
 * Stores an option in @ctl. @value is the value attached to the option; if it is NULL, an option
 * that needs a value takes the next argument.
 */
static int set_option(struct ctl *ctl, const struct option *o, const char *value, struct args *a)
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

static int unknown_option(const struct subcommand *sub, const char *arg)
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

static int parse_long_option(struct ctl *ctl, const struct subcommand *sub, const char *arg,
			     struct args *a)
{
	const char *equals = strchr(arg, '=');
	const struct option *o;

	o = find_name(sub, arg + 2, equals ? (size_t)(equals - arg) - 2 : strlen(arg + 2));
	if (!o || (equals && !o->arg))
		return unknown_option(sub, arg);
	return set_option(ctl, o, equals ? equals + 1 : NULL, a);
}

/* Parses one or more short options. The value of the last one may be attached to it. */
static int parse_short_options(struct ctl *ctl, const struct subcommand *sub, const char *arg,
			       struct args *a)
{
	for (const char *p = arg + 1; *p; p++) {
		const struct option *o = find_letter(sub, *p);

		if (!o)
			return unknown_option(sub, arg);
		if (o->arg)
			return set_option(ctl, o, p[1] ? p + 1 : NULL, a);
		set_option(ctl, o, NULL, a);
	}
	return 0;
}

/* A signal and a negative priority begin with a dash too. */
static bool is_short_option(const struct subcommand *sub, const char *arg)
{
	if (arg[0] != '-' || !arg[1] || sub->run == ctl_kill)
		return false;
	return sub->run != ctl_priority || !isdigit((unsigned char)arg[1]);
}

int ctl_parse_options(struct ctl *ctl, const struct subcommand *sub, int argc, char **argv)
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
			r = parse_long_option(ctl, sub, arg, &a);
		else if (!only_args && is_short_option(sub, arg))
			r = parse_short_options(ctl, sub, arg, &a);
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
		/* The remaining letters are this option's value. */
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
