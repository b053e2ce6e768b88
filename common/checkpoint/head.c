/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and parses the head of a checkpoint file. The signature is checked in checkpoint_sign.c, so
 * that mosix-run, which only reads heads, needs no GnuTLS.
 */
#include "common/checkpoint/head.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/net/message.h"

int checkpoint_damaged(const char *name, struct err *e)
{
	return err_set(e, -EBADMSG, "The checkpoint %s is cut off or damaged; use another one",
		       name);
}

static bool is_portable(const struct checkpoint_prefix *p)
{
	return le32toh(p->version) == CHECKPOINT_FORMAT_PORTABLE;
}

/* Returns the size of the whole head, given its first bytes, or a negative errno. */
static int head_size(const void *data, size_t len, const char *name, struct err *e)
{
	struct checkpoint_prefix p;

	if (len < sizeof(p) || memcmp(data, CHECKPOINT_MAGIC, sizeof(p.magic)) != 0)
		return err_set(e, -ENOMSG, "%s is not a checkpoint", name);
	memcpy(&p, data, sizeof(p));
	if (le32toh(p.version) != CHECKPOINT_FORMAT_HOME && !is_portable(&p))
		return err_set(
			e, -ENOTSUP,
			"The checkpoint %s has format %u, and this MOSIX reads formats 1 and 2; "
			"upgrade MOSIX",
			name, le32toh(p.version));
	if (le32toh(p.length) > CHECKPOINT_HEAD_MAX)
		return checkpoint_damaged(name, e);
	return (int)(sizeof(p) + le32toh(p.length) + (is_portable(&p) ? CHECKPOINT_SEALED_KEY : 0) +
		     CHECKPOINT_SIGNATURE);
}

static bool is_complete_head(const Mosix__CheckpointHead *m)
{
	return m && m->id.len == CHECKPOINT_ID_SIZE && m->command && m->node && m->spec &&
	       m->spec->n_stdio == 3;
}

int checkpoint_head_parse(struct checkpoint_head *ret, const ProtobufCBinaryData *bytes,
			  const char *name, struct err *e)
{
	struct checkpoint_prefix p;
	const int size = head_size(bytes->data, bytes->len, name, e);

	*ret = (struct checkpoint_head){0};
	if (size < 0)
		return size;
	memcpy(&p, bytes->data, sizeof(p));
	ret->is_portable = is_portable(&p);
	if ((size_t)size == bytes->len)
		ret->fields = msg_unpack(&mosix__checkpoint_head__descriptor,
					 bytes->data + sizeof(p), le32toh(p.length));
	if (!is_complete_head(ret->fields))
		return checkpoint_damaged(name, e);
	ret->bytes = (ProtobufCBinaryData){bytes->len, malloc(bytes->len)};
	if (!ret->bytes.data)
		return err_sys(e, -ENOMEM, "Cannot read %s", name);
	memcpy(ret->bytes.data, bytes->data, bytes->len);
	return 0;
}

int checkpoint_head_read(struct checkpoint_head *ret, int fd, const char *name, struct err *e)
{
	_cleanup_free_ uint8_t *data = NULL;
	struct checkpoint_prefix p;
	ssize_t n = pread(fd, &p, sizeof(p), 0);

	*ret = (struct checkpoint_head){0};
	if (n >= 0) {
		const int size = head_size(&p, (size_t)n, name, e);

		if (size < 0)
			return size;
		data = malloc((size_t)size);
		n = data ? pread(fd, data, (size_t)size, 0) : -1;
	}
	if (n < 0)
		return err_sys(e, -errno, "Cannot read %s", name);
	return checkpoint_head_parse(ret, &(ProtobufCBinaryData){(size_t)n, data}, name, e);
}

void checkpoint_head_done(struct checkpoint_head *h)
{
	free(h->bytes.data);
	msg_free(h->fields);
	*h = (struct checkpoint_head){0};
}
