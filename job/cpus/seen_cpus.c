/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes a node's CPUs, and writes the kernel's files from that elsewhere; see seen_cpus.h. */
#include "job/cpus/seen_cpus.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/rights/file_user.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"
#include "job/container/job_spec.h"

#define CPU_DIR CPU_TOPOLOGY_DIR "/cpu"
#define TEXT_MAX (16u << 20)
#define COVER_MS 10000

struct cpus {
	struct cpu_mask possible;
	struct cpu_topology online;
};

/* The cores take a file for each CPU, so they are read only when the CPUs have changed. */
static const struct cpus *read_own(void)
{
	static struct cpus own;
	const struct cpu_mask online = cpu_mask_read(CPU_DIR, "online");

	own.possible = cpu_mask_read(CPU_DIR, "possible");
	if (!cpu_mask_is_equal(&online, &own.online.cpus))
		cpu_topology_read(&own.online, CPU_TOPOLOGY_DIR, &online);
	return &own;
}

static ProtobufCBinaryData bytes_of(const struct cpu_mask *m)
{
	return (ProtobufCBinaryData){cpu_mask_size(m), (uint8_t *)m->bytes};
}

static uint64_t boot_time(void)
{
	struct timespec now, up;

	clock_gettime(CLOCK_REALTIME, &now);
	clock_gettime(CLOCK_BOOTTIME, &up);
	return (uint64_t)(now.tv_sec - up.tv_sec - (now.tv_nsec < up.tv_nsec));
}

static Mosix__SeenCpus *describe(const Mosix__JobSpec *spec, bool at_home)
{
	Mosix__SeenCpus m = MOSIX__SEEN_CPUS__INIT;
	const struct cpus *own = read_own();
	uint32_t cores[CPU_MASK_BITS];
	struct cpu_mask allowed;

	(void)scheduling_cpus(spec->scheduling, at_home, &allowed);
	m.has_are_homes = m.are_homes = at_home;
	m.has_allowed = m.has_online = m.has_possible = true;
	m.allowed = bytes_of(&allowed);
	m.online = bytes_of(&own->online.cpus);
	m.possible = bytes_of(&own->possible);
	m.cores = cores;
	CPU_MASK_EACH (cpu, &own->online.cpus)
		cores[m.n_cores++] = own->online.core[cpu];
	return m.allowed.len && m.online.len && m.possible.len ? msg_copy(&m.base) : NULL;
}

/* The parent of a family never leaves home. */
static bool lacks_cpus(const Mosix__JobSpec *spec)
{
	return !spec->seen_cpus && spec->tethered && !spec->resident &&
	       (spec->automatic || !spec->spread);
}

void seen_cpus_update(Mosix__JobSpec *spec, bool is_new)
{
	const bool takes_nodes = is_new && !spec->automatic && (spec->user_placed || spec->queue);

	if (is_new || spec->automatic)
		msg_free(steal_ptr(spec->seen_cpus));
	if (lacks_cpus(spec) && !takes_nodes)
		spec->seen_cpus = describe(spec, true);
	if (spec->seen_cpus) {
		spec->seen_cpus->has_boot_time = true;
		spec->seen_cpus->boot_time = boot_time();
	}
}

Mosix__SeenCpus *seen_cpus_of_first_copy(const Mosix__JobSpec *spec, bool at_home)
{
	return lacks_cpus(spec) ? describe(spec, at_home) : NULL;
}

/* sched_getcpu() gives this node's numbers, and arrays have a place for each possible CPU. */
static void unpack_cpus(const Mosix__SeenCpus *m, const struct cpus *own, struct cpus *ret)
{
	size_t i = 0;

	*ret = (struct cpus){seen_cpus_mask(m->possible), {.cpus = seen_cpus_mask(m->online)}};
	CPU_MASK_EACH (cpu, &own->possible)
		cpu_mask_add(&ret->possible, cpu);
	CPU_MASK_EACH (cpu, &ret->online.cpus) {
		const uint32_t core = i < m->n_cores ? m->cores[i++] : cpu;

		ret->online.core[cpu] = (uint16_t)MIN(core, cpu);
	}
}

bool seen_cpus_differ_in_set(const Mosix__JobSpec *spec, bool at_home)
{
	struct cpu_mask here, seen;

	if (!spec->seen_cpus)
		return false;
	(void)scheduling_cpus(spec->scheduling, at_home, &here);
	seen = seen_cpus_mask(spec->seen_cpus->allowed);
	return !cpu_mask_is_equal(&here, &seen);
}

bool seen_cpus_differ_in_files(const Mosix__JobSpec *spec)
{
	const struct cpus *own;
	struct cpus seen;

	if (!spec->seen_cpus)
		return false;
	own = read_own();
	unpack_cpus(spec->seen_cpus, own, &seen);
	return !cpu_mask_is_equal(&own->possible, &seen.possible) ||
	       !cpu_mask_is_equal(&own->online.cpus, &seen.online.cpus) ||
	       memcmp(own->online.core, seen.online.core, sizeof(seen.online.core)) != 0;
}

