/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Interprets the tether's filter, to test which calls it holds. */
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/ptrace.h>
#include <linux/audit.h>

#include "ckpt/process/far_semaphore.h"
#include "common/array.h"
#include "job/guest/lent_files.h"
#include "job/guest/tether/filter.h"
#include "job/guest/tether/shared_input.h"
#include "job/init/init.h"
#include "test/unit/harness.h"

#define IS_HELD(call, ...) is_held((struct seccomp_data){.nr = (call), .args = {__VA_ARGS__}})

enum {
	AWAY = 1,
	AUTOMATIC = 2,
	HOME_IPC = 4,
	PLACED = 8,
	NETWORK = 16,
	NO_PIDS = 32,
	TRAITS_END = 64
};
enum { OWN_PID = 500, FIRST_PID = 1000, END_PID = 2000, FIRST_INPUT = 3, FIRST_FILE = 400 };

static struct sock_filter filter[BPF_MAXINSNS];
static size_t length;
static struct traps traps; /* if there are any, the job carries descriptors */
static struct lent_numbers lent;
static char *former_output;

struct lent_numbers lent_files_find_numbers(const Mosix__JobSpec *spec)
{
	struct lent_numbers n = lent;

	for (size_t i = 0; spec->automatic && i < spec->n_file_fds && n.count < ARRAY_SIZE(n.list);
	     i++)
		n.list[n.count++] = spec->file_fds[i];
	return n;
}

/* shared_input.c needs these, but not for the filter. */
struct stdio *streams_stdio(struct streams *s)
{
	abort();
}

int streams_want(struct streams *s, unsigned int stream, uint32_t count)
{
	abort();
}

bool streams_is_wanted(const struct streams *s, unsigned int stream)
{
	abort();
}

uint64_t streams_input_total(const struct streams *s, unsigned int stream)
{
	abort();
}

/* The job gets @count inputs on demand, and as many files. */
static void build(unsigned int traits, uint32_t count)
{
	Mosix__Descriptor inputs[INIT_DESCRIPTORS_MAX], *list[INIT_DESCRIPTORS_MAX];
	uint32_t files[INIT_DESCRIPTORS_MAX];
	Mosix__PidRange pids = {.first = FIRST_PID, .count = END_PID - FIRST_PID};
	Mosix__JobNetwork network = MOSIX__JOB_NETWORK__INIT;
	Mosix__JobSpec spec = {
		.tethered = true,
		.carries = traps_exist(&traps),
		.pid = OWN_PID,
		.pids = traits & NO_PIDS ? NULL : &pids,
		.automatic = !!(traits & AUTOMATIC),
		.home_ipc = !!(traits & HOME_IPC),
		.user_placed = !!(traits & PLACED),
		.network = traits & NETWORK ? &network : NULL,
		.descriptors = list,
		.n_descriptors = count,
		.file_fds = files,
		.n_file_fds = count,
		.former_output = former_output,
	};
	const struct job_copy c = {
		.tree = (char *)(traits & AWAY ? "/mfs/1" : "/"), .spec = &spec, .traps = traps};

	for (uint32_t i = 0; i < count; i++) {
		inputs[i] = (Mosix__Descriptor){.number = FIRST_INPUT + i, .on_demand = true};
		list[i] = &inputs[i];
		files[i] = FIRST_FILE + i;
	}
	length = tether_filter_build(&c, filter);
	assert_in_range(length, 0, TETHER_LENGTH_MAX);
	for (size_t i = 0; i < length; i++)
		if (BPF_CLASS(filter[i].code) != BPF_RET)
			assert_true(i + 1 + filter[i].jt < length && i + 1 + filter[i].jf < length);
}

