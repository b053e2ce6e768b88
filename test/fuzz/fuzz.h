/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shared by the fuzz targets. Each target checks that a parser either rejects hostile input or
 * parses it correctly. The campaign fuzzes them all. To fuzz one for a minute:
 *
 *	test/fuzz/search build-fuzz build-fuzz/findings 60 chan
 *
 * Add useful inputs to test/fuzz/corpus/TARGET with libFuzzer's -merge=1. In any other build the
 * targets replay that corpus, with every prefix of each file and every byte changed (replay.c).
 */
#ifndef MOSIX_TEST_FUZZ_FUZZ_H
#define MOSIX_TEST_FUZZ_FUZZ_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Like assert(), but active in every build. */
#define fuzz_check(cond)                                                                         \
	do {                                                                                     \
		if (!(cond)) {                                                                   \
			fprintf(stderr, "%s:%d: check failed: %s\n", __FILE__, __LINE__, #cond); \
			abort();                                                                 \
		}                                                                                \
	} while (0)

#endif
