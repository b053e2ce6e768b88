/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Wraps LZ4 and zstd, and chooses between them by timing each on a sample. See codec.h. */
#include "ckpt/transfer/codec.h"

#include <errno.h>
#include <lz4.h>
#include <string.h>
#include <zstd.h>

#include "common/clock.h"

#define ZSTD_LEVEL 1
#define SAMPLE_PIECES 8u
#define SAMPLE_PIECE 4096u
#define SAMPLE_SIZE (SAMPLE_PIECES * SAMPLE_PIECE)
#define FAST_LINK 1e9 /* bytes per second; on faster links encryption is the bottleneck */
#define GAIN_MIN 1.1  /* a codec that costs more CPU must be this much faster */

size_t codec_compress(enum codec codec, const uint8_t *data, size_t len, uint8_t *ret, size_t size)
{
	size_t n;

	if (codec == CODEC_NONE)
		return 0;
	if (codec == CODEC_LZ4)
		return (size_t)LZ4_compress_default((const char *)data, (char *)ret, (int)len,
						    (int)size);
	n = ZSTD_compress(ret, size, data, len, ZSTD_LEVEL);
	return ZSTD_isError(n) ? 0 : n;
}

ssize_t codec_expand(uint32_t codec, const uint8_t *data, size_t len, uint8_t *ret, size_t size)
{
	if (codec == CODEC_LZ4) {
		int n = LZ4_decompress_safe((const char *)data, (char *)ret, (int)len, (int)size);

		return n < 0 ? -EPROTO : n;
	}
	if (codec == CODEC_ZSTD) {
		size_t n = ZSTD_decompress(ret, size, data, len);

		return ZSTD_isError(n) ? -EPROTO : (ssize_t)n;
	}
	return -EPROTO;
}

enum codec codec_best(const struct codec_trial trials[_CODEC_COUNT], double link)
{
	enum codec best = CODEC_NONE;
	double best_pace = link;

	for (enum codec c = CODEC_LZ4; c < _CODEC_COUNT; c++) {
		const double carried = link / trials[c].ratio;
		const double pace = carried < trials[c].speed ? carried : trials[c].speed;

		if (pace > best_pace * GAIN_MIN) {
			best = c;
			best_pace = pace;
		}
	}
	return best;
}

/*
 * Returns the thread's CPU time. A trial is so short that one preemption would spoil a wall-clock
 * measurement.
 */
static double cpu_seconds(void)
{
	return (double)clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) / 1e9;
}

static struct codec_trial try_codec(enum codec codec, const uint8_t sample[SAMPLE_SIZE])
{
	uint8_t out[SAMPLE_SIZE];
	const double begin = cpu_seconds();
	const size_t len = codec_compress(codec, sample, SAMPLE_SIZE, out, sizeof(out));

	return (struct codec_trial){
		.speed = SAMPLE_SIZE / (cpu_seconds() - begin + 1e-6),
		.ratio = len ? (double)len / SAMPLE_SIZE : 1,
	};
}

enum codec codec_choose(const uint8_t *data, size_t len, double link)
{
	struct codec_trial trials[_CODEC_COUNT] = {0};
	uint8_t sample[SAMPLE_SIZE];

	if (link >= FAST_LINK || len < SAMPLE_SIZE)
		return CODEC_NONE;
	for (size_t i = 0; i < SAMPLE_PIECES; i++)
		memcpy(sample + i * SAMPLE_PIECE, data + i * (len / SAMPLE_PIECES), SAMPLE_PIECE);
	for (enum codec c = CODEC_LZ4; c < _CODEC_COUNT; c++)
		trials[c] = try_codec(c, sample);
	return codec_best(trials, link);
}
