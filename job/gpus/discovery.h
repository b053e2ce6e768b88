/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds this node's GPUs in the files of their kernel drivers: /proc/driver/nvidia for NVIDIA, and
 * /sys/class/kfd for AMD. A card's slot follows from the number of its device file, so it needs no
 * record, and one device file never has two slots.
 */
#ifndef MOSIX_JOB_GPUS_DISCOVERY_H
#define MOSIX_JOB_GPUS_DISCOVERY_H

#include <stddef.h>

#include "policy/queue/cards.h"

#define GPU_DEVICE_SIZE 24

struct gpu {
	unsigned int slot;
	char model[CARD_MODEL_SIZE];   /* begins with "NVIDIA " or "AMD " */
	char device[GPU_DEVICE_SIZE];  /* below /dev, such as "nvidia0" or "dri/renderD128" */
	char missing[GPU_DEVICE_SIZE]; /* a device file that it needs and /dev lacks; or "" */
};

/* Unused bytes are zero, so memcmp() can compare two lists. */
struct gpu_list {
	struct gpu cards[CARDS_MAX]; /* by slot */
	size_t count;
};

/* May wait for a driver that hangs. */
void gpus_discover(struct gpu_list *ret);

bool gpu_is_nvidia(const char *device);
/* Returns the further files below /dev that a card needs. The list ends with NULL. */
const char *const *gpu_common_devices(const char *device);
/* True if the entry @name of /dev leads to GPUs. */
bool gpu_is_in_entry(const char *name);

#endif
