/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Thaws a copy so that its interrupted system calls continue. mosix-thaw first repairs them, which
 * may wait for the job's locks. It is a child also because a tracer gets the job's zombies.
 */
#ifndef MOSIX_DAEMON_COPIES_THAW_H
#define MOSIX_DAEMON_COPIES_THAW_H

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

struct copy;

/* Returns 0 or a negative errno. The copy stays frozen if it has a new reason by the end. */
int copy_thaw(const struct copy *c);
/*
 * Returns true if it has kept the message for the copy's guest until the thaw is over. The guest
 * may need to freeze or trace the job for it.
 */
bool thaw_delays(const struct copy *c, uint16_t type, const ProtobufCMessage *m);

#endif
