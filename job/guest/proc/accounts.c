/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has mosix-accounts read the job's own /proc, and merges such texts; see accounts.h. */
#include "job/guest/proc/accounts.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "ckpt/time/clock_shim.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/word_list.h"
#include "job/guest/inspector.h"

constexpr size_t ORDERS_MAX = 64;
constexpr double ANSWER_SECONDS = 10;

/* The fields of stat, as proc_pid_stat(5) numbers them. */
enum { STATE = 3, PARENT = 4, FAULTS = 10, TIMES = 14, THREADS = 20, SIZE = 23, RESIDENT = 24 };

struct answer {
	struct process_answer head;
	size_t length;
	uint8_t contents[32 << 10];
};

static struct {
	struct daemon_connection *daemon;
	struct inspector inspector;
	struct order {
		struct process_query query;
		uint64_t asker, serial;
		uint32_t asker_gen;
	} orders[ORDERS_MAX]; /* a ring; the inspector has the first */
	size_t first, count;
} accounts;

static bool is_file(unsigned int file, const char *name)
{
	return strcmp(process_files[file].name, name) == 0;
}

bool accounts_are_merged(unsigned int file)
{
	return is_file(file, "stat") || is_file(file, "status");
}

bool accounts_are_private(unsigned int file)
{
	return process_files[file].is_account && !accounts_are_merged(file) &&
	       !is_file(file, "statm");
}

/* ------------------------------------------------------------------ the real process */

/* The inspector may look at each process. Root owns the files of one that the user may not. */
static int read_account(const struct job_copy *c, const void *question, void *answer)
{
	static struct fd_link proc;
	const struct process_query *q = question;
	struct answer *ret = answer;
	struct packer p = packer_on(ret->contents, sizeof(ret->contents));

	proc = fd_link(c->proc);
	proc_use_directory(proc.s);
	ret->head = processes_read(q, &p);
	ret->head.is_real = q->wants_real;
	if (!ret->head.error && p.failed)
		ret->head.error = EFBIG;
	if (!ret->head.error && accounts_are_private(q->file) && ret->head.uid != c->spec->uid &&
	    c->spec->uid)
		ret->head.error = EACCES;
	ret->length = ret->head.error ? 0 : p.len;
	if (q->wants_real && c->gen > 1 && is_file(q->file, "stat"))
		clock_shim_read_ticks((pid_t)q->pid, ret->head.earlier_ticks);
	return 0;
}

static void ask_inspector(void);

static void on_account(void *unused, void *answer)
{
	const struct order *o = &accounts.orders[accounts.first];
	Mosix__NameLookup m = MOSIX__NAME_LOOKUP__INIT;
	const struct answer *a = answer;
	struct packer p = {};

	if (a && a->length <= sizeof(a->contents)) {
		pack_raw(&p, &a->head, sizeof(a->head));
		pack_raw(&p, a->contents, a->length);
	}
	m.has_job = m.has_gen = m.has_serial = m.has_data = m.has_kind = true;
	m.has_asker = m.has_asker_gen = true;
	m.job = accounts.inspector.copy->job;
	m.gen = accounts.inspector.copy->gen;
	m.kind = MOSIX__LOOKUP_KIND__LOOKUP_ACCOUNT;
	m.asker = o->asker;
	m.asker_gen = o->asker_gen;
	m.serial = o->serial;
	m.data = (ProtobufCBinaryData){p.len, p.data};
	if (p.len && !p.failed)
		daemon_send(accounts.daemon, MOSIX__MSG_TYPE__MSG_NAME_REQUEST, &m.base);
	free(p.data);
	accounts.first = (accounts.first + 1) % ORDERS_MAX;
	accounts.count--;
	ask_inspector();
}

static void ask_inspector(void)
{
	static const struct inspection kind = {"mosix-accounts", read_account,
					       sizeof(struct process_query), sizeof(struct answer),
					       INSPECTOR_READS};

	if (accounts.count && !inspector_is_busy(&accounts.inspector))
		inspector_ask(&accounts.inspector, &kind, &accounts.orders[accounts.first].query,
			      ANSWER_SECONDS, on_account);
}

void accounts_take_order(const struct job_copy *copy, struct daemon_connection *daemon,
			 const Mosix__NameLookup *m)
{
	struct order o = {.asker = m->asker, .serial = m->serial, .asker_gen = m->asker_gen};

	if (copy->proc < 0 || accounts.count == ORDERS_MAX ||
	    !processes_parse(m->data.data, m->data.len, &o.query) || !o.query.pid)
		return;
	accounts.daemon = daemon;
	accounts.inspector.copy = copy;
	accounts.orders[(accounts.first + accounts.count++) % ORDERS_MAX] = o;
	ask_inspector();
}

/* ------------------------------------------------------------------ the asker */

static bool is_real_field(int field, const struct account *real)
{
	return field == STATE || (field == PARENT && real->has_parent) ||
	       (field >= FAULTS && field < TIMES + (int)PROCESS_TIMES) || field == THREADS ||
	       field == SIZE || field == RESIDENT;
}

/* Each field after the name begins with a space. */
static const char *skip_name(const char *stat)
{
	const char *end = strrchr(stat, ')');

	return end ? end + 1 : stat + strlen(stat);
}

static void merge_stat(const char *text, const struct account *real, struct packer *ret)
{
	const char *rest = skip_name(text), *other = skip_name(real->text);

	pack_raw(ret, text, (size_t)(rest - text));
	for (int field = STATE; field <= RESIDENT && *rest && *other; field++) {
		const size_t rest_length = 1 + strcspn(rest + 1, " ");
		const size_t other_length = 1 + strcspn(other + 1, " ");
		char sum[32] = "";

		if (field >= TIMES && field < TIMES + (int)PROCESS_TIMES)
			pack_raw(ret, sum,
				 (size_t)snprintf(sum, sizeof(sum), " %" PRIu64,
						  number_after(other, " ", 10) +
							  real->earlier_ticks[field - TIMES]));
		else if (is_real_field(field, real))
			pack_raw(ret, other, other_length);
		else
			pack_raw(ret, rest, rest_length);
		rest += rest_length;
		other += other_length;
	}
	pack_raw(ret, rest, strlen(rest));
}

static size_t line_length(const char *line)
{
	const size_t length = strcspn(line, "\n");

	return length + (line[length] != '\0');
}

static void merge_status(const char *line, const struct account *real, struct packer *ret)
{
	static const char *const keys[] = {"PPid:", "State:", "Vm", "Rss", "Threads:", nullptr};

	for (; *line; line += line_length(line)) {
		const char *found = "";

		if (word_list_has_prefix_of(keys + !real->has_parent, line))
			found = real->text;
		while (*found && strncmp(found, line, strcspn(line, ":") + 1) != 0)
			found += line_length(found);
		found = *found ? found : line;
		pack_raw(ret, found, line_length(found));
	}
}

void accounts_merge(unsigned int file, const char *of_stand_in, const struct account *real,
		    struct packer *ret)
{
	(is_file(file, "stat") ? merge_stat : merge_status)(of_stand_in, real, ret);
}
