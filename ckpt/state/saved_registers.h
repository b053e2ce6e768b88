/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks in criu's images whether the job's threads can go on with the registers of this CPU. */
#ifndef MOSIX_CKPT_STATE_SAVED_REGISTERS_H
#define MOSIX_CKPT_STATE_SAVED_REGISTERS_H

#include <stddef.h>
#include <stdint.h>

#include "ckpt/worker.pb-c.h"
#include "common/err.h"

/* Notes this CPU's registers in @extra. */
void saved_registers_describe(Worker__Extra *extra);
/* True if @extra comes from a CPU with other registers, so that register_areas.h has work to do. */
bool saved_registers_differ(const Worker__Extra *extra);

/*
 * Checks the images in the directory @images. Returns 0, or a negative errno with a message.
 *
 * Stored images that do not name their CPU are refused if this one has more registers.
 */
int saved_registers_check(int images, const Worker__Extra *extra, struct err *e);

/* What the image core-*.img says of its thread. */
struct saved_thread {
	uint64_t absent_sets;  /* bits of XCR0 that criu knows, and the CPU lacked */
	bool uses_mpx;         /* criu would silently drop that */
	uint64_t signal_stack; /* bytes; 0 if there is none */
};

/* Returns 0 or -EBADMSG. */
int saved_registers_parse(const uint8_t *img, size_t len, struct saved_thread *ret);

#endif
