/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes and parses the lines of a ledger; see ledger_lines.h. */
#include "daemon/base/storage/ledger_lines.h"

#include "common/hash.h"

#define ESCAPE 0xdb /* the next byte is inverted */

static uint32_t checksum(uint64_t serial, const void *data, size_t len)
{
	return (uint32_t)hash_more(hash_words(HASH_START, &serial, 1), data, len);
}

static void put_escaped(struct packer *out, const uint8_t *data, size_t len)
{
	size_t done = 0;

	for (size_t i = 0; i < len; i++) {
		if (data[i] != '\n' && data[i] != ESCAPE)
			continue;
		pack_raw(out, data + done, i - done);
		pack_u8(out, ESCAPE);
		pack_u8(out, (uint8_t)~data[i]);
		done = i + 1;
	}
	pack_raw(out, data + done, len - done);
}

void ledger_lines_put(struct packer *out, uint64_t serial, const void *data, size_t len)
{
	uint8_t head[12];

	le_put(head, checksum(serial, data, len), 4);
	le_put(head + 4, serial, 8);
	pack_u8(out, '\n'); /* ends an earlier line that was cut short */
	put_escaped(out, head, sizeof(head));
	put_escaped(out, data, len);
	pack_u8(out, '\n');
}

static bool take_line(struct unpacker line, uint64_t *last, ledger_take_fn *take, void *arg)
{
	const uint32_t sum = unpack_u32(&line);
	const uint64_t serial = unpack_u64(&line);

	if (line.failed || serial > INT64_MAX || sum != checksum(serial, line.data, line.len))
		return false;
	if (serial <= *last)
		return true;
	*last = serial;
	return take(arg, &line);
}

size_t ledger_lines_parse(uint8_t *text, size_t len, uint64_t *serial, ledger_take_fn *take,
			  void *arg)
{
	struct unpacker line = {.data = text};
	bool is_escaped = false;
	size_t damaged = 0;

	for (size_t i = 0; i <= len; i++) {
		const uint8_t byte = i < len ? text[i] : '\n';

		if (byte == '\n') {
			damaged += line.len && !take_line(line, serial, take, arg);
			line.len = 0;
		} else if (byte != ESCAPE) {
			text[line.len++] = is_escaped ? (uint8_t)~byte : byte;
		}
		is_escaped = byte == ESCAPE;
	}
	return damaged;
}
