/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Weighs the user's descriptors against the options: one that cannot travel binds the job to its
 * home, unless the user has asked for something that such a job cannot do. Then the job goes
 * without it, and the user is told.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_DESCRIPTORS_H
#define MOSIX_CLI_RUN_DEPUTY_DESCRIPTORS_H

#include "cli/run/deputy/inputs.h"
#include "cli/run/deputy/nodes.h"
#include "cli/run/deputy/outputs.h"
#include "cli/run/user/user_descriptors.h"

/* Finds the descriptors for the job. Returns 0, or a negative errno with @e set. */
int descriptors_find(struct user_descriptors *ud, const struct run_opts *o,
		     const struct user_io *io, struct nodes *nodes, struct err *e);
/* Returns them to the user, because the job has to wait. Returns 0 or a negative errno. */
int descriptors_put_off(struct user_descriptors *ud);
/* Begins to serve them once the job runs. */
void descriptors_serve(struct user_descriptors *ud, const struct run_opts *o,
		       const struct voice *voice, struct inputs *inputs, struct outputs *outputs);

#endif
