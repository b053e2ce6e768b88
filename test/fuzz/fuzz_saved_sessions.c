/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the sessions that mosix-mfsd takes over from its previous program. The server must be able
 * to save each accepted session again, and a session must close its descriptors when it expires.
 *
 * The input is the memory file. The server trusts the descriptors that the file names, so this
 * target replaces each by one that it has opened for that record.
 */
#include "test/fuzz/fuzz.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/session/session.h"
#include "mfsfuse/server/session_end.h"
#include "mfsfuse/server/upgrade/saved_sessions.h"

#define FIRST_FD 500
#define FDS_MAX 100
/* The kinds of records that begin with a descriptor. */
enum { KIND_FILE = 3, KIND_LOCK_OWNER = 4, KIND_PIN = 5, KIND_NFS_PIN = 9 };

/* Overwrites the next field of @record with a new descriptor of @file, number *@next. */
static bool give_descriptor(struct unpacker *record, int file, int *next)
{
	struct packer field = packer_on((uint8_t *)record->data, record->len);

	(void)unpack_u32(record);
	if (record->failed || *next == FIRST_FD + FDS_MAX)
		return false;
	fuzz_check(dup2(file, *next) == *next);
	pack_u32(&field, (uint32_t)(*next)++);
	return true;
}

/* Reads an open file's record up to the descriptor of its shared flock, if it has one. */
static bool has_shared_flock(struct unpacker *record)
{
	struct mfs_fh node;

	mfs_get_fh(record, &node);
	for (int i = 0; i < 2; i++)
		(void)unpack_u64(record);
	for (int i = 0; i < 4; i++)
		(void)unpack_u32(record);
	return unpack_u32(record);
}

/* Puts descriptors of @file into the records. Returns the length of those that have got theirs. */
static size_t give_descriptors(uint8_t *data, size_t size, int file)
{
	struct unpacker in = {.data = data, .len = size};
	int next = FIRST_FD;

	while (in.len) {
		const size_t start = size - in.len;
		const uint32_t kind = unpack_u32(&in);
		struct unpacker record = {0};

		record.data = (const uint8_t *)mfs_get_string(&in, &record.len);
		if (in.failed)
			break;
		if (kind != KIND_FILE && kind != KIND_LOCK_OWNER && kind != KIND_PIN &&
		    kind != KIND_NFS_PIN)
			continue;
		if (!give_descriptor(&record, file, &next))
			return start;
		if (kind == KIND_FILE && has_shared_flock(&record) &&
		    !give_descriptor(&record, file, &next)) {
			close(next - 1);
			return start;
		}
	}
	return size;
}

static void list_and_age(struct session *s, void *arg)
{
	struct session_list *l = arg;
	const int r = ARRAY_APPEND(l->v, l->size, l->count, s);

	fuzz_check(r == 0);
	s->disconnected_ms = 0;
}

static void save_and_expire(void)
{
	struct session_list l = {0};
	struct err e;
	int fd;

	sessions_each(list_and_age, &l);
	fd = sessions_save(&l, 0, &e);
	fuzz_check(fd >= 0);
	sessions_unsave(&l, fd);
	free(l.v);
	sessions_expire();
	fuzz_check(server.pins == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_fd_ int here = open(".", O_PATH | O_CLOEXEC);
	_cleanup_fd_ int file = memfd_create("file", MFD_CLOEXEC);
	_cleanup_free_ uint8_t *copy = malloc(size + 1);
	int saved, r;

	log_level = LOG_ERR;
	server.pins_max = 8;
	fuzz_check(here >= 0 && file >= 0 && copy);
	memcpy(copy, data, size);
	saved = memfd_from("sessions", copy, give_descriptors(copy, size, file));
	fuzz_check(saved >= 0 && chdir("/proc/self/fd") == 0);
	r = sessions_restore(saved);
	save_and_expire();
	fuzz_check(fchdir(here) == 0);
	/* After an error the server exits, and need not close the rest. */
	for (int fd = FIRST_FD; fd < FIRST_FD + FDS_MAX; fd++)
		fuzz_check(close(fd) < 0 || r < 0);
	return 0;
}
