/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets up rights, signals and malloc, and parses the command line, for mosix-mfs and mosix-mfsd. */
#include "mfsfuse/wire/program.h"

#include <malloc.h>
#include <signal.h>
#include <stdlib.h>

#include "common/log.h"
#include "common/number.h"
#include "common/protocol.h"
#include "common/rights/confine.h"

enum { OPTION_SUCCEEDS = 256 };

/* This option is the whole task of its process (upgrade.h). */
static error_t parse_upgrade_option(int c, char *arg, struct argp_state *state)
{
	if (c == OPTION_SUCCEEDS)
		exit(number_after(arg, "", 10) == MOSIX_PROTOCOL ? EXIT_SUCCESS : EXIT_FAILURE);
	return ARGP_ERR_UNKNOWN;
}

static const struct argp_option upgrade_options[] = {
	{"succeeds", OPTION_SUCCEEDS, "PROTOCOL", OPTION_HIDDEN, NULL, 0},
	{0},
};
static const struct argp upgrade_argp = {.options = upgrade_options,
					 .parser = parse_upgrade_option};
static const struct argp_child children[] = {{.argp = &upgrade_argp}, {0}};

/* A successor in an upgrade keeps this process, and so gets no more rights than these. */
static int confine(struct err *e)
{
	const uint64_t for_files = CAP_BIT(CAP_CHOWN) | CAP_BIT(CAP_DAC_OVERRIDE) |
				   CAP_BIT(CAP_DAC_READ_SEARCH) | CAP_BIT(CAP_FOWNER) |
				   CAP_BIT(CAP_FSETID) | CAP_BIT(CAP_MKNOD) | CAP_BIT(CAP_LEASE) |
				   CAP_BIT(CAP_SETFCAP) | CAP_BIT(CAP_SYS_CHROOT) |
				   CAP_BIT(CAP_SYS_ADMIN) | CAP_BIT(CAP_SYS_RESOURCE);
	const uint64_t for_processes = CAP_BIT(CAP_SETUID) | CAP_BIT(CAP_SETGID) |
				       CAP_BIT(CAP_SETPCAP) | CAP_BIT(CAP_KILL) |
				       CAP_BIT(CAP_SYS_PTRACE);
	const uint64_t for_socket_buffers = CAP_BIT(CAP_NET_ADMIN);
	int r = confine_capabilities(for_files | for_processes | for_socket_buffers);

	if (r == 0)
		r = call_filter_install(CALLS_OF_FILE_SERVICE);
	return r < 0 ? err_sys(e, r, "cannot give up the rights that it does not use") : 0;
}

int program_start(const struct program *p, int argc, char **argv)
{
	const struct argp argp = {
		.options = p->options,
		.parser = p->parse,
		.args_doc = p->args_doc,
		.doc = p->doc,
		.children = children,
	};
	struct err e = {0};

	signal(SIGPIPE, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	/* Request buffers are allocated and freed all the time: keep their memory in the heap. */
	mallopt(M_MMAP_THRESHOLD, 8 << 20);
	mallopt(M_TRIM_THRESHOLD, 64 << 20);
	/* Each arena then keeps its largest buffer, and by default each thread gets an arena. */
	mallopt(M_ARENA_MAX, 4);
	argp_parse(&argp, argc, argv, 0, NULL, NULL);
	if (confine(&e) >= 0 && p->start(&e) >= 0)
		return EXIT_SUCCESS;
	log_err("%s: %s", p->name, e.text);
	return EXIT_FAILURE;
}