static uint32_t evaluate(struct seccomp_data call)
{
	uint32_t a = 0;

	for (const struct sock_filter *f = filter; f < filter + length; f++) {
		if (f->code == (BPF_RET | BPF_K))
			return f->k;
		if (f->code == (BPF_LD | BPF_W | BPF_ABS) && f->k <= sizeof(call) - sizeof(a))
			memcpy(&a, (char *)&call + f->k, sizeof(a));
		else if (f->code == (BPF_ALU | BPF_AND))
			a &= f->k;
		else if (f->code == (BPF_JMP | BPF_JEQ))
			f += a == f->k ? f->jt : f->jf;
		else if (f->code == (BPF_JMP | BPF_JGE))
			f += a >= f->k ? f->jt : f->jf;
		else if (f->code == (BPF_JMP | BPF_JGT))
			f += a > f->k ? f->jt : f->jf;
		else if (f->code == (BPF_JMP | BPF_JSET))
			f += a & f->k ? f->jt : f->jf;
		else
			fail_msg("unknown instruction %#x", f->code);
	}
	return SECCOMP_RET_ALLOW;
}

static bool is_held(struct seccomp_data call)
{
	call.arch = AUDIT_ARCH_X86_64;
	if (evaluate(call) == SECCOMP_RET_USER_NOTIF)
		return true;
	assert_int_equal(evaluate(call), SECCOMP_RET_ALLOW);
	return false;
}

/* Says what the filter must do with @call if all its arguments are 0. */
static bool must_hold(int call, unsigned int t, bool has_input)
{
	switch (call) {
	case SYS_connect:
	case SYS_bind:
	case SYS_sendmsg:
	case SYS_sendmmsg:
		return t & AWAY && !(t & NETWORK);
	case SYS_listen:
		return t & AWAY && !(t & (NETWORK | PLACED));
	case SYS_sendfile:
	case SYS_copy_file_range:
	case SYS_flock:
	case SYS_ptrace:
	case SYS_inotify_add_watch:
		return t & AWAY;
	case SYS_shmget:
	case SYS_shmat:
	case SYS_shmctl:
	case SYS_shmdt:
	case SYS_semget:
	case SYS_semop:
	case SYS_semctl:
	case SYS_semtimedop:
	case SYS_msgget:
	case SYS_msgsnd:
	case SYS_msgrcv:
	case SYS_msgctl:
		return t & AWAY && t & (AUTOMATIC | HOME_IPC);
	case SYS_set_tid_address: /* away from home it comes with the stat calls */
		return !(t & AWAY) && t & AUTOMATIC;
	case SYS_setsid:
	case SYS_setpgid:
	case SYS_kill:
	case FAR_CALL:
		return t & AUTOMATIC;
	case SYS_read:
	case SYS_poll:
	case SYS_ppoll:
	case SYS_select:
	case SYS_pselect6:
	case SYS_epoll_ctl:
		return t & AUTOMATIC && has_input;
	default:
		return false;
	}
}

static void test_every_call(void **state)
{
	for (unsigned int t = 0; t < TRAITS_END; t++)
		for (uint32_t count = 0; count < 3; count++) {
			build(t, count);
			for (int call = 0; call < 512; call++)
				if (IS_HELD(call, 0) != must_hold(call, t, count))
					fail_msg("call %d, traits %#x, %u inputs", call, t, count);
		}
}

static void test_signals(void **state)
{
	for (unsigned int t = 0; t < TRAITS_END; t++) {
		build(t, 2);
		assert_int_equal(IS_HELD(SYS_kill, (uint64_t)-OWN_PID), !!(t & AUTOMATIC));
		for (uint32_t pid = 1; pid <= END_PID; pid++) {
			const bool is_own =
				pid == 1 || pid == OWN_PID || (pid >= FIRST_PID && pid < END_PID);

			assert_int_equal(IS_HELD(SYS_kill, pid), !is_own && !(t & NO_PIDS));
			assert_int_equal(IS_HELD(SYS_pidfd_open, pid), !is_own && !(t & NO_PIDS));
			assert_int_equal(IS_HELD(SYS_kill, -(uint64_t)pid),
					 t & AUTOMATIC || (!is_own && !(t & NO_PIDS)));
		}
	}
}

