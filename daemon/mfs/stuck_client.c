/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises a killed mosix-mfs that cannot exit yet (stuck_client.h). */
#include "daemon/mfs/stuck_client.h"

#include "common/system/proc.h"
#include "daemon/base/reaper.h"

bool stuck_client_take(struct ev_loop *loop, struct process *p)
{
	struct proc_stat st;

	return p->pidfd >= 0 && proc_stat(p->pid, &st) == 0 && st.state == 'Z' &&
	       reaper_take(loop, p);
}
