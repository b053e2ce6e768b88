/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the registers in criu's images with those of this CPU; see saved_registers.h. */
#include "ckpt/state/saved_registers.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/auxv.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/cpu_features.h"
#include "common/cleanup.h"
#include "common/net/message.h"

#define MPX_ENABLED 0x1u /* in BNDCFGU */

struct check {
	int images;
	uint64_t least_stack; /* bytes; 0: any signal stack will do */
	struct err *e;
};

void saved_registers_describe(Worker__Extra *extra)
{
	extra->has_xfeatures = extra->has_xsave_size = true;
	extra->xfeatures = cpu_xcr0();
	extra->xsave_size = cpu_xsave_size();
}

bool saved_registers_differ(const Worker__Extra *extra)
{
	const struct cpu saved = {.xfeatures = extra->xfeatures, .xsave_size = extra->xsave_size};
	const struct cpu own = {.xfeatures = cpu_xcr0(), .xsave_size = cpu_xsave_size()};

	return extra->has_xfeatures && !cpu_has_same_registers(&saved, &own);
}

static uint64_t absent_sets(const Image__Xsave *x)
{
	if (!x)
		return XCR0_AVX | XCR0_MPX | XCR0_AVX512 | XCR0_KEYS;
	return (x->n_avx ? 0 : XCR0_AVX) | (x->n_mpx ? 0 : XCR0_MPX) |
	       (x->n_avx512 ? 0 : XCR0_AVX512) | (x->n_protection_keys ? 0 : XCR0_KEYS);
}

int saved_registers_parse(const uint8_t *img, size_t len, struct saved_thread *ret)
{
	_cleanup_(msg_freep) Image__Core *core = NULL;
	size_t pos = IMAGE_HEADER, size;
	const Image__SignalStack *stack;
	const Image__Xsave *x;
	const uint8_t *entry;

	if (image_check(img, len, IMAGE_MAGIC_CORE) < 0 ||
	    image_next(img, len, &pos, &entry, &size) <= 0)
		return -EBADMSG;
	core = msg_unpack(&image__core__descriptor, entry, size);
	if (!core)
		return -EBADMSG;
	*ret = (struct saved_thread){0};
	if (!core->thread_info || !core->thread_info->fpregs) /* a zombie has no registers */
		return 0;
	x = core->thread_info->fpregs->xsave;
	stack = core->thread_core ? core->thread_core->signal_stack : NULL;
	ret->absent_sets = absent_sets(x);
	ret->uses_mpx = x && x->n_mpx && x->mpx[0] & MPX_ENABLED;
	if (stack && !(stack->flags & SS_DISABLE))
		ret->signal_stack = stack->size;
	return 0;
}

static int read_thread(int images, const char *name, struct saved_thread *ret, struct err *e)
{
	_cleanup_free_ uint8_t *img = NULL;
	size_t len;
	int r = images_read(images, name, IMAGE_FIX_MAX, &img, &len);

	if (r == 0)
		r = saved_registers_parse(img, len, ret);
	return r < 0 ? err_sys(e, r, "Cannot read the job's registers from its images") : 0;
}

static int check_older_images(int images, struct err *e)
{
	struct saved_thread t = {0};
	/* All threads were saved on one CPU, so the job's first process speaks for them. */
	const int r = read_thread(images, "core-1.img", &t, e);

	if (r < 0 || !(t.absent_sets & cpu_xcr0()))
		return r;
	return err_because(
		e, -ENOTSUP, CAUSE_REGISTERS,
		"The CPU of this node has more registers than the job has room for (XCR0 "
		"adds 0x%llx): " CPU_OWN_KIND ".",
		(unsigned long long)(t.absent_sets & cpu_xcr0()));
}

static int check_thread(void *arg, const char *name)
{
	const struct check *c = arg;
	struct saved_thread t = {0};
	const int r = strncmp(name, "core-", 5) == 0 ? read_thread(c->images, name, &t, c->e) : 0;

	if (t.uses_mpx && !(cpu_xcr0() & XCR0_MPX))
		return err_because(
			c->e, -ENOTSUP, CAUSE_REGISTERS,
			"the job uses MPX, which the CPU of the destination lacks: " CPU_OWN_KIND);
	if (t.signal_stack && t.signal_stack < c->least_stack)
		return err_because(
			c->e, -ENOTSUP, CAUSE_REGISTERS,
			"the job has a signal stack (sigaltstack) of %llu bytes, and the CPU "
			"of the destination needs %llu: " CPU_OWN_KIND,
			(unsigned long long)t.signal_stack, (unsigned long long)c->least_stack);
	return r;
}

/*
 * We do not know how much stack a handler needs. If the kernel's frame grows, demand as much again:
 * enough to bind a function, and still less than the 8 KiB that programs have long been told.
 */
static uint64_t least_signal_stack(const Worker__Extra *extra)
{
	/* The frame holds the registers of AMX only in a process that has asked for them. */
	const uint32_t area =
		cpu_xsave_size_for(extra->xfeatures & XCR0_AMX ? ~UINT64_C(0) : ~XCR0_AMX);
	const uint64_t unused = cpu_xsave_size_for(~UINT64_C(0)) - area;

	return area > extra->xsave_size ? 2 * (getauxval(AT_MINSIGSTKSZ) - unused) : 0;
}

int saved_registers_check(int images, const Worker__Extra *extra, struct err *e)
{
	const uint64_t lacked = extra->xfeatures & ~cpu_xcr0() & ~XCR0_MPX;
	struct check c = {.images = images, .e = e};

	if (!extra->has_xfeatures)
		return check_older_images(images, e);
	if (!saved_registers_differ(extra))
		return 0;
	/* Home has made sure of this, unless the node has got another CPU since it last told. */
	if (lacked)
		return err_because(
			e, -ENOTSUP, CAUSE_REGISTERS,
			"the CPU of the destination lacks registers that the job may use "
			"(XCR0 lacks 0x%llx): " CPU_OWN_KIND,
			(unsigned long long)lacked);
	c.least_stack = least_signal_stack(extra);
	return images_each(images, check_thread, &c);
}