static void test_arguments(void **state)
{
	for (unsigned int t = 0; t < TRAITS_END; t++) {
		build(t, 2);
		assert_int_equal(IS_HELD(SYS_sendto, [5] = 16), t & AWAY && !(t & NETWORK));
		assert_int_equal(IS_HELD(SYS_mmap, 0, 0, PROT_WRITE, MAP_SHARED), t & AWAY);
		assert_int_equal(IS_HELD(SYS_mmap, 0, 0, PROT_WRITE, MAP_SHARED_VALIDATE),
				 t & AWAY);
		assert_int_equal(IS_HELD(SYS_mmap, 0, 0, PROT_READ, MAP_SHARED), t & AWAY);
		assert_false(IS_HELD(SYS_mmap, 0, 0, PROT_WRITE, MAP_PRIVATE));
		assert_false(IS_HELD(SYS_mmap, 0, 0, PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS));
		assert_false(IS_HELD(SYS_sendmsg, 0, 0, TETHER_UNHELD_SEND));
		assert_false(IS_HELD(SYS_flock, 0, LOCK_UN));
		assert_int_equal(IS_HELD(SYS_ptrace, PTRACE_ATTACH), t & AWAY);
		assert_int_equal(IS_HELD(SYS_ptrace, PTRACE_SEIZE), t & AWAY);
		assert_false(IS_HELD(SYS_ptrace, PTRACE_SYSCALL));
		assert_int_equal(IS_HELD(SYS_personality, ADDR_NO_RANDOMIZE), t & AWAY);
		assert_int_equal(IS_HELD(SYS_open, 0, O_RDWR), t & AWAY);
		assert_int_equal(IS_HELD(SYS_openat, 0, 0, O_NONBLOCK), t & AWAY);
		assert_false(IS_HELD(SYS_openat, 0, 0, O_WRONLY));
		assert_false(IS_HELD(SYS_openat, 0, 0, O_NONBLOCK | O_DIRECTORY));
		assert_false(IS_HELD(SYS_openat, 0, 0, O_RDWR | O_CREAT | O_EXCL));
		assert_int_equal(IS_HELD(SYS_openat, 0, 0, O_RDWR | O_EXCL), t & AWAY);
		assert_int_equal(IS_HELD(SYS_ioctl, 0, TCSETS), !!(t & AUTOMATIC));
		assert_int_equal(IS_HELD(SYS_ioctl, 0, TCSETSF), !!(t & AUTOMATIC));
		assert_false(IS_HELD(SYS_ioctl, 0, TCGETS) || IS_HELD(SYS_ioctl, 0, TCGETA));
	}
}

static void test_i386(void **state)
{
	for (unsigned int t = 0; t < TRAITS_END; t++) {
		build(t, 2);
		for (int nr = 0; nr < 512; nr++) {
			const struct seccomp_data call = {.nr = nr, .arch = AUDIT_ARCH_I386};

			assert_int_equal(evaluate(call),
					 t & AWAY ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW);
		}
	}
}

/* Both lists are over their limits here; build() checks the length. */
static void test_longest(void **state)
{
	static const int on_files[] = {SYS_lseek, SYS_fsync, SYS_fdatasync, SYS_ftruncate};
	size_t longest = 0;

	for (unsigned int t = 0; t < TRAITS_END; t++) {
		build(t, INIT_DESCRIPTORS_MAX);
		longest = length > longest ? length : longest;
		for (uint32_t fd = 0; fd < 512; fd++) {
			assert_int_equal(IS_HELD(SYS_read, fd),
					 t & AUTOMATIC && fd - FIRST_INPUT < SHARED_INPUT_FDS_MAX);
			assert_false(IS_HELD(SYS_write, fd));
			for (size_t i = 0; i < ARRAY_SIZE(on_files); i++)
				assert_int_equal(IS_HELD(on_files[i], fd),
						 t & AUTOMATIC &&
							 fd - FIRST_FILE < STDIO_PIPES_MAX);
		}
	}
	printf("# the longest filter has %zu instructions\n", longest);
}

