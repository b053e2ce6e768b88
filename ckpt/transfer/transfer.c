/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Packs and checks frame headers of the image stream, and writes its final OK or FAIL. Both ends
 * use this; see transfer.h.
 */
#include "ckpt/transfer/transfer.h"

#include <errno.h>
#include <string.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/shared_file.h"
#include "common/pack.h"

static const struct {
	uint32_t min, max;
} lengths[_XFER_KIND_MAX] = {
	[XFER_STATE] = {0, XFER_STATE_MAX},
	[XFER_EXTRA] = {0, XFER_EXTRA_MAX},
	[XFER_FILE] = {1, IMAGE_NAME_MAX - 1},
	[XFER_DATA] = {1, XFER_DATA_MAX},
	[XFER_END] = {16, 16},
	[XFER_DONE] = {16, 16},
	[XFER_OK] = {0, 0},
	[XFER_FAIL] = {0, ERR_MAX - 1},
	[XFER_PAGES] = {XFER_PAGES_HEAD + PAGE_SIZE, XFER_PAGES_HEAD + XFER_PAGES_MAX *PAGE_SIZE},
	[XFER_MAP] = {8, 8 + XFER_MAP_MAX * sizeof(struct range)},
	[XFER_NEED] = {8, 8},
	[XFER_REPEAT] = {XFER_PAGES_HEAD + 8, XFER_PAGES_HEAD + XFER_PAGES_MAX * 8},
	[XFER_PACKED] = {1, XFER_BATCH_MAX},
	[XFER_MAPPED] = {0, XFER_EXTRA_MAX},
	[XFER_SHARED] = {SHARED_FILE_HEAD, SHARED_FILE_HEAD + NAME_MAX},
	[XFER_SYNC] = {0, 0},
};

void xfer_head_pack(const struct xfer_head *h, uint8_t ret[XFER_HEADER])
{
	memset(ret, 0, XFER_HEADER);
	le_put(ret, h->kind, 2);
	le_put(ret + 4, h->id, 4);
	le_put(ret + 8, h->len, 4);
}

int xfer_head_unpack(const uint8_t buf[XFER_HEADER], struct xfer_head *ret)
{
	const uint16_t kind = le_get16(buf);
	const uint32_t id = le_get32(buf + 4), len = le_get32(buf + 8);

	if (le_get16(buf + 2) || le_get32(buf + 12))
		return -EPROTO;
	if (kind == 0 || kind >= _XFER_KIND_MAX || id >= XFER_FILES_MAX)
		return -EPROTO;
	if (len < lengths[kind].min || len > lengths[kind].max)
		return -EPROTO;
	ret->kind = (enum xfer_kind)kind;
	ret->id = id;
	ret->len = len;
	return 0;
}

int xfer_write_end(struct stream *s, const struct err *why, int timeout_ms)
{
	struct xfer_head h = {.kind = why ? XFER_FAIL : XFER_OK};
	uint8_t buf[XFER_HEADER + ERR_MAX];

	if (why) {
		h.id = why->cause < XFER_FILES_MAX ? why->cause : CAUSE_OTHER;
		h.len = (uint32_t)strnlen(why->text, ERR_MAX - 1);
		memcpy(buf + XFER_HEADER, why->text, h.len);
	}
	xfer_head_pack(&h, buf);
	return stream_write_full(s, buf, XFER_HEADER + h.len, timeout_ms);
}

int xfer_read(struct stream *s, uint8_t *buf, size_t size, size_t *len)
{
	while (*len < size) {
		ssize_t n = stream_read(s, buf + *len, size - *len);

		if (n == -EAGAIN)
			return 0;
		if (n <= 0)
			return n < 0 ? (int)n : -ECONNRESET;
		*len += (size_t)n;
	}
	return 1;
}
