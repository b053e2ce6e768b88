/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Measures and chooses the offsets of a job's time namespace; see job_clocks.h. */
#include "ckpt/time/job_clocks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/xattr.h>
#include <unistd.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "ckpt/preload/restore/clock_offsets.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define TIME_MAX (INT64_MAX / 2) /* the kernel's limit for the clocks of a time namespace */
#define ATTRIBUTE "trusted.mosix.clocks"
#define KERNELS_MAX 64 /* the first ones stay: they have the smallest errors */
#define ATTRIBUTE_SIZE (KERNELS_MAX * 40)

void job_clocks_note(struct clock_readings *r, enum clocks_moment moment)
{
	r->at[moment] = (struct clock_times){clock_nsec(), clock_read_nsec(CLOCK_BOOTTIME)};
}

/* ------------------------------------------------------------------ this kernel */

/*
 * Converts the worker's readings to the clocks of a time namespace with the offsets @to. The worker
 * has offsets of its own if its node is a container.
 */
static int convert_readings(struct clock_readings *readings, struct clock_times to)
{
	struct clock_times own;
	const int r = time_offsets_read(OWN_TIME_OFFSETS, &own);

	for (size_t i = 0; r == 0 && i < _CLOCKS_MOMENTS; i++)
		if (readings->at[i].monotonic_ns)
			readings->at[i] = clock_times_shift(readings->at[i], own, to);
	return r;
}

/* A boot ID identifies a running kernel, and with it the origin of its clocks. */
static uint64_t hash_boot_id(const char *id)
{
	char line[64];

	snprintf(line, sizeof(line), "%.*s\n", (int)strcspn(id, "\n"), id);
	return XXH3_64bits(line, strlen(line));
}

static int identify_kernel(uint64_t *ret)
{
	_cleanup_free_ char *id = NULL;
	const int r = file_read_at(AT_FDCWD, "/proc/sys/kernel/random/boot_id", 128, &id, NULL);

	if (r >= 0)
		*ret = hash_boot_id(id) + TEST_NUMBER("node/kernel", 0);
	return r;
}

/* ------------------------------------------------------------------ between moves */

static Worker__ClockTimes pack_times(struct clock_times t)
{
	Worker__ClockTimes m = WORKER__CLOCK_TIMES__INIT;

	m.has_monotonic = m.has_boottime = true;
	m.monotonic = t.monotonic_ns;
	m.boottime = t.boottime_ns;
	return m;
}

static int remember_offsets(const Worker__Clocks *clocks, const char *cgroup)
{
	_cleanup_free_ uint8_t *packed = NULL;
	size_t len;
	const int r = msg_pack(&clocks->base, &packed, &len);

	if (r < 0 || len > ATTRIBUTE_SIZE)
		return r < 0 ? r : -E2BIG;
	return setxattr(cgroup, ATTRIBUTE, packed, len, 0) < 0 ? -errno : 0;
}

static Worker__Clocks *recall_offsets(const char *cgroup)
{
	uint8_t packed[ATTRIBUTE_SIZE];
	const ssize_t len = getxattr(cgroup, ATTRIBUTE, packed, sizeof(packed));

	return len > 0 ? msg_unpack(&worker__clocks__descriptor, packed, (size_t)len) : NULL;
}

int job_clocks_begin(const char *cgroup, struct clock_times here, struct clock_times at_home,
		     const char *home_boot_id)
{
	Worker__ClockTimes home = pack_times(at_home), own = pack_times(here);
	Worker__Clocks clocks = WORKER__CLOCKS__INIT;
	Worker__ClockTimes *offsets[] = {&home, &own};
	const int r = identify_kernel(&own.kernel);

	home.has_kernel = own.has_kernel = true;
	home.kernel = hash_boot_id(home_boot_id);
	clocks.offsets = offsets;
	clocks.n_offsets = ARRAY_SIZE(offsets);
	return r < 0 ? r : remember_offsets(&clocks, cgroup);
}

/* ------------------------------------------------------------------ the source */

