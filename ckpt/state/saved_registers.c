/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the registers in criu's images with those of this CPU; see saved_registers.h. */
#include "ckpt/state/saved_registers.h"

#include <errno.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/cpu_features.h"
#include "common/cleanup.h"
#include "common/net/message.h"

/* Bits of XCR0. */
#define AVX 0x4u
#define MPX 0x18u
#define AVX512 0xe0u
#define PROTECTION_KEYS 0x200u

static uint64_t missing_sets(const Image__Xsave *x)
{
	if (!x)
		return AVX | MPX | AVX512 | PROTECTION_KEYS;
	return (x->n_avx ? 0 : AVX) | (x->n_mpx ? 0 : MPX) | (x->n_avx512 ? 0 : AVX512) |
	       (x->n_protection_keys ? 0 : PROTECTION_KEYS);
}

int saved_registers_missing(const uint8_t *img, size_t len, uint64_t xcr0, uint64_t *ret)
{
	_cleanup_(msg_freep) Image__Core *core = NULL;
	size_t pos = IMAGE_HEADER, size;
	const uint8_t *entry;

	if (image_check(img, len, IMAGE_MAGIC_CORE) < 0 ||
	    image_next(img, len, &pos, &entry, &size) <= 0)
		return -EBADMSG;
	core = msg_unpack(&image__core__descriptor, entry, size);
	if (!core)
		return -EBADMSG;
	*ret = 0;
	if (core->thread_info && core->thread_info->fpregs) /* a zombie has no registers */
		*ret = xcr0 & missing_sets(core->thread_info->fpregs->xsave);
	return 0;
}

int saved_registers_check(int images, struct err *e)
{
	_cleanup_free_ uint8_t *img = NULL;
	uint64_t missing = 0;
	size_t len;
	/* All threads were saved on one CPU, so the job's first process speaks for them. */
	int r = images_read(images, "core-1.img", IMAGE_FIX_MAX, &img, &len);

	if (r == 0)
		r = saved_registers_missing(img, len, cpu_xcr0(), &missing);
	if (r < 0)
		return err_sys(e, r, "Cannot read the job's registers from its images");
	if (!missing)
		return 0;
	return err_set(
		e, -ENOTSUP,
		"The CPU of this node has more registers than the job has room for (XCR0 adds "
		"0x%llx): choose a node with the kind of CPU on which the job was saved.",
		(unsigned long long)missing);
}
