/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides how each of the user's further descriptors reaches the job; see user_descriptors.h. */
#include "cli/run/user/user_descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <linux/major.h>

#include "cli/run/user/carried_fds.h"
#include "cli/run/user/open_file.h"
#include "cli/run/user/user_fd.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define KIND(name) MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_##name
/* The flags of a restored job's stream for which we have no descriptor. */
#define MISSING O_PATH

struct inherited {
	int fd, flags;
	struct stat st;
};

struct search {
	struct user_descriptors *found;
	const struct user_io *io;
	struct descriptor_rules rules;
	struct inherited all[INIT_DESCRIPTORS_MAX];
	size_t count;
	unsigned int next_pair; /* the even number of the next free pair of streams */
};

void user_descriptors_done(struct user_descriptors *ud)
{
	for (size_t i = 0; i < ud->count; i++) {
		free(ud->list[i]->path.data);
		free(ud->list[i]->socket.data);
		free(ud->list[i]);
	}
	(void)output_file_give_back(ud->output);
	*ud = (struct user_descriptors){0};
}

static Mosix__Descriptor *add(struct user_descriptors *ud, int fd, Mosix__DescriptorKind kind,
			      unsigned int source)
{
	Mosix__Descriptor *d = ud->count < INIT_DESCRIPTORS_MAX ? malloc(sizeof(*d)) : NULL;

	if (!d)
		return NULL;
	mosix__descriptor__init(d);
	d->has_number = d->has_kind = d->has_source = d->has_flags = true;
	d->number = (uint32_t)fd;
	d->kind = kind;
	d->source = source;
	ud->list[ud->count++] = d;
	return d;
}

static void lose(struct user_descriptors *ud, int fd)
{
	const size_t len = strlen(ud->lost);

	if (len + 24 < sizeof(ud->lost))
		snprintf(ud->lost + len, sizeof(ud->lost) - len, "%s%d", len ? ", " : "", fd);
	else if (ud->lost[len - 1] != 'e')
		snprintf(ud->lost + len, sizeof(ud->lost) - len, " and more");
}

static bool is_input(const struct inherited *in)
{
	return (in->flags & O_ACCMODE) == O_RDONLY;
}

/* Takes over @path, which may be NULL. Returns false without memory. */
static bool add_stream(struct user_descriptors *ud, const struct inherited *in, unsigned int stream,
		       char *path)
{
	Mosix__Descriptor *d = add(ud, in->fd, KIND(STREAM), stream);

	if (!d) {
		free(path);
		return false;
	}
	d->flags = (uint32_t)in->flags;
	if (!path)
		return true;
	d->has_path = d->has_inode = d->has_offset = true;
	d->path = (ProtobufCBinaryData){strlen(path), (uint8_t *)path};
	d->inode = open_file_number(in->fd);
	d->offset = (uint64_t)lseek(in->fd, 0, SEEK_CUR);
	return true;
}

/* Returns the lower descriptor of the job that is the same file as @in, or -1. */
static int find_original(const struct search *s, const struct inherited *in)
{
	unsigned int dev;
	const bool is_terminal = S_ISCHR(in->st.st_mode) && term_exists(&s->io->term) &&
				 isatty(in->fd) && ioctl(in->fd, TIOCGDEV, &dev) == 0 &&
				 dev == s->io->term.dev;

	for (int fd = 0; fd < 3; fd++)
		if (s->io->kind[fd] == MOSIX__STDIO_KIND__STDIO_TTY
			    ? is_terminal
			    : s->io->kind[fd] == MOSIX__STDIO_KIND__STDIO_PIPE &&
				      open_file_is_same(fd, in->fd))
			return fd;
	for (size_t i = 0; i < s->found->count; i++)
		if (open_file_is_same((int)s->found->list[i]->number, in->fd))
			return (int)s->found->list[i]->number;
	return -1;
}

/* Both ends of one pipe hold tokens that many processes share, as in the jobserver of make. */
static bool has_other_end(const struct search *s, const struct inherited *in)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->all[i].st.st_dev == in->st.st_dev && s->all[i].st.st_ino == in->st.st_ino &&
		    is_input(&s->all[i]) != is_input(in))
			return true;
	return false;
}

/* Returns true if @in can be a stream. Sets *@ret_path if the job can open it again instead. */
static bool can_travel(const struct search *s, const struct inherited *in, char **ret_path)
{
	if (s->next_pair == LINK_STREAM_END || (in->flags & O_ACCMODE) == O_RDWR ||
	    in->flags & (O_PATH | O_DIRECT))
		return false;
	if (S_ISFIFO(in->st.st_mode))
		return s->rules.has_queues || !has_other_end(s, in);
	if (!S_ISREG(in->st.st_mode) || open_file_is_locked(in->fd))
		return false;
	if (!is_input(in) && !(in->flags & O_APPEND) && open_file_sharers(in->fd) != SHARERS_NONE)
		return true;
	*ret_path = open_file_path(in->fd);
	return *ret_path || !s->rules.may_stay;
}