/* Adds the job's offsets on earlier kernels to @c, and @current for this kernel. */
static int add_offsets(Worker__Clocks *c, const char *cgroup, struct clock_times current)
{
	_cleanup_(msg_freep) Worker__Clocks *earlier = recall_offsets(cgroup);
	Worker__ClockTimes here = pack_times(current);
	const int r = identify_kernel(&here.kernel);

	if (r < 0)
		return r;
	for (size_t i = 0; earlier && i < earlier->n_offsets; i++) {
		const Worker__ClockTimes *t = earlier->offsets[i];

		if (t->kernel != here.kernel && !MSG_APPEND(c, offsets, t))
			return -ENOMEM;
	}
	here.has_kernel = true;
	return c->n_offsets >= KERNELS_MAX || MSG_APPEND(c, offsets, &here) ? 0 : -ENOMEM;
}

int job_clocks_save(const struct clock_readings *sent, pid_t init, const char *cgroup,
		    Worker__Extra *extra)
{
	struct clock_readings readings = *sent;
	struct clock_times offsets;
	int r = time_offsets_read(proc_path(init, "timens_offsets").s, &offsets);

	if (r == 0)
		r = convert_readings(&readings, offsets);
	if (r < 0)
		return r == -ENOENT ? -EOPNOTSUPP : r;
	extra->clocks = malloc(sizeof(*extra->clocks));
	if (!extra->clocks)
		return -ENOMEM;
	worker__clocks__init(extra->clocks);
	for (size_t i = 0; i < _CLOCKS_MOMENTS; i++) {
		const Worker__ClockTimes t = pack_times(readings.at[i]);

		if (!MSG_APPEND(extra->clocks, readings, &t))
			return -ENOMEM;
	}
	return add_offsets(extra->clocks, cgroup, offsets);
}

/* ------------------------------------------------------------------ the destination */

static bool is_in_range(const Worker__ClockTimes *t)
{
	return t->monotonic > -TIME_MAX && t->monotonic < TIME_MAX && t->boottime > -TIME_MAX &&
	       t->boottime < TIME_MAX;
}

static bool is_read_at_both_ends(const struct clock_readings *arrived, const Worker__Clocks *c,
				 size_t moment)
{
	return moment < c->n_readings && c->readings[moment]->monotonic > 0 &&
	       is_in_range(c->readings[moment]) && arrived->at[moment].monotonic_ns;
}

/* Raises @offsets to at least @t less @base. */
static void raise_offsets(struct clock_times *offsets, const Worker__ClockTimes *t,
			  struct clock_times base)
{
	offsets->monotonic_ns = MAX(offsets->monotonic_ns, t->monotonic - base.monotonic_ns);
	offsets->boottime_ns = MAX(offsets->boottime_ns, t->boottime - base.boottime_ns);
}

static void raise_to_earlier(struct clock_times *offsets, const Worker__Clocks *c, uint64_t kernel)
{
	for (size_t i = 0; i < c->n_offsets; i++)
		if (c->offsets[i]->kernel == kernel && is_in_range(c->offsets[i]))
			raise_offsets(offsets, c->offsets[i], (struct clock_times){0});
}

bool job_clocks_choose(const struct clock_readings *arrived, const Worker__Clocks *clocks,
		       uint64_t kernel, struct clock_times *ret)
{
	if (!is_read_at_both_ends(arrived, clocks, CLOCKS_AT_STATE))
		return false;
	*ret = (struct clock_times){INT64_MIN, INT64_MIN};
	for (size_t i = 0; i < _CLOCKS_MOMENTS; i++)
		if (is_read_at_both_ends(arrived, clocks, i))
			raise_offsets(ret, clocks->readings[i], arrived->at[i]);
	raise_to_earlier(ret, clocks, kernel);
	return true;
}

int job_clocks_prepare(const struct clock_readings *arrived, const Worker__Clocks *clocks,
		       const char *cgroup)
{
	_cleanup_(msg_freep) Worker__Clocks *begun = clocks ? NULL : recall_offsets(cgroup);
	struct clock_times offsets = {-TIME_MAX, -TIME_MAX};
	struct clock_readings readings = *arrived;
	uint64_t kernel;
	int r = convert_readings(&readings, (struct clock_times){0});

	if (r >= 0)
		r = identify_kernel(&kernel);
	if (r < 0 || (!clocks && !begun))
		return r == -ENOENT ? -EOPNOTSUPP : r;
	if (begun)
		raise_to_earlier(&offsets, begun, kernel);
	else if (!job_clocks_choose(&readings, clocks, kernel, &offsets))
		return -EBADMSG;
	else /* a failure only loses the frames' times on the way */
		(void)remember_offsets(clocks, cgroup);
	return time_offsets_write(CLOCK_OFFSETS_FILE, O_CREAT | O_EXCL, offsets);
}
