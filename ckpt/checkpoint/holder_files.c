/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the files that a holder obeys, and waits for its answers; see holder.h. */
#include "ckpt/checkpoint/holder.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/checkpoint/parked_image.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"

#define ANSWER_MS 10000 /* less than the time for which the worker waits */
#define LOOK_USEC 20000

Kept__List *holder_read_list(int dir, const char *name)
{
	_cleanup_free_ char *data = NULL;
	size_t len;

	return file_read_at(dir, name, CHAN_FRAME_MAX, &data, &len) < 0
		       ? NULL
		       : kept_list_unpack(data, len);
}

int holder_write_list(int dir, const char *name, const Kept__List *list)
{
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;
	const int r = msg_pack(&list->base, &data, &len);

	return r < 0 ? r : file_replace_at(dir, name, data, len, 0600);
}

static struct series_name name_of(const struct series *image, uint32_t holder, const char *suffix)
{
	const char *next = strrchr(image->name, '.');
	const int len = next ? (int)(next - image->name) : 0;
	struct series_name name;

	snprintf(name.s, sizeof(name.s), "%.*s.%u" PARKED_HOLDER "%s", len, image->name, holder,
		 suffix);
	return name;
}

static Kept__List *await_answer(const struct series *image, uint32_t holder, uint64_t question)
{
	const int64_t until_ms = clock_ms() + ANSWER_MS;

	for (;;) {
		Kept__List *answer =
			holder_read_list(image->dir, name_of(image, holder, PARKED_ANSWER).s);

		if ((answer && answer->question == question) || clock_ms() >= until_ms)
			return answer;
		msg_free(answer);
		usleep(LOOK_USEC);
	}
}

int holder_begin(const struct series *image, Kept__List *list, struct series_name *ret_name,
		 struct err *e)
{
	_cleanup_(msg_freep) Kept__List *answer = NULL;
	int r;

	FAIL_POINT("store/hold");
	list->has_holder = true;
	list->holder = arc4random() | 1;
	*ret_name = name_of(image, list->holder, "");
	r = holder_write_list(image->dir, ret_name->s, list);
	if (r < 0)
		return err_sys(e, r, "cannot write to " PARKED_DIR " at home");
	answer = await_answer(image, list->holder, 0);
	if (!answer)
		return err_set(e, -ETIMEDOUT, "its home has not opened its files in time");
	for (size_t i = 0; i < answer->n_files; i++)
		if (answer->files[i]->remark)
			return err_set(e, -ESTALE, "%s", answer->files[i]->remark);
	return 0;
}

/* If home's disk is full, the last answer may still be right. The worker checks each file. */
Kept__List *holder_ask(const struct series *image, uint32_t holder)
{
	const uint64_t question = (uint64_t)arc4random() << 32 | arc4random() | 1;
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64 "\n", question);
	if (file_replace_at(image->dir, name_of(image, holder, PARKED_QUESTION).s, text,
			    strlen(text), 0600) < 0)
		return holder_read_list(image->dir, name_of(image, holder, PARKED_ANSWER).s);
	return await_answer(image, holder, question);
}
