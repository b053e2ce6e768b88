/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compresses a job's memory for the image stream and for checkpoint files. The sender compresses
 * one batch while the link carries the previous one, so the slower of the two sets the pace.
 */
#ifndef MOSIX_CKPT_TRANSFER_CODEC_H
#define MOSIX_CKPT_TRANSFER_CODEC_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* These numbers go over the wire. */
enum codec {
	CODEC_NONE,
	CODEC_LZ4,
	CODEC_ZSTD,
	_CODEC_COUNT,
};

/* The result of trying a codec on a sample. */
struct codec_trial {
	double speed; /* bytes of input per second */
	double ratio; /* output / input */
};

/* Returns the codec that gets data across soonest on a link of @link bytes per second. */
enum codec codec_best(const struct codec_trial trials[_CODEC_COUNT], double link);
/* Tries each codec on a sample of @data and returns the best one. */
enum codec codec_choose(const uint8_t *data, size_t len, double link);

/* Returns the compressed length, or 0 if the result does not fit into @size bytes. */
size_t codec_compress(enum codec codec, const uint8_t *data, size_t len, uint8_t *ret, size_t size);
/*
 * Decompresses @data; both @codec and @data may be untrusted. Returns the original length or
 * -EPROTO.
 */
ssize_t codec_expand(uint32_t codec, const uint8_t *data, size_t len, uint8_t *ret, size_t size);

#endif