/* True if make or cargo names @in as an end of its jobserver. */
static bool is_jobserver(const struct inherited *in)
{
	static const char *const variables[] = {"CARGO_MAKEFLAGS", "MAKEFLAGS"};

	for (size_t i = 0; S_ISFIFO(in->st.st_mode) && i < ARRAY_SIZE(variables); i++) {
		const char *flags = getenv(variables[i]);
		const char *option = flags ? strstr(flags, "--jobserver-") : NULL;

		if (option &&
		    number_after(option, is_input(in) ? "=" : ",", 10) == (uint64_t)in->fd)
			return true;
	}
	return false;
}

/* Adds one that the job opens anew with these @flags. */
static bool add_new(struct user_descriptors *ud, int fd, Mosix__DescriptorKind kind, int flags)
{
	Mosix__Descriptor *d = add(ud, fd, kind, 0);

	if (d)
		d->flags = (uint32_t)flags;
	return d;
}

static bool add_real(struct user_descriptors *ud, int fd)
{
	ud->first_real = ud->has_real ? ud->first_real : fd;
	ud->has_real = true;
	return add(ud, fd, KIND(REAL), 0);
}

static bool is_carried(const struct search *s, int fd)
{
	return s->rules.automatic && carried_fd_mode(fd);
}

static bool add_carried(const struct search *s, const struct inherited *in)
{
	const int original = find_original(s, in);
	Mosix__Descriptor *d = add(s->found, in->fd, KIND(CARRIED),
				   (unsigned int)(original < 0 ? in->fd : original));
	struct socket_facts *facts;

	if (!d)
		return false;
	d->has_carried_mode = true;
	d->carried_mode = carried_fd_mode(in->fd);
	d->has_is_regular = d->is_regular = S_ISREG(in->st.st_mode);
	if (d->carried_mode == CARRIED_KEPT)
		return true;
	facts = malloc(sizeof(*facts));
	d->has_socket = true;
	d->socket = (ProtobufCBinaryData){sizeof(*facts), (uint8_t *)facts};
	return facts && socket_facts_read(in->fd, facts);
}

/* Returns false without memory. */
static bool classify(struct search *s, const struct inherited *in)
{
	struct user_descriptors *ud = s->found;
	const int original = find_original(s, in);
	char *path = NULL;

	if (is_carried(s, in->fd))
		return add_carried(s, in);
	if (original >= 0)
		return add(ud, in->fd, KIND(COPY), (unsigned int)original);
	if (user_io_is_null(&in->st))
		return add_new(ud, in->fd, KIND(NULL), in->flags & O_ACCMODE);
	if (s->rules.automatic && !s->rules.has_queues && is_jobserver(in) && has_other_end(s, in))
		return add_new(ud, in->fd, KIND(TOKENS), in->flags);
	if (can_travel(s, in, &path)) {
		s->next_pair += 2;
		return add_stream(ud, in, s->next_pair - (is_input(in) ? 2 : 1), path);
	}
	if (!s->rules.may_stay) {
		lose(ud, in->fd);
		return true;
	}
	return add_real(ud, in->fd);
}

static bool look_at(int fd, struct inherited *ret)
{
	ret->fd = fd;
	ret->flags = fcntl(fd, F_GETFL);
	return ret->flags >= 0 && fstat(fd, &ret->st) == 0;
}

/* Our own descriptors are close-on-exec. /proc lists descriptors in rising order. */
static int list_inherited(struct search *s, struct err *e)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	const int r = proc_fds_open(&f, getpid());

	if (r < 0)
		return err_sys(e, r, "cannot list the descriptors for the job in /proc");
	while (proc_fds_next(&f)) {
		if (f.number < 3 || fcntl(f.number, F_GETFD) != 0)
			continue;
		if (s->count == INIT_DESCRIPTORS_MAX - 1)
			return err_set(
				e, -EMFILE,
				"a job can inherit %d descriptors above 2 at most; close some, "
				"or use --close-fds",
				INIT_DESCRIPTORS_MAX - 1);
		s->count += look_at(f.number, &s->all[s->count]);
	}
	return 0;
}

static bool add_standard_input(struct search *s)
{
	struct inherited in;
	char *path;

	if (s->io->std[0].is_pipe && look_at(0, &in))
		return add_stream(s->found, &in, LINK_IN, NULL);
	if (!s->io->std[0].seekable || !look_at(0, &in))
		return true;
	path = open_file_path(0);
	return !path || add_stream(s->found, &in, LINK_IN, path);
}

