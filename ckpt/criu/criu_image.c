/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the header of a criu image file and iterates over its entries. See criu_image.h. */
#include "ckpt/criu/criu_image.h"

#include <errno.h>

#include "common/pack.h"

int image_check(const uint8_t *img, size_t len, uint32_t magic)
{
	if (len < IMAGE_HEADER || le_get32(img) != IMAGE_MAGIC_COMMON || le_get32(img + 4) != magic)
		return -EBADMSG;
	return 0;
}

int image_next(const uint8_t *img, size_t len, size_t *pos, const uint8_t **ret, size_t *ret_len)
{
	size_t left = len - *pos, size;

	if (!left)
		return 0;
	if (left < sizeof(uint32_t))
		return -EBADMSG;
	size = le_get32(img + *pos);
	if (size > left - sizeof(uint32_t))
		return -EBADMSG;
	*ret = img + *pos + sizeof(uint32_t);
	*ret_len = size;
	*pos += sizeof(uint32_t) + size;
	return 1;
}
