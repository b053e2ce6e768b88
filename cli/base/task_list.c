/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Marks each index that a text names, and then joins them into ranges; see task_list.h. */
#include "cli/base/task_list.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/typed_list.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/number.h"

static bool take_after(const char **p, char separator, uint64_t *ret)
{
	if (**p != separator)
		return true;
	++*p;
	return number_take(p, 10, ret);
}

/* Returns the number of indexes in @word, or 0 if it is no range. */
static uint64_t mark_range(const char *word, uint8_t *marks)
{
	uint64_t first, last, step = 1;

	if (!number_take(&word, 10, &first))
		return 0;
	last = first;
	if (!take_after(&word, '-', &last) || !take_after(&word, ':', &step) || *word ||
	    first > last || last > TASK_INDEX_MAX || !step || step > TASK_INDEX_MAX)
		return 0;
	for (uint64_t i = first; i <= last; i += step)
		marks[i / NBBY] |= (uint8_t)(1u << i % NBBY);
	return (last - first) / step + 1;
}

static bool add_index(struct task_list *l, uint32_t index)
{
	size_t *count = &l->message.n_ranges;
	uint32_t *last = *count ? l->numbers + *count - 3 : NULL;

	if (last && (last[0] == last[1] || index - last[1] == last[2])) {
		last[2] = index - last[1];
		last[1] = index;
		return true;
	}
	if (*count == ARRAY_SIZE(l->numbers))
		return false;
	memcpy(l->numbers + *count, (uint32_t[]){index, index, 1}, 3 * sizeof(index));
	*count += 3;
	return true;
}

int task_list_parse(struct task_list *ret, const char *text, struct err *e)
{
	_cleanup_free_ uint8_t *marks = calloc(TASK_INDEX_MAX / NBBY + 1, 1);
	_cleanup_free_ char *copy = strdup(text);
	char *limit = copy, *rest = strsep(&limit, "%");
	uint64_t tasks = 0;

	if (!marks || !copy)
		return err_sys(e, -ENOMEM, "cannot read the array");
	mosix__task_array__init(&ret->message);
	ret->message.ranges = ret->numbers;
	if (limit && number_parse(limit, 1, UINT32_MAX) < 0)
		return err_set(e, -EINVAL, "the number of tasks at once must follow the %%");
	ret->message.has_limit = limit != NULL;
	ret->message.limit = limit ? (uint32_t)number_parse(limit, 1, UINT32_MAX) : 0;
	for (const char *word; (word = typed_list_next(&rest));) {
		const uint64_t count = mark_range(word, marks);

		if (!count)
			return err_set(e, -EINVAL,
				       "'%.64s' is no range of indexes up to %u: write it like 7, "
				       "1-100 or 0-90:10",
				       word, TASK_INDEX_MAX);
		tasks += count;
		if (tasks > TASKS_MAX)
			return err_set(e, -E2BIG, "an array has at most %u tasks", TASKS_MAX);
	}
	for (uint32_t i = 0; i <= TASK_INDEX_MAX; i += marks[i / NBBY] ? 1 : NBBY)
		if (isset(marks, i) && !add_index(ret, i))
			return err_set(e, -E2BIG, "an array has at most %u ranges",
				       TASK_RANGES_MAX);
	return tasks ? 0 : err_set(e, -EINVAL, "an array needs indexes, like 1-100");
}