/* We write our own messages to standard error, so only a family's root gets that file itself. */
static bool add_standard_output(struct search *s)
{
	_cleanup_free_ char *path = NULL;
	struct inherited in;

	if (!s->io->std[1].seekable || (s->io->err_to_out && !s->rules.reopen_mixed) ||
	    !look_at(1, &in) || s->found->count + s->count == INIT_DESCRIPTORS_MAX)
		return true;
	path = open_file_path(1);
	if (path)
		s->found->output = output_file_lend(s->rules.automatic, s->io->err_to_out);
	return !s->found->output || add_stream(s->found, &in, LINK_OUT, steal_ptr(path));
}

/* Names the file to which we copy a stream, so that the job's looks at it wait for that. */
static bool add_copied_file(struct search *s, int fd)
{
	struct user_descriptors *ud = s->found;
	Mosix__Descriptor *d;

	if (s->rules.automatic || !s->io->std[fd].seekable ||
	    (fd == STDERR_FILENO && s->io->err_to_out) ||
	    ud->count + s->count == INIT_DESCRIPTORS_MAX)
		return true;
	d = add(ud, fd, KIND(STREAM), (unsigned int)fd);
	if (!d)
		return false;
	d->has_inode = true;
	d->flags = (uint32_t)fcntl(fd, F_GETFL) & INIT_APPENDS_UNTIL_SEEK;
	d->inode = open_file_number(fd);
	return true;
}

