/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The model of mosixctl mon: draws the known state into a grid, and turns keys into selections and
 * actions. This code does no I/O and reads no clock; mon_command.c connects it to the terminal and
 * the daemon.
 */
#ifndef MOSIX_CLI_CTL_SCREEN_MON_H
#define MOSIX_CLI_CTL_SCREEN_MON_H

#include <stdint.h>

#include "cli/ctl/screen/grid.h"
#include "proto/mosix.pb-c.h"

enum mon_view {
	/* bar charts of the nodes */
	MON_LOAD,
	MON_MEMORY,
	MON_SPEED,
	MON_GUESTS,
	MON_USED,
	/* tables */
	MON_STATUS,
	MON_JOBS,
	MON_HELP,
};

#define MON_FIRST_TABLE MON_STATUS /* lower views are bar charts */

enum mon_width {
	MON_AUTO,
	MON_WIDE,   /* a horizontal label below each bar */
	MON_NARROW, /* node numbers are written vertically */
	MON_DENSE,  /* as MON_NARROW, without gaps between bars */
	MON_WIDTHS,
};

enum mon_prompt {
	MON_NO_PROMPT,
	MON_ASK_NODE, /* asks for the destination of a move */
	MON_CONFIRM,  /* asks for y or n */
};

struct mon_action {
	Mosix__RequestOp op;
	uint64_t job;
	uint32_t signal;
	char node[64];
};

struct mon {
	/* The latest replies, borrowed; NULL if none has arrived yet. */
	const Mosix__Reply *nodes, *jobs;
	const char *problem; /* why updates fail; "" or NULL if they work */

	enum mon_view view;
	enum mon_view node_view; /* the last view of the nodes; leaving MON_JOBS returns to it */
	enum mon_view view_before_help;
	enum mon_width width;
	bool hide_dead;
	uint32_t selected_node; /* 0: none */
	uint64_t selected_job;  /* 0: none */
	unsigned int sort_index;

	/* The scroll position, kept from one update to the next. */
	size_t first_bar, page_size; /* index of the first visible bar; entries per page */
	struct grid_scroll table;

	enum mon_prompt prompt;
	struct mon_action pending; /* the action that the prompt asks about */
	char input[64];
	char message[256];
	bool message_is_error;
	bool quit;
};

/* mon_draw.c */
void mon_init(struct mon *m);

/* Draws the screen into @g, which must have been reset. Returns 0 or -ENOMEM. */
int mon_draw(struct mon *m, struct grid *g);

/* mon_keys.c */

/* Handles a key. Returns true if the caller must carry out the action in *ret. */
bool mon_key(struct mon *m, int key, struct mon_action *ret);
/* Describes an action in progress, like "Moving 1.17 to n3". */
void mon_action_text(const struct mon_action *a, char *buf, size_t size);

/* mon_draw.c */
void mon_say(struct mon *m, bool bad, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Internal to mon_*.c: mon_draw.c */

/*
 * Returns the nodes to show, in order, or NULL when out of memory. The caller frees the array.
 */
const Mosix__NodeRow **mon_shown(const struct mon *m, size_t *ret_count);
/* Returns the index of the selected node in @rows, or 0 if it is not there. */
size_t mon_selected(const struct mon *m, const Mosix__NodeRow *const *rows, size_t count);
const Mosix__JobRow *mon_selected_job(const struct mon *m);

/* Internal: mon_labels.c */

/*
 * mon_labels() returns a label of at most @width characters for each node: its name, without the
 * common prefix and domain if the names are too long. The caller frees the array. NULL means that
 * the nodes must be labelled by number.
 */
struct mon_label {
	const char *text;
	size_t len;
};
struct mon_label *mon_labels(const Mosix__NodeRow *const *rows, size_t count, size_t width);

/* Internal: mon_bars.c */

/* Draws the bars with their axis and labels from row @top up to, but excluding, @end. */
void mon_draw_bars(struct mon *m, struct grid *g, unsigned int top, unsigned int end,
		   const Mosix__NodeRow *const *rows, size_t count);

#endif
