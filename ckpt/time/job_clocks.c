/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Measures and chooses the offsets of a job's time namespace; see job_clocks.h. */
#include "ckpt/time/job_clocks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <xxhash.h>

#include "ckpt/preload/restore/clock_offsets.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define NSEC INT64_C(1000000000)
#define TIME_MAX (INT64_MAX / 2) /* the kernel's limit for the clocks of a time namespace */
#define ATTRIBUTE "trusted.mosix.clocks"
#define KERNELS_MAX 64 /* the first ones stay: they have the smallest errors */
#define ATTRIBUTE_SIZE (KERNELS_MAX * 40)

void job_clocks_note(struct clock_readings *r, enum clocks_moment moment)
{
	r->at[moment] = (struct clock_times){clock_nsec(), clock_read_nsec(CLOCK_BOOTTIME)};
}

/* ------------------------------------------------------------------ this kernel */

/* Reads the offsets of the time namespace of @pid. */
static int read_offsets(pid_t pid, struct clock_times *ret)
{
	_cleanup_free_ char *text = NULL;
	int64_t sec[2], nsec[2];
	int r;

	r = file_read_at(AT_FDCWD, proc_path(pid, "timens_offsets").s, 256, &text, NULL);
	if (r < 0)
		return r;
	/* NOLINTNEXTLINE(cert-err34-c): the kernel wrote these numbers */
	if (sscanf(text, "monotonic %" SCNd64 " %" SCNd64 " boottime %" SCNd64 " %" SCNd64, &sec[0],
		   &nsec[0], &sec[1], &nsec[1]) != 4)
		return -EBADMSG;
	*ret = (struct clock_times){sec[0] * NSEC + nsec[0], sec[1] * NSEC + nsec[1]};
	return 0;
}

/*
 * Converts the worker's readings to the clocks of a time namespace with the offsets @to. The worker
 * has offsets of its own if its node is a container.
 */
static int convert_readings(struct clock_readings *readings, struct clock_times to)
{
	struct clock_times own;
	const int r = read_offsets(getpid(), &own);

	for (size_t i = 0; r == 0 && i < _CLOCKS_MOMENTS; i++) {
		struct clock_times *t = &readings->at[i];

		if (!t->monotonic_ns)
			continue;
		t->monotonic_ns += to.monotonic_ns - own.monotonic_ns;
		t->boottime_ns += to.boottime_ns - own.boottime_ns;
	}
	return r;
}

/* Identifies the running kernel, and with it the origin of its clocks. */
static int identify_kernel(uint64_t *ret)
{
	_cleanup_free_ char *id = NULL;
	size_t len;
	const int r = file_read_at(AT_FDCWD, "/proc/sys/kernel/random/boot_id", 128, &id, &len);

	if (r == 0)
		*ret = XXH3_64bits(id, len) + TEST_NUMBER("node/kernel", 0);
	return r;
}

/* ------------------------------------------------------------------ the source */

static Worker__ClockTimes pack_times(struct clock_times t)
{
	Worker__ClockTimes m = WORKER__CLOCK_TIMES__INIT;

	m.has_monotonic = m.has_boottime = true;
	m.monotonic = t.monotonic_ns;
	m.boottime = t.boottime_ns;
	return m;
}

/* Adds the job's offsets on earlier kernels to @c, and @current for this kernel. */
static int add_offsets(Worker__Clocks *c, const char *cgroup, struct clock_times current)
{
	uint8_t packed[ATTRIBUTE_SIZE];
	const ssize_t len = getxattr(cgroup, ATTRIBUTE, packed, sizeof(packed));
	_cleanup_(msg_freep) Worker__Clocks *earlier =
		len > 0 ? msg_unpack(&worker__clocks__descriptor, packed, (size_t)len) : NULL;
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
	int r = read_offsets(init, &offsets);

	if (r == 0)
		r = convert_readings(&readings, offsets);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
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

bool job_clocks_choose(const struct clock_readings *arrived, const Worker__Clocks *clocks,
		       uint64_t kernel, struct clock_times *ret)
{
	if (!is_read_at_both_ends(arrived, clocks, CLOCKS_AT_STATE))
		return false;
	*ret = (struct clock_times){INT64_MIN, INT64_MIN};
	for (size_t i = 0; i < _CLOCKS_MOMENTS; i++)
		if (is_read_at_both_ends(arrived, clocks, i))
			raise_offsets(ret, clocks->readings[i], arrived->at[i]);
	for (size_t i = 0; i < clocks->n_offsets; i++)
		if (clocks->offsets[i]->kernel == kernel && is_in_range(clocks->offsets[i]))
			raise_offsets(ret, clocks->offsets[i], (struct clock_times){0});
	return true;
}

/* Writes a line of timens_offsets, in which the nanoseconds must not be negative. */
static int write_offset(int fd, const char *clock, int64_t ns)
{
	const int64_t rest = (ns % NSEC + NSEC) % NSEC, sec = ns / NSEC - (ns % NSEC < 0);

	return dprintf(fd, "%s %" PRId64 " %" PRId64 "\n", clock, sec, rest) < 0 ? -errno : 0;
}

static int write_offsets(struct clock_times offsets)
{
	_cleanup_fd_ int fd =
		open(CLOCK_OFFSETS_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	const int r = fd < 0 ? -errno : write_offset(fd, "monotonic", offsets.monotonic_ns);

	return r < 0 ? r : write_offset(fd, "boottime", offsets.boottime_ns);
}

/* A failure is no reason to refuse the job: it only loses the frames' times on the way. */
static void remember_offsets(const Worker__Clocks *clocks, const char *cgroup)
{
	_cleanup_free_ uint8_t *packed = NULL;
	size_t len;

	if (msg_pack(&clocks->base, &packed, &len) == 0 && len <= ATTRIBUTE_SIZE)
		(void)setxattr(cgroup, ATTRIBUTE, packed, len, 0);
}

int job_clocks_prepare(const struct clock_readings *arrived, const Worker__Clocks *clocks,
		       const char *cgroup)
{
	struct clock_readings readings = *arrived;
	struct clock_times offsets;
	uint64_t kernel;
	int r;

	if (!clocks)
		return 0;
	r = convert_readings(&readings, (struct clock_times){0});
	if (r == 0)
		r = identify_kernel(&kernel);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (!job_clocks_choose(&readings, clocks, kernel, &offsets))
		return -EBADMSG;
	remember_offsets(clocks, cgroup);
	return write_offsets(offsets);
}
