/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What all of Slurm's commands share; see command.h. */
#include "cli/slurm/command.h"

#include <getopt.h>
#include <stdio.h>
#include <sys/param.h>

#include "cli/base/human.h"
#include "cli/base/node_list.h"
#include "cli/slurm/values.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/version.h"

#define FIRST_KEY 256 /* of long options */
#define EXIT_SYNTAX 255

static void __attribute__((format(printf, 2, 0))) report(const char *kind, const char *fmt,
							 va_list ap)
{
	_cleanup_free_ char *text = human_vsafe(fmt, ap);

	fflush(stdout);
	fprintf(stderr, "%s: %s%s\n", program_invocation_short_name, kind,
		text ? text : "out of memory");
}

void say(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	report("", fmt, ap);
	va_end(ap);
}

void fail(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	report("error: ", fmt, ap);
	va_end(ap);
	exit(EXIT_FAILURE);
}

void fail_syntax(const char *fmt, ...)
{
	const char *name = program_invocation_short_name;
	va_list ap;

	va_start(ap, fmt);
	report("error: ", fmt, ap);
	va_end(ap);
	exit(!strcmp(name, "sbatch") || !strcmp(name, "srun") ? EXIT_SYNTAX : EXIT_FAILURE);
}

void *keep(void *memory)
{
	static size_t count, capacity;
	static void **kept;

	if (!memory || ARRAY_APPEND(kept, capacity, count, memory) < 0)
		fail("out of memory");
	return memory;
}

char *text_of(const char *fmt, ...)
{
	char *text;
	va_list ap;

	va_start(ap, fmt);
	if (vasprintf(&text, fmt, ap) < 0)
		text = NULL;
	va_end(ap);
	return keep(text);
}

void set_variable(const char *name, const char *fmt, ...)
{
	char *text;
	va_list ap;

	va_start(ap, fmt);
	if (vasprintf(&text, fmt, ap) < 0)
		text = NULL;
	va_end(ap);
	if (!text || setenv(name, text, true) < 0)
		fail("cannot set the variable '%s': %s", name, strerror(errno));
	free(text);
}

uint32_t variable_number(const char *name)
{
	const char *text = getenv(name);
	const int64_t n = text ? number_parse(text, 0, UINT32_MAX) : 0;

	return n < 0 ? 0 : (uint32_t)n;
}

/* ------------------------------------------------------------------ options */

