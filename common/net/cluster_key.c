/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and creates the cluster key file, derives keys and gets random bytes; see cluster_key.h. */
#include "common/net/cluster_key.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/text_file.h"
#include "common/fd.h"

#define TEXT_SIZE (2 * KEY_SIZE)
#define FILE_SIZE_MAX 1024 /* leaves room for white space that editors add */
#define LABEL_MAX 64

static int hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

/*
 * Parses the hexadecimal digits, skipping blanks, line ends and a byte-order mark. Returns 0, or
 * -EINVAL with a message that reveals nothing of the key.
 */
static int parse_key(const char *path, const char *text, size_t len, uint8_t ret[KEY_SIZE],
		     struct err *e)
{
	size_t digits = 0;

	for (size_t i = text_bom_len(text, len); i < len; i++) {
		int digit = hex_digit(text[i]);

		if (text[i] && strchr(" \t\r\n", text[i]))
			continue;
		if (digit < 0)
			return err_set(
				e, -EINVAL,
				"%s is not a cluster key: it must hold %d hexadecimal digits "
				"and nothing else, and not in UTF-16; copy it again from another "
				"node",
				path, TEXT_SIZE);
		if (digits < TEXT_SIZE)
			ret[digits / 2] = (uint8_t)(ret[digits / 2] << 4 | digit);
		digits++;
	}
	if (digits == TEXT_SIZE)
		return 0;
	return err_set(
		e, -EINVAL,
		"%s is not a cluster key: it must hold %d hexadecimal digits, not %zu; copy it "
		"again from another node",
		path, TEXT_SIZE, digits);
}

int key_load(const char *path, uint8_t ret[KEY_SIZE], struct err *e)
{
	_cleanup_fd_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	char text[FILE_SIZE_MAX + 1];
	uint8_t key[KEY_SIZE] = {0};
	struct stat st;
	ssize_t n;
	int r;

	if (fd < 0 && errno == ENOENT)
		return err_set(e, -ENOENT,
			       "cannot open the cluster key %s: No such file or directory; copy it "
			       "from another node, or make the first one with 'mosixctl keygen'",
			       path);
	if (fd < 0 || fstat(fd, &st) < 0)
		return err_sys(e, -errno, "cannot open the cluster key %s", path);
	if (!S_ISREG(st.st_mode))
		return err_set(e, -EINVAL, "the cluster key %s is not a regular file", path);
	if (st.st_uid != 0 && st.st_uid != geteuid())
		return err_set(e, -EACCES,
			       "the cluster key %s belongs to user %u: chown it to root", path,
			       (unsigned int)st.st_uid);
	if (st.st_mode & 077)
		return err_set(e, -EACCES,
			       "the cluster key %s can be used by others (mode %04o): "
			       "make a new key if it may have been read, then chmod 600 it",
			       path, (unsigned int)st.st_mode & 07777);
	/* The buffer has one spare byte, to detect a file that is too long. */
	n = fd_read_up_to(fd, text, sizeof(text));
	if (n < 0)
		return err_sys(e, (int)n, "cannot read the cluster key %s", path);
	if (n > FILE_SIZE_MAX)
		r = err_set(e, -EINVAL,
			    "%s is not a cluster key: it has more than %d bytes instead of %d "
			    "hexadecimal digits",
			    path, FILE_SIZE_MAX, TEXT_SIZE);
	else
		r = parse_key(path, text, (size_t)n, key, e);
	if (r == 0)
		memcpy(ret, key, KEY_SIZE);
	explicit_bzero(text, sizeof(text));
	explicit_bzero(key, sizeof(key));
	return r;
}

static int write_key(const char *path)
{
	char text[TEXT_SIZE + 2];
	uint8_t key[KEY_SIZE];
	int r = key_random(key, sizeof(key));

	if (r < 0)
		return r;
	for (size_t i = 0; i < KEY_SIZE; i++)
		snprintf(text + 2 * i, 3, "%02x", key[i]);
	text[TEXT_SIZE] = '\n';
	r = file_create_at(AT_FDCWD, path, text, TEXT_SIZE + 1, 0600);
	explicit_bzero(text, sizeof(text));
	explicit_bzero(key, sizeof(key));
	return r;
}

int key_create(const char *path, struct err *e)
{
	int r = write_key(path);

	return r < 0 ? err_sys(e, r, "cannot make the cluster key %s", path) : 0;
}

int key_derive(const uint8_t key[KEY_SIZE], const char *label, uint8_t ret[KEY_SIZE])
{
	uint8_t in[KEY_SIZE], prk[32];
	gnutls_datum_t secret = {.data = in, .size = sizeof(in)};
	gnutls_datum_t salt = {0};
	gnutls_datum_t mid = {.data = prk, .size = sizeof(prk)};
	char info[LABEL_MAX + 8];
	gnutls_datum_t about = {.data = (unsigned char *)info};
	int n = snprintf(info, sizeof(info), "mosix %s", label);
	int r;

	if (n < 0 || (size_t)n >= sizeof(info))
		return -EINVAL;
	about.size = (unsigned int)n;
	memcpy(in, key, sizeof(in));
	r = gnutls_hkdf_extract(GNUTLS_MAC_SHA256, &secret, &salt, prk);
	if (r >= 0)
		r = gnutls_hkdf_expand(GNUTLS_MAC_SHA256, &mid, &about, ret, KEY_SIZE);
	explicit_bzero(in, sizeof(in));
	explicit_bzero(prk, sizeof(prk));
	return r < 0 ? -EIO : 0;
}

int key_random(uint8_t *ret, size_t len)
{
	while (len) {
		const ssize_t n = TEMP_FAILURE_RETRY(getrandom(ret, len, 0));

		if (n < 0)
			return -errno;
		ret += n;
		len -= (size_t)n;
	}
	return 0;
}
