/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks that a client has the key before GnuTLS parses anything of it. The first record of TLS 1.3
 * with a pre-shared key ends with a *binder*, a MAC of all that precedes it (RFC 8446, 4.2.11.2).
 * So the check needs only the record's length. A recorded record passes it too.
 */
#ifndef MOSIX_COMMON_NET_TLS_PROOF_H
#define MOSIX_COMMON_NET_TLS_PROOF_H

#include "common/net/stream.h"
#include "common/net/tls_record.h"

#define TLS_HELLO_MAX 4096

/* Returns the size of the first record, whose header is at @record, or -EPROTO. */
ssize_t tls_proof_size(const uint8_t record[TLS_HEADER]);
/* Returns 0, -EACCES if the binder is for another key, or -EPROTO if there is none. */
int tls_proof_check(const uint8_t *record, size_t size, const uint8_t key[STREAM_KEY_SIZE]);

#endif
