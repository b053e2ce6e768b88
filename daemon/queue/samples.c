/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compresses a request with a sample as the dictionary; see samples.h. */
#include "daemon/queue/samples.h"

#include <errno.h>
#include <uthash.h>
#include <zstd.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "proto/messages.h"

#define SAMPLES_TRIED 4     /* the newest; a user may submit from several shells at once */
#define DIFFERENCE_MAX 512u /* bytes, beside the arguments */
#define LEVEL 3

struct sample_request {
	Mosix__SampleRequest *record;
	unsigned int holds;
	UT_hash_handle hh;
};

static struct sample_request *find_sample(const struct samples *s, uint64_t number)
{
	struct sample_request *x;

	HASH_FIND(hh, s->table, &number, sizeof(number), x);
	return x;
}

void samples_take(struct samples *s, Mosix__SampleRequest *record)
{
	struct sample_request *x = find_sample(s, record->number) ? NULL : calloc(1, sizeof(*x));

	if (!x) {
		msg_free(record);
		return;
	}
	x->record = record;
	s->bytes += record->request.len;
	HASH_ADD_KEYPTR(hh, s->table, &record->number, sizeof(record->number), x);
}

static void drop_if_unused(struct samples *s, struct sample_request *x)
{
	if (x->holds)
		return;
	HASH_DEL(s->table, x);
	s->bytes -= x->record->request.len;
	msg_free(x->record);
	free(x);
}

void samples_hold(struct samples *s, uint64_t number)
{
	struct sample_request *x = find_sample(s, number);

	if (x)
		x->holds++;
}

void samples_release(struct samples *s, uint64_t number)
{
	struct sample_request *x = find_sample(s, number);

	if (!x)
		return;
	x->holds--;
	drop_if_unused(s, x);
}

void samples_sweep(struct samples *s)
{
	struct sample_request *x, *next;

	HASH_ITER (hh, s->table, x, next)
		drop_if_unused(s, x);
}

void samples_visit(const struct samples *s, void (*visit)(Mosix__SampleRequest *record))
{
	for (const struct sample_request *x = s->table; x; x = x->hh.next)
		visit(x->record);
}

static struct sample_request *add_sample(struct samples *s, const Mosix__JobStart *m)
{
	Mosix__SampleRequest *record = malloc(sizeof(*record));
	Mosix__JobSpec spec = *m->spec;
	Mosix__JobStart start = *m;

	if (!record)
		return NULL;
	mosix__sample_request__init(record);
	record->has_number = record->has_uid = record->has_request = true;
	record->number = spec.job;
	record->uid = spec.uid;
	spec.n_argv = 0;
	start.spec = &spec;
	if (msg_pack(&start.base, &record->request.data, &record->request.len) == 0)
		samples_take(s, record);
	else
		free(record);
	return find_sample(s, spec.job);
}

/* Returns false if @whole differs from @x by more than @max bytes. */
static bool set_difference(struct sample_request *x, ProtobufCBinaryData whole, size_t max,
			   Mosix__WaitingJob *job)
{
	static ZSTD_CCtx *context;
	const size_t room = ZSTD_compressBound(whole.len);
	_cleanup_free_ uint8_t *buffer = malloc(room);
	size_t len;

	if (!context)
		context = ZSTD_createCCtx();
	if (!context || !buffer)
		return false;
	len = ZSTD_compress_usingDict(context, buffer, room, whole.data, whole.len,
				      x->record->request.data, x->record->request.len, LEVEL);
	job->difference.data = ZSTD_isError(len) || len > max ? NULL : malloc(len);
	if (!job->difference.data)
		return false;
	memcpy(job->difference.data, buffer, len);
	job->difference.len = len;
	job->has_difference = job->has_sample = true;
	job->sample = x->record->number;
	x->holds++;
	return true;
}

int samples_shrink(struct samples *s, const Mosix__JobStart *m, Mosix__WaitingJob *job,
		   Mosix__SampleRequest **ret_new)
{
	struct sample_request *x =
		s->table ? ELMT_FROM_HH(s->table->hh.tbl, s->table->hh.tbl->tail) : NULL;
	_cleanup_free_ uint8_t *packed = NULL;
	size_t len, max = DIFFERENCE_MAX;

	*ret_new = NULL;
	if (msg_pack(&m->base, &packed, &len) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < m->spec->n_argv; i++)
		max += m->spec->argv[i].len;
	for (int i = 0; x && i < SAMPLES_TRIED; i++, x = x->hh.prev)
		if (set_difference(x, (ProtobufCBinaryData){len, packed}, max, job))
			return 0;
	x = add_sample(s, m);
	if (!x)
		return -ENOMEM;
	if (!set_difference(x, (ProtobufCBinaryData){len, packed}, SIZE_MAX, job)) {
		drop_if_unused(s, x);
		return -ENOMEM;
	}
	*ret_new = x->record;
	return 0;
}

Mosix__JobStart *samples_expand(const struct samples *s, const Mosix__WaitingJob *job)
{
	static ZSTD_DCtx *context;
	const struct sample_request *x = find_sample(s, job->sample);
	const size_t len = ZSTD_getFrameContentSize(job->difference.data, job->difference.len);
	_cleanup_free_ uint8_t *packed = len <= 2 * (size_t)MESSAGE_MAX ? malloc(len + 1) : NULL;

	if (!context)
		context = ZSTD_createDCtx();
	if (!x || !packed || !context ||
	    ZSTD_decompress_usingDict(context, packed, len, job->difference.data,
				      job->difference.len, x->record->request.data,
				      x->record->request.len) != len)
		return NULL;
	return msg_unpack(&mosix__job_start__descriptor, packed, len);
}
