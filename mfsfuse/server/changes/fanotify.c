/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates fanotify groups and parses their event records into struct fan_event. See fanotify.h. */
#include "mfsfuse/server/changes/fanotify.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/array.h"
#include "mfsfuse/wire/hash_table.h"

#define QUEUE_READS_MAX 256 /* more than a full queue needs */

int fan_open(void)
{
	return fanotify_init(FAN_CLASS_NOTIF | FAN_REPORT_FID | FAN_REPORT_DFID_NAME |
				     FAN_REPORT_TID | FAN_UNLIMITED_MARKS | FAN_NONBLOCK |
				     FAN_CLOEXEC,
			     O_RDONLY | O_CLOEXEC);
}

struct object_key fan_key_of(const struct file_handle *fh)
{
	struct object_key key = {.type = fh->handle_type, .len = fh->handle_bytes};
	unsigned int hash[OBJECT_HANDLE_MAX / sizeof(unsigned int)];

	if (key.len <= sizeof(key.data)) {
		memcpy(key.data, fh->f_handle, key.len);
		return key;
	}
	for (unsigned int i = 0; i < ARRAY_SIZE(hash); i++)
		HASH_VALUE(fh->f_handle + i, key.len - i, hash[i]);
	key.len = sizeof(key.data);
	memcpy(key.data, hash, key.len);
	return key;
}

/* Parses a record with a file handle and, if @named, a name after the handle. */
static void read_object(const void *record, bool named, struct fan_object *ret)
{
	const struct fanotify_event_info_fid *info = record;
	const struct file_handle *fh = (const struct file_handle *)(const void *)info->handle;

	ret->known = true;
	ret->key = fan_key_of(fh);
	memcpy(&ret->key.fsid, &info->fsid, sizeof(ret->key.fsid));
	if (named)
		ret->name = (const char *)fh->f_handle + fh->handle_bytes;
}

static void read_record(const struct fanotify_event_info_header *h, struct fan_event *e)
{
	switch (h->info_type) {
	case FAN_EVENT_INFO_TYPE_DFID_NAME:
	case FAN_EVENT_INFO_TYPE_OLD_DFID_NAME:
		read_object(h, true, &e->dir);
		break;
	case FAN_EVENT_INFO_TYPE_DFID:
		read_object(h, false, &e->dir);
		break;
	case FAN_EVENT_INFO_TYPE_NEW_DFID_NAME:
		read_object(h, true, &e->new_dir);
		break;
	case FAN_EVENT_INFO_TYPE_FID:
		read_object(h, false, &e->self);
		break;
	default:
		break;
	}
}

static void read_event(const struct fanotify_event_metadata *m, struct fan_event *ret)
{
	const uint8_t *at = (const uint8_t *)m + m->metadata_len;
	const uint8_t *end = (const uint8_t *)m + m->event_len;

	*ret = (struct fan_event){.mask = m->mask, .tid = m->pid};
	while (at < end) {
		const struct fanotify_event_info_header *h = (const void *)at;

		read_record(h, ret);
		at += h->len;
	}
}

/*
 * Parses the first event at @at. Returns its length, or 0 if there is none. The event is copied
 * first, because events are aligned to four bytes but contain 64-bit numbers.
 */
static size_t parse_first_event(struct fan_buffer *b, const uint8_t *at, size_t left,
				struct fan_event *ret)
{
	size_t len;

	if (left < sizeof(b->current.meta))
		return 0;
	memcpy(&b->current.meta, at, sizeof(b->current.meta));
	len = b->current.meta.event_len;
	if (len < sizeof(b->current.meta) || len > left)
		return 0;
	if (len > sizeof(b->current) || b->current.meta.mask & FAN_Q_OVERFLOW) {
		*ret = (struct fan_event){.mask = FAN_Q_OVERFLOW};
		return len;
	}
	memcpy(b->current.room, at, len);
	read_event(&b->current.meta, ret);
	return len;
}

/* Returns the number of bytes that it has read. */
static size_t read_once(int fan, struct fan_buffer *b,
			void (*take)(const struct fan_event *e, void *arg), void *arg)
{
	const ssize_t n = TEMP_FAILURE_RETRY(read(fan, b->events, sizeof(b->events)));
	struct fan_event e;
	size_t at = 0, len;

	if (n <= 0)
		return 0;
	while ((len = parse_first_event(b, b->events + at, (size_t)n - at, &e))) {
		take(&e, arg);
		at += len;
	}
	return (size_t)n;
}

void fan_read(int fan, struct fan_buffer *b, void (*take)(const struct fan_event *e, void *arg),
	      void *arg)
{
	while (read_once(fan, b, take, arg))
		;
}

void fan_read_queued(int fan, struct fan_buffer *b,
		     void (*take)(const struct fan_event *e, void *arg), void *arg)
{
	for (int i = 0; i < QUEUE_READS_MAX; i++)
		if (read_once(fan, b, take, arg) < sizeof(b->events) - FAN_EVENT_MAX)
			return;
	take(&(struct fan_event){.mask = FAN_Q_OVERFLOW}, arg);
}