/* Runs of numbers are added until the filter has no room for more. */
static void test_traps(void **state)
{
	enum carried_mode modes[TRAPS_NUMBER_END + 1] = {0};

	for (uint32_t first = 600; traps_fit(&traps); first += 7) {
		build(AWAY | AUTOMATIC | HOME_IPC, INIT_DESCRIPTORS_MAX);
		for (uint32_t fd = 590; fd <= TRAPS_NUMBER_END; fd++) {
			assert_int_equal(IS_HELD(SYS_read, fd), modes[fd] != 0);
			assert_int_equal(IS_HELD(SYS_mmap, [4] = fd), modes[fd] != 0);
			assert_int_equal(IS_HELD(SYS_write, fd), modes[fd] == CARRIED_KEPT);
			assert_int_equal(IS_HELD(SYS_dup2, fd), modes[fd] != 0);
			assert_false(IS_HELD(SYS_close, fd));
		}
		assert_true(IS_HELD(SYS_connect, 0));
		assert_int_equal(IS_HELD(SYS_splice, 0), traps_exist(&traps));
		assert_int_equal(IS_HELD(SYS_sendto, [3] = MSG_OOB), traps_exist(&traps));
		for (uint32_t fd = first; fd <= first + first % 4; fd++) {
			modes[fd] = first % 3 ? CARRIED_KEPT : CARRIED_SHARED;
			assert_true(traps_add(&traps, fd, modes[fd], false));
		}
	}
	assert_false(traps_add(&traps, TRAPS_NUMBER_END, CARRIED_KEPT, false));
	printf("# with traps it has %zu instructions\n", length);
	traps = (struct traps){0};
}

static void test_seeks(void **state)
{
	former_output = (char *)"log";
	build(0, 0);
	assert_true(IS_HELD(SYS_lseek, 1, 0, SEEK_SET));
	assert_true(IS_HELD(SYS_lseek, 2, UINT64_C(1) << 32, SEEK_CUR));
	assert_true(IS_HELD(SYS_pwrite64, 1));
	assert_false(IS_HELD(SYS_lseek, 1, 0, SEEK_CUR));
	assert_false(IS_HELD(SYS_lseek, 1, 0, SEEK_END));
	assert_false(IS_HELD(SYS_lseek, 3, 1, SEEK_SET));
	test_traps(state); /* the longest filter has room for these too */
	former_output = nullptr;
}

static void test_lent_files(void **state)
{
	static const int calls[] = {SYS_lseek,    SYS_ftruncate, SYS_fsync,    SYS_fdatasync,
				    SYS_pwrite64, SYS_pwritev,   SYS_pwritev2, SYS_fallocate};
	const uint32_t last = FIRST_FILE + ARRAY_SIZE(lent.list) - 1;

	for (uint32_t fd = FIRST_FILE; fd <= last; fd++)
		lent.list[lent.count++] = fd;
	build(AWAY | HOME_IPC, 0);
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++) {
		assert_true(IS_HELD(calls[i], FIRST_FILE));
		assert_true(IS_HELD(calls[i], last));
		assert_false(IS_HELD(calls[i], last + 1));
	}
	assert_true(IS_HELD(SYS_flock, last, LOCK_UN));
	assert_false(IS_HELD(SYS_write, last));
	assert_true(IS_HELD(SYS_connect, last));
	build(0, 0);
	assert_false(IS_HELD(SYS_lseek, last));
	lent.count = 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_call), cmocka_unit_test(test_signals),
		cmocka_unit_test(test_arguments),  cmocka_unit_test(test_i386),
		cmocka_unit_test(test_longest),    cmocka_unit_test(test_traps),
		cmocka_unit_test(test_lent_files), cmocka_unit_test(test_seeks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