/* ------------------------------------------------------------------ the files */

/* A child writes these into its working directory, and stops at the first that fails. */

static bool close_file(FILE *f)
{
	const bool has_failed = ferror(f);

	return fclose(f) == 0 && !has_failed;
}

/* Writes "0-3,8". */
static bool write_list(const char *name, const struct cpu_mask *m)
{
	FILE *f = fopen(name, "we");
	const char *comma = "";

	if (!f)
		return false;
	CPU_MASK_EACH (cpu, m) {
		if (!cpu || !cpu_mask_has(m, cpu - 1))
			fprintf(f, "%s%u", comma, cpu);
		else if (cpu + 1 == CPU_MASK_BITS || !cpu_mask_has(m, cpu + 1))
			fprintf(f, "-%u", cpu);
		comma = ",";
	}
	fputc('\n', f);
	return close_file(f);
}

/* Writes "00000000,0000010f". */
static bool write_bits(const char *name, const struct cpu_mask *m, const struct cpus *seen)
{
	FILE *f = fopen(name, "we");

	if (!f)
		return false;
	for (size_t i = roundup(cpu_mask_size(&seen->possible), sizeof(uint32_t)); i-- > 0;)
		fprintf(f, "%02x%s", m->bytes[i], i && i % sizeof(uint32_t) == 0 ? "," : "");
	fputc('\n', f);
	return close_file(f);
}

static bool write_number(const char *name, unsigned int number)
{
	struct cpu_mask m = {0};

	cpu_mask_add(&m, number);
	return write_list(name, &m);
}

/* Linux shows such a set in both forms. */
static bool write_set(const char *set, const struct cpu_mask *m, const struct cpus *seen)
{
	char bits[64], list[64];

	snprintf(bits, sizeof(bits), "topology/%s", set);
	snprintf(list, sizeof(list), "topology/%s_list", set);
	return write_bits(bits, m, seen) && write_list(list, m);
}

static bool write_topology(const struct cpus *seen, unsigned int cpu)
{
	const unsigned int core = seen->online.core[cpu];
	struct cpu_mask threads = {0};

	CPU_MASK_EACH (other, &seen->online.cpus)
		if (seen->online.core[other] == core)
			cpu_mask_add(&threads, other);
	return mkdir("topology", 0555) == 0 && write_number("topology/core_id", core) &&
	       write_number("topology/physical_package_id", 0) &&
	       write_set("thread_siblings", &threads, seen) &&
	       write_set("core_siblings", &seen->online.cpus, seen);
}

static bool write_cpu(const struct cpus *seen, unsigned int cpu)
{
	const bool is_online = cpu_mask_has(&seen->online.cpus, cpu);
	char name[16];

	snprintf(name, sizeof(name), "cpu%u", cpu);
	return mkdir(name, 0555) == 0 && chdir(name) == 0 && write_number("online", is_online) &&
	       (!is_online || write_topology(seen, cpu)) && chdir("..") == 0;
}

/* An older glibc takes the count of these directories for that of the possible CPUs. */
static bool write_sys(const struct cpus *seen, const struct cpus *own)
{
	CPU_MASK_EACH (cpu, &seen->possible) {
		if ((cpu_mask_has(&seen->online.cpus, cpu) ||
		     cpu_mask_has(&own->online.cpus, cpu)) &&
		    !write_cpu(seen, cpu))
			return false;
	}
	return write_list("online", &seen->online.cpus) &&
	       write_list("present", &seen->online.cpus) &&
	       write_list("possible", &seen->possible) &&
	       write_number("kernel_max", CPU_MASK_BITS - 1);
}

static void put_cpuinfo_line(FILE *f, const char *line, int len, const struct cpu_topology *t,
			     unsigned int cpu)
{
	if (!strncmp(line, "processor\t", strlen("processor\t")))
		fprintf(f, "processor\t: %u\n", cpu);
	else if (!strncmp(line, "core id\t", strlen("core id\t")))
		fprintf(f, "core id\t\t: %u\n", t->core[cpu]);
	else if (!strncmp(line, "siblings\t", strlen("siblings\t")))
		fprintf(f, "siblings\t: %u\n", cpu_mask_count(&t->cpus));
	else if (!strncmp(line, "cpu cores\t", strlen("cpu cores\t")))
		fprintf(f, "cpu cores\t: %u\n", cpu_topology_cores(t));
	else
		fprintf(f, "%.*s\n", len, line);
}

/* Repeats this node's first entry: a program must not find a flag that the CPU lacks. */
static bool write_cpuinfo(const struct cpus *seen)
{
	_cleanup_file_ FILE *own = fopen("/proc/cpuinfo", "re");
	char entry[16384] = "";
	FILE *f;

	if (!own || !fread(entry, 1, sizeof(entry) - 2, own) || !(f = fopen(".cpuinfo", "we")))
		return false;
	CPU_MASK_EACH (cpu, &seen->online.cpus) {
		for (const char *line = entry; *line && *line != '\n';) {
			const int len = (int)strcspn(line, "\n");

			put_cpuinfo_line(f, line, len, &seen->online, cpu);
			line += len + 1;
		}
		fputc('\n', f);
	}
	return close_file(f);
}

