/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds XSAVE instructions by their bytes; see register_code.h. The bytes are hostile. */
#include "ckpt/state/register_code.h"

#include <signal.h>
#include <string.h>
#include <sys/param.h>

#include "common/array.h"

#define INSTRUCTION_MAX 8 /* opcode, ModRM, SIB and a displacement */
#define MASK_REACH 24     /* bytes between the load of EDX and XSAVE */
#define PROLOGUE_MAX 256  /* bytes of a trampoline before its XSAVE */
#define CALL_MAX 96       /* and between that and its XRSTOR */
#define OFFSET_MAX (1 << 20)

/* The three fields of the ModRM byte. */
#define MOD(byte) ((byte) >> 6)
#define REG(byte) ((byte) >> 3 & 7)
#define RM(byte) ((byte) % 8)

struct pattern {
	const char *bytes;
	size_t len;
};
#define PATTERN(text) {text, sizeof(text) - 1}

static const struct pattern edx_loads[] = {
	PATTERN("\x31\xd2"),             /* xor %edx, %edx */
	PATTERN("\x33\xd2"),             /* the same */
	PATTERN("\xba\x00\x00\x00\x00"), /* mov $0, %edx */
	PATTERN("\xba\xff\xff\xff\xff"), /* mov $-1, %edx */
	PATTERN("\x83\xca\xff"),         /* or $-1, %edx */
	PATTERN("\x89\xc2"),             /* mov %eax, %edx */
	PATTERN("\x48\xc1\xea\x20"),     /* shr $32, %rdx */
	PATTERN("\x0f\x01\xd0"),         /* xgetbv */
};
/* and $-64, %rsp; sub WORD(%rip), %rsp */
static const struct pattern makes_frame = PATTERN("\x48\x83\xe4\xc0\x48\x2b\x25");
/* mov 8(%rbx), %rdi */
static const struct pattern takes_link_map = PATTERN("\x48\x8b\x7b\x08");

static int32_t read_int32(const uint8_t *p)
{
	int32_t v;

	memcpy(&v, p, sizeof(v));
	return v;
}

/* Returns the last match that lies between @begin and @end, or NULL. */
static const uint8_t *find_last(const uint8_t *begin, const uint8_t *end, struct pattern what)
{
	for (size_t left = (size_t)(end - begin); left >= what.len; left--)
		if (memcmp(begin + left - what.len, what.bytes, what.len) == 0)
			return begin + left - what.len;
	return NULL;
}

static const uint8_t *before(const struct code_piece *c, const uint8_t *p, size_t distance)
{
	return p - MIN(distance, (size_t)(p - c->bytes));
}

static const uint8_t *behind(const struct code_piece *c, const uint8_t *p, size_t distance)
{
	return p + MIN(distance, (size_t)(c->bytes + c->len - p));
}

/* True for XSAVE, XSAVEOPT and XSAVEC. @p begins with 0f, and has INSTRUCTION_MAX bytes. */
static bool is_xsave(const uint8_t *p)
{
	if (MOD(p[2]) == 3)
		return false;
	return p[1] == 0xae ? REG(p[2]) == 4 || REG(p[2]) == 6 : p[1] == 0xc7 && REG(p[2]) == 4;
}

/* The area is aligned, and no frame or structure that holds it is vast. */
static bool has_plausible_operand(const uint8_t *p)
{
	const uint8_t *displacement = p + 3 + (RM(p[2]) == 4);

	if (MOD(p[2]) == 0)
		return true;
	if (*displacement % 8)
		return false;
	return MOD(p[2]) == 1 ||
	       (read_int32(displacement) > -OFFSET_MAX && read_int32(displacement) < OFFSET_MAX);
}

/* True if @p may be the target of a call or jump, or the offset of an operand from %rip. */
static bool may_be_offset(const struct code_piece *c, const uint8_t *p)
{
	if (p < c->bytes + 2)
		return false;
	return p[-1] == 0xe8 || p[-1] == 0xe9 || (p[-2] == 0x0f && p[-1] >> 4 == 8) ||
	       (MOD(p[-1]) == 0 && RM(p[-1]) == 5);
}

/* Returns an XRSTOR between @begin and @end whose operand has the form of that of @xsave. */
static const uint8_t *find_xrstor(const uint8_t *xsave, const uint8_t *begin, const uint8_t *end)
{
	const uint8_t xrstor[] = {0x0f, 0xae, (uint8_t)((xsave[2] & 0xc7) | 5 << 3)};

	return memmem(begin, (size_t)(end - begin), xrstor, sizeof(xrstor));
}

static bool is_instruction(const struct code_piece *c, const uint8_t *p)
{
	if (!has_plausible_operand(p))
		return false;
	if (find_xrstor(p, before(c, p, REGISTER_CODE_MARGIN), behind(c, p, REGISTER_CODE_MARGIN)))
		return true;
	for (size_t i = 0; !may_be_offset(c, p) && i < ARRAY_SIZE(edx_loads); i++)
		if (find_last(before(c, p, MASK_REACH), p, edx_loads[i]))
			return true;
	return false;
}

/* True if the XSAVE at @p belongs to a trampoline of glibc 2.26 or later. */
static bool parse_trampoline(const struct code_piece *c, const uint8_t *p, struct trampoline *ret)
{
	const uint8_t *frame = find_last(before(c, p, PROLOGUE_MAX), p, makes_frame);
	const uint8_t *xrstor = find_xrstor(p, p, behind(c, p, CALL_MAX));
	const uint8_t *body, *mask;

	/* The operand is a short offset from %rsp. */
	if (!frame || !xrstor || MOD(p[2]) != 1 || RM(p[2]) != 4 || p[3] != 0x24 || p[4] >= 0x80)
		return false;
	body = frame + makes_frame.len + sizeof(int32_t);
	/* mov $SETS, %eax; xor %edx, %edx */
	mask = body + 5 <= p ? find_last(body + 5, p, edx_loads[0]) : NULL;
	if (!mask || mask[-5] != 0xb8)
		return false;
	*ret = (struct trampoline){
		.begin = c->place + (uint64_t)(frame - c->bytes),
		.end = c->place + (uint64_t)(xrstor - c->bytes),
		.size_word = c->place + (uint64_t)(body - c->bytes + read_int32(body - 4)),
		.sets = (uint32_t)read_int32(mask - 4),
		.area_offset = p[4],
		.binds = find_last(p, xrstor, takes_link_map),
	};
	return true;
}

void register_code_search(const struct code_piece *piece, struct register_code *found)
{
	const uint32_t magic = FP_XSTATE_MAGIC1;
	const uint8_t *end = piece->bytes + piece->to;

	if (memmem(piece->bytes, piece->len, &magic, sizeof(magic)))
		found->reads_signal_frames = true;
	for (const uint8_t *p = piece->bytes + piece->from; p < end && !found->has_other_xsave;
	     p++) {
		p = memchr(p, 0x0f, (size_t)(end - p));
		if (!p || piece->bytes + piece->len - p < INSTRUCTION_MAX)
			break;
		if (!is_xsave(p) || !is_instruction(piece, p))
			continue;
		if (found->count < TRAMPOLINES_MAX &&
		    parse_trampoline(piece, p, &found->trampolines[found->count]))
			found->count++;
		else
			found->has_other_xsave = true;
	}
}
