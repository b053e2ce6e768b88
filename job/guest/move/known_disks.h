/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a job keep the device numbers that it knows, although a reboot of its home has given the
 * disks other ones. A checkpoint notes the number at each of the job's mount points. A restore
 * makes an alias (ckpt/files/stat_shim.h) for each that differs, and moves carry the aliases on.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_KNOWN_DISKS_H
#define MOSIX_JOB_GUEST_MOVE_KNOWN_DISKS_H

#include "common/pack.h"
#include "job/guest/job_copy.h"

struct known_disks {
	uint8_t count;
	struct {
		uint64_t point; /* the hash of a mount point */
		uint32_t device;
	} list[STAT_ALIASES_MAX];
};

/* May wait for a file server, so call it in an inspector. */
void known_disks_find(const struct job_copy *c, struct known_disks *ret);
/* @disks is empty for a move. */
void known_disks_pack(const struct job_copy *c, const struct known_disks *disks, struct packer *p);
/* Sets the aliases of a copy whose container is built. A checkpoint may have none. */
void known_disks_unpack(struct job_copy *c, struct unpacker *u);

#endif