static bool has_wrong_direction(const struct inherited *in)
{
	return in->flags & O_PATH ||
	       (in->flags & O_ACCMODE) == (in->fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

/* True if a stream in place of this standard descriptor would give the job wrong data. */
static bool would_mislead(const struct inherited *in)
{
	const bool is_input_too = in->fd == STDIN_FILENO
					  ? open_file_is_same(in->fd, STDOUT_FILENO) ||
						    open_file_is_same(in->fd, STDERR_FILENO)
					  : open_file_is_same(in->fd, STDIN_FILENO);

	return has_wrong_direction(in) || S_ISDIR(in->st.st_mode) ||
	       (S_ISREG(in->st.st_mode) && is_input_too);
}

/* True if it would lack the messages of a socket, a lock, or what a device can do. */
static bool would_differ(const struct inherited *in)
{
	if (S_ISSOCK(in->st.st_mode))
		return socket_get_int(in->fd, SOL_SOCKET, SO_TYPE) != SOCK_STREAM;
	if (S_ISREG(in->st.st_mode))
		return in->fd == STDIN_FILENO && open_file_is_locked(in->fd);
	/* A terminal gives EIO after a hang-up. */
	if (S_ISCHR(in->st.st_mode))
		return !isatty(in->fd) && errno != EIO &&
		       (in->fd != STDIN_FILENO || major(in->st.st_rdev) != MEM_MAJOR);
	return !S_ISFIFO(in->st.st_mode);
}

/* One with FD_CLOEXEC stands for a child's closed input, which mosix-init then closes too. */
static bool add_standard_null(struct user_descriptors *ud, const struct inherited *in)
{
	if (fcntl(in->fd, F_GETFD) & FD_CLOEXEC)
		return add_new(ud, in->fd, KIND(NULL), O_CLOEXEC);
	return !has_wrong_direction(in) || add_new(ud, in->fd, KIND(NULL), in->flags & O_ACCMODE);
}

static bool add_standard(struct search *s, int fd)
{
	struct inherited in;

	if (!look_at(fd, &in))
		return false;
	if (is_carried(s, fd))
		return add_carried(s, &in);
	if (s->io->kind[fd] == MOSIX__STDIO_KIND__STDIO_NULL)
		return add_standard_null(s->found, &in);
	if (s->io->kind[fd] == MOSIX__STDIO_KIND__STDIO_PIPE && !s->rules.automatic &&
	    (would_mislead(&in) || (s->rules.may_stay && would_differ(&in))))
		return add_real(s->found, fd);
	if (fd == STDIN_FILENO)
		return !s->rules.reopen_input || add_standard_input(s);
	if (fd == STDOUT_FILENO && s->rules.reopen_output && !add_standard_output(s))
		return false;
	return (fd == STDOUT_FILENO && s->found->output) || add_copied_file(s, fd);
}

/* Offers the job the files to which we would copy a stream (job/guest/lent_files.h). */
static void mark_lent_files(struct user_descriptors *ud)
{
	for (size_t i = 0; i < ud->count; i++) {
		Mosix__Descriptor *d = ud->list[i];
		struct stat st;

		if (d->kind == KIND(STREAM) && !link_is_input(d->source) && !d->has_path &&
		    fstat((int)d->number, &st) == 0 && S_ISREG(st.st_mode))
			d->has_lends_file = d->lends_file = true;
	}
}

static void mark_shared_inputs(struct user_descriptors *ud, struct descriptor_rules rules)
{
	for (size_t i = 0; i < ud->count; i++) {
		Mosix__Descriptor *d = ud->list[i];
		const int fd = (int)d->number;

		if (d->kind != KIND(STREAM) || !link_is_input(d->source))
			continue;
		if (rules.automatic && !d->has_path)
			d->has_on_demand = d->on_demand = open_file_has_other_reader(fd);
		else if (rules.claims && (d->has_path || fcntl(fd, F_GETPIPE_SZ) >= 0))
			d->has_is_claimed = d->is_claimed = open_file_has_rival(fd);
	}
}

int user_descriptors_find(struct user_descriptors *ud, const struct user_io *io,
			  struct descriptor_rules rules, struct err *e)
{
	struct search s = {.found = ud, .io = io, .rules = rules, .next_pair = LINK_EXTRA};
	const int r = rules.above_2 ? list_inherited(&s, e) : 0;
	bool ok = true;

	if (r < 0)
		return r;
	user_descriptors_done(ud);
	for (int fd = 0; ok && fd <= STDERR_FILENO; fd++)
		ok = add_standard(&s, fd);
	for (size_t i = 0; ok && i < s.count; i++)
		ok = classify(&s, &s.all[i]);
	mark_shared_inputs(ud, rules);
	if (!rules.automatic && rules.reopen_output)
		mark_lent_files(ud);
	return ok ? 0 : err_sys(e, -ENOMEM, "cannot describe the job's descriptors");
}

static bool is_inherited_for(int fd, unsigned int stream)
{
	const int access = fcntl(fd, F_GETFL) & O_ACCMODE;

	return fcntl(fd, F_GETFD) == 0 && access != (link_is_input(stream) ? O_WRONLY : O_RDONLY);
}

int user_descriptors_like(struct user_descriptors *ud, const Mosix__JobSpec *saved, struct err *e)
{
	for (size_t i = 0; i < saved->n_descriptors; i++) {
		const Mosix__Descriptor *old = saved->descriptors[i];
		Mosix__Descriptor *d;

		if (old->kind != KIND(STREAM) || old->source == LINK_IN ||
		    old->source >= LINK_STREAM_END)
			continue;
		d = add(ud, (int)old->number, KIND(STREAM), old->source);
		if (!d)
			return err_sys(e, -ENOMEM, "cannot describe the job's descriptors");
		/* The job has its files open itself, so only a pipe is missed. */
		d->has_inode = old->has_inode;
		if (is_inherited_for((int)d->number, d->source))
			continue;
		d->flags = MISSING;
		if (!d->has_inode)
			lose(ud, (int)d->number);
	}
	return 0;
}

bool user_descriptors_copy(struct user_descriptors *ud, const Mosix__JobSpec *spec)
{
	for (size_t i = 0; i < spec->n_descriptors; i++) {
		const Mosix__Descriptor *from = spec->descriptors[i];
		Mosix__Descriptor *d;

		if (from->kind == KIND(CARRIED))
			continue;
		d = add(ud, (int)from->number, from->kind, from->source);

		if (!d)
			return false;
		d->on_demand = from->on_demand;
		d->unused = from->unused;
	}
	return true;
}

int user_descriptors_open_stream(const Mosix__Descriptor *d)
{
	return d->flags == MISSING ? open("/dev/null", O_RDWR | O_CLOEXEC) : (int)d->number;
}

int user_descriptors_bundle(const struct user_descriptors *ud)
{
	_cleanup_fd_ int in = -1, out = -1;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	in = ends[0];
	out = ends[1];
	for (size_t i = 0; i < ud->count; i++) {
		const ssize_t n =
			ud->list[i]->kind == KIND(REAL)
				? unix_send_fd(in, "", 1, (int)ud->list[i]->number, MSG_DONTWAIT)
				: 0;

		if (n < 0)
			return (int)n;
	}
	return steal_fd(&out);
}

bool user_descriptors_is_carried(const Mosix__Descriptor *d)
{
	return d->kind == KIND(CARRIED) && d->source == d->number;
}

void user_descriptors_let_go(const struct user_descriptors *ud)
{
	for (size_t i = 0; i < ud->count; i++)
		if (ud->list[i]->kind != KIND(STREAM) &&
		    !user_descriptors_is_carried(ud->list[i]) &&
		    ud->list[i]->number != STDOUT_FILENO && ud->list[i]->number != STDERR_FILENO)
			ufd_release((int)ud->list[i]->number);
}
