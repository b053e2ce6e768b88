/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements block_hash.h with libgcrypt, whose SHA-256 is several times as fast as GnuTLS's. */
#include "mfsfuse/wire/block_hash.h"

#include <gcrypt.h>

/* It must run before there are threads. */
__attribute__((constructor)) static void init_library(void)
{
	(void)gcry_check_version(NULL);
}

void block_hash(const uint8_t *block, size_t len, uint8_t ret[MFS_HASH_SIZE])
{
	gcry_md_hash_buffer(GCRY_MD_SHA256, ret, block, len);
}