[[noreturn]] static void print_help(const struct slurm_option *table, size_t count)
{
	static const char *const endings[] = {"", "=VALUE", "=LIST", "[=VALUE]"};

	printf("Usage: %s [OPTION...] ...\nStands in for Slurm's command on a MOSIX cluster, with "
	       "these options:\n\n",
	       program_invocation_short_name);
	for (const struct slurm_option *o = table; o < table + count; o++)
		if (!o->ignored)
			printf("  %s --%s%s\n", o->letter ? text_of("-%c,", o->letter) : "   ",
			       o->name, endings[o->kind]);
	puts("\nSee mosix-slurm(1).");
	exit(fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

[[noreturn]] static void refuse_option(int key, char **argv, const char *where)
{
	const char *word = argv[optind - 1];
	const char *name = optopt > 0 && optopt < FIRST_KEY
				   ? text_of("-%c", optopt)
				   : text_of("%.*s", (int)strcspn(word, "="), word);

	if (key == ':')
		fail_syntax("%sthe option %s needs a value", where, name);
	if (optopt >= FIRST_KEY)
		fail_syntax("%sthe option %s takes no value", where, name);
	fail_syntax("%sMOSIX does not have the option %s; --help lists those that it has", where,
		    name);
}

int options_read(const struct slurm_option *table, size_t count, int argc, char **argv,
		 bool in_order, const char *where, char **values)
{
	static const int arguments[] = {no_argument, required_argument, required_argument,
					optional_argument};
	struct option *names = keep(calloc(count + 3, sizeof(*names)));
	char *letters = keep(calloc(3 * count + 4, 1));
	char *end = stpcpy(letters, in_order ? "+:V" : ":V");
	int key;

	for (size_t i = 0; i < count; i++) {
		names[i] = (struct option){table[i].name, arguments[table[i].kind], NULL,
					   FIRST_KEY + (int)i};
		if (table[i].letter)
			*end++ = table[i].letter;
		if (table[i].letter && table[i].kind != OPTION_FLAG)
			end = stpcpy(end, table[i].kind == OPTION_OPTIONAL ? "::" : ":");
	}
	names[count] = (struct option){"help", no_argument, NULL, 1};
	names[count + 1] = (struct option){"version", no_argument, NULL, 'V'};
	optind = 0;
	while ((key = getopt_long(argc, argv, letters, names, NULL)) >= 0) {
		size_t i = 0;

		if (key == 1)
			print_help(table, count);
		if (key == 'V') {
			printf("%s (MOSIX) %s\n", program_invocation_short_name, MOSIX_VERSION);
			exit(fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
		}
		while (i < count && key != names[i].val && key != table[i].letter)
			i++;
		if (i == count)
			refuse_option(key, argv, where);
		if (table[i].kind == OPTION_LIST && values[i])
			values[i] = text_of("%s,%s", values[i], optarg);
		else
			values[i] = text_of("%s", optarg ? optarg : "");
	}
	return optind;
}

void options_warn(const struct slurm_option *table, size_t count, char *const *values)
{
	for (size_t i = 0; i < count; i++)
		if (values[i] && table[i].ignored)
			say("warning: --%s is ignored: %s", table[i].name, table[i].ignored);
}

void options_read_all(const struct slurm_option *table, size_t count, int argc, char **argv,
		      char **values)
{
	const int first = options_read(table, count, argc, argv, false, "", values);

	if (first < argc)
		fail("'%s' is no option; see --help", argv[first]);
	options_warn(table, count, values);
}

/* ------------------------------------------------------------------ the cluster */

char **hosts_of(const char *list, size_t *ret_count)
{
	char *text = NULL, **hosts;
	size_t size, count = 0;
	FILE *f = keep(open_memstream(&text, &size));

	if (!hosts_write(f, list) || fclose(f) != 0)
		fail("'%.100s' is no list of up to %d nodes; write it like n1,n[3-5]", list,
		     HOSTS_MAX);
	keep(text);
	hosts = keep(calloc(size / 2 + 1, sizeof(*hosts)));
	while (text && *text)
		hosts[count++] = strsep(&text, "\n");
	*ret_count = count;
	return hosts;
}

struct chan *daemon_connection(void)
{
	static struct chan *connection;
	struct err e;

	if (!connection && client_connect(&connection, &e) < 0)
		fail("%s", e.text);
	return connection;
}

int daemon_ask(const Mosix__Request *q, const Mosix__Reply **ret, struct err *e)
{
	Mosix__Reply *m;
	const int r = client_ask(daemon_connection(), q, NULL, NULL, &m, e);

	if (r < 0)
		return r;
	keep(m);
	if (ret)
		*ret = m;
	return 0;
}

const Mosix__Reply *cluster_nodes(void)
{
	const Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_NODES);
	static const Mosix__Reply *nodes;
	struct err e;

	if (!nodes && daemon_ask(&q, &nodes, &e) < 0)
		fail("%s", e.text);
	return nodes;
}

const char *cluster_node_name(uint32_t node)
{
	static char number[16];

	return client_node_name(cluster_nodes(), node, number, sizeof(number));
}

uint32_t *cluster_find_nodes(const char *list, size_t *ret_count)
{
	size_t count;
	char **hosts = hosts_of(list, &count);
	uint32_t *nodes = keep(calloc(count + 1, sizeof(*nodes)));

	*ret_count = 0;
	for (size_t i = 0; i < count; i++) {
		const Mosix__NodeRow *row = node_find(cluster_nodes(), hosts[i]);

		if (!row)
			fail("there is no node %s; 'sinfo -N' lists the nodes", hosts[i]);
		if (!array_has_id(nodes, *ret_count, row->node))
			nodes[(*ret_count)++] = row->node;
	}
	return nodes;
}

uint32_t cluster_node_cpus(const Mosix__NodeRow *row)
{
	return row->load ? howmany(row->load->cpus, 1000) : 0;
}
