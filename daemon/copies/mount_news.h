/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exchanges mount rules (ckpt/files/mount_rules.h) with the nodes to which this one has a link. */
#ifndef MOSIX_DAEMON_COPIES_MOUNT_NEWS_H
#define MOSIX_DAEMON_COPIES_MOUNT_NEWS_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;
struct node;

/* This node's mounts have changed. Its rules follow in a moment, if they differ. */
void mount_news_note_change(struct mosixd *d);
/* Sends them now, so that they precede the caller's next message. */
void mount_news_flush(struct mosixd *d);
void mount_news_on_link_up(struct node *n);
int mount_news_on_rules(struct mosixd *d, uint32_t from, const Mosix__MountRules *m);
void mount_news_free(struct mosixd *d);

#endif
