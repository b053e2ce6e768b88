/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches machine code for places that rely on the size or layout of the XSAVE area.
 *
 * The search decodes no instructions, and the three bytes of XSAVE also occur in offsets and data.
 * So they count only with a plausible operand, and only if EDX gets its half of the mask just
 * before, or an XRSTOR of the same form is near.
 */
#ifndef MOSIX_CKPT_STATE_REGISTER_CODE_H
#define MOSIX_CKPT_STATE_REGISTER_CODE_H

#include <stddef.h>
#include <stdint.h>

#define REGISTER_CODE_MARGIN 4096u /* the search looks this far around an instruction */
#define TRAMPOLINES_MAX 8

/*
 * glibc saves the registers on the stack while it binds a function, or allocates a library's
 * thread-local variables. Such a *trampoline* takes the size of its frame from a word of memory.
 * Places are counted from the start of the mapping.
 */
struct trampoline {
	uint64_t begin, end; /* its frame has that size between these instructions */
	uint64_t size_word;
	uint32_t sets;       /* that it saves, as bits of XCR0 */
	uint8_t area_offset; /* in its frame */
	bool binds;          /* the frame lies below the arguments of the PLT */
};

struct register_code {
	struct trampoline trampolines[TRAMPOLINES_MAX];
	size_t count;
	bool has_other_xsave;     /* outside of these */
	bool reads_signal_frames; /* it knows the number that marks their XSAVE area */
};

/* Some bytes of a mapping. Those from @from to @to are searched, and the others are the margins. */
struct code_piece {
	const uint8_t *bytes;
	size_t len, from, to;
	uint64_t place; /* of bytes[0] */
};

/* Adds what it finds in @piece to @found. */
void register_code_search(const struct code_piece *piece, struct register_code *found);

#endif
