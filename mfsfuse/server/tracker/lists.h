/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the parts of WITNESS_LIST until the request comes that they belong to. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_LISTS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_LISTS_H

#include "common/witness/request.h"

/* Returns 0 or a negative errno, after which the list is gone. */
int lists_add(const struct witness_request *m);
/* Takes the list of @m, which may name none. The caller frees ret->data. Returns 0 or -ESTALE. */
int lists_take(const struct witness_request *m, struct packer *ret);

#endif
