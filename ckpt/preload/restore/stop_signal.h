/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu sends a restored process the signal that had stopped it, which waitpid() reports. Unless
 * that is SIGSTOP, the process would take its other pending signals first. So it takes this one at
 * once, while criu still traces it.
 */
#ifndef MOSIX_CKPT_PRELOAD_RESTORE_STOP_SIGNAL_H
#define MOSIX_CKPT_PRELOAD_RESTORE_STOP_SIGNAL_H

#include <sys/types.h>

/* Takes the place of criu's kill(). */
int stop_signal_kill(pid_t pid, int signal);

#endif
