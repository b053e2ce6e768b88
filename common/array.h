/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts fixed arrays and grows heap arrays. Unlike utarray.h it survives a lack of memory. */
#ifndef MOSIX_COMMON_ARRAY_H
#define MOSIX_COMMON_ARRAY_H

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* The compiler refuses a pointer here (-Wsizeof-pointer-div). */
#define ARRAY_SIZE(array) (sizeof(array) / sizeof((array)[0]))

/*
 * Makes room for @count elements in @array, which has room for @capacity (a size_t). Both are
 * lvalues, and NULL and 0 at first. Returns 0, or -ENOMEM and leaves them unchanged.
 */
#define ARRAY_RESERVE(array, capacity, count) \
	array_reserve(&(array), &(capacity), (count), sizeof(*(array)))

/*
 * Appends the value in the last argument to @array, and increments @count. Returns 0, or -ENOMEM
 * without evaluating the value. The other arguments are evaluated more than once.
 */
#define ARRAY_APPEND(array, capacity, count, ...)                \
	(ARRAY_RESERVE(array, capacity, (size_t)(count) + 1) < 0 \
		 ? -ENOMEM                                       \
		 : ((array)[count] = (__VA_ARGS__), (count) += 1, 0))

/*
 * The @capacity of a short array that records none, such as a repeated field of a message. Such an
 * array is reallocated at each call.
 */
#define ARRAY_NO_CAPACITY ((size_t){0})

static inline int array_reserve(void *array_pointer, size_t *capacity, size_t count, size_t size)
{
	size_t room = *capacity ? 2 * *capacity : 16;
	void *array;

	if (count <= *capacity)
		return 0;
	if (room < count)
		room = count;
	memcpy(&array, array_pointer, sizeof(array));
	array = reallocarray(array, room, size);
	if (!array)
		return -ENOMEM;
	memcpy(array_pointer, &array, sizeof(array));
	*capacity = room;
	return 0;
}

static inline bool array_has_id(const uint32_t *ids, size_t count, uint32_t id)
{
	for (size_t i = 0; i < count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

#endif
