/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the GPUs in this node's description up to date. A card counts once /dev has all its files,
 * which NVIDIA's tools may create long after the boot. So a thread looks again whenever /dev has
 * changed. Other nodes learn of a change through new links, as in criu_watch.h.
 */
#ifndef MOSIX_DAEMON_CLUSTER_GPU_WATCH_H
#define MOSIX_DAEMON_CLUSTER_GPU_WATCH_H

struct mosixd;

/* Enters the cards into d->own_info, unless their driver takes seconds to answer. */
void gpu_watch_start(struct mosixd *d);
void gpu_watch_stop(struct mosixd *d);
/* Looks again although /dev is the same. */
void gpu_watch_look_again(void);

#endif