/* Gives each CPU the times of this node's first, and the job the boot time of its clocks. */
static bool write_stat(const struct cpus *seen, uint64_t booted)
{
	_cleanup_free_ char *text = NULL;
	bool has_cpus = false;
	FILE *f;

	if (file_read_at(AT_FDCWD, "/proc/stat", TEXT_MAX, &text, NULL) < 0 ||
	    !(f = fopen(".stat", "we")))
		return false;
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) && *line;) {
		if (!strncmp(line, "btime ", strlen("btime "))) {
			fprintf(f, "btime %llu\n", (unsigned long long)booted);
		} else if (strncmp(line, "cpu", strlen("cpu")) != 0 || line[strlen("cpu")] == ' ') {
			fprintf(f, "%s\n", line);
		} else if (!has_cpus) {
			CPU_MASK_EACH (cpu, &seen->online.cpus)
				fprintf(f, "cpu%u%s\n", cpu, strchrnul(line, ' '));
			has_cpus = true;
		}
	}
	return close_file(f);
}

/* ------------------------------------------------------------------ the mounts */

static int open_point(const char *path)
{
	const int fd = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS);

	if (fd < 0)
		errno = -fd;
	return fd;
}

static int clone_tree(const char *path)
{
	_cleanup_fd_ int found = open_point(path);

	return found < 0 ? -1
			 : open_tree(found, "", AT_EMPTY_PATH | AT_RECURSIVE | OPEN_TREE_CLONE);
}

/* Marks the mounts of @tree as shared, so that a move ignores them. */
static bool attach_at(int tree, int point, uint64_t flags)
{
	struct mount_attr attr = {.attr_set = flags, .propagation = MS_SHARED};

	return tree >= 0 && point >= 0 &&
	       mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) == 0 &&
	       move_mount(tree, "", point, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) ==
		       0;
}

static bool attach(int tree, const char *path)
{
	_cleanup_fd_ int point = open_point(path);

	return attach_at(tree, point, MOUNT_ATTR_RDONLY);
}

/* Returns a mount point that the job cannot reach, or -1. */
static int make_hidden_point(const char *path)
{
	return mkdir(path, 0555) < 0 ? -1 : open(path, O_PATH | O_CLOEXEC);
}

/*
 * Linux lets a sandbox mount /proc or /sys only while the job has an uncovered one somewhere, and
 * a writable /proc only if that one is writable. The node's later covers do not reach these two.
 */
static bool mount_files(int files, int proc_point, int sys_point)
{
	_cleanup_fd_ int proc = clone_tree("/proc"), sys = clone_tree("/sys");
	_cleanup_fd_ int cpuinfo = -1, times = -1;

	if (!attach(files, CPU_DIR) || !attach_at(proc, proc_point, 0) ||
	    !attach_at(sys, sys_point, MOUNT_ATTR_RDONLY))
		return false;
	cpuinfo = clone_tree(CPU_DIR "/.cpuinfo");
	times = clone_tree(CPU_DIR "/.stat");
	return attach(cpuinfo, "/proc/cpuinfo") && attach(times, "/proc/stat");
}

struct cover {
	const Mosix__JobSpec *spec;
	pid_t init;
};

static int cover_in_child(void *arg)
{
	const struct cover *c = arg;
	const struct file_user user = job_spec_user(c->spec);
	_cleanup_fd_ int ns = proc_open(c->init, "ns/mnt"), fs = fsopen("tmpfs", 0), files = -1;
	_cleanup_fd_ int proc_point = -1, sys_point = -1;
	const struct cpus *own = read_own();
	struct cpus seen;
	int r;

	if (ns < 0)
		return ns;
	if (fs < 0 || fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -errno;
	files = fsmount(fs, 0, MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
	unpack_cpus(c->spec->seen_cpus, own, &seen);
	umask(0222);
	if (files < 0 || fchdir(files) < 0 || chmod(".", 0555) < 0 || mkdir(".hidden", 0500) < 0 ||
	    (proc_point = make_hidden_point(".hidden/proc")) < 0 ||
	    (sys_point = make_hidden_point(".hidden/sys")) < 0)
		return -errno;
	if (!write_sys(&seen, own) || !write_cpuinfo(&seen) ||
	    !write_stat(&seen, c->spec->seen_cpus->boot_time))
		return -EIO;
	if (setns(ns, CLONE_NEWNS) < 0)
		return -errno;
	r = file_user_become(&user);
	if (r < 0)
		return r;
	return mount_files(files, proc_point, sys_point) ? 0 : -errno;
}

int seen_cpus_cover_files(const Mosix__JobSpec *spec, pid_t init, struct err *e)
{
	const int r = seen_cpus_differ_in_files(spec)
			      ? child_call("mosix-mounts", cover_in_child,
					   &(struct cover){spec, init}, COVER_MS)
			      : 0;

	return r < 0 ? err_sys(e, r, "cannot show the job the CPUs that it knows") : 0;
}
