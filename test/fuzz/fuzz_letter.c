/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parser of the letter that mosixctl join receives. Only addresses and numbers may reach
 * the configuration, and an accepted letter must survive being written and read again.
 */
#include "test/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "cli/ctl/setup/letter.h"

static void write_and_read(const struct letter *l)
{
	json_t *o = letter_to_json(l);
	char *text = json_dumps(o, JSON_COMPACT);
	struct letter again;
	struct err e;

	fuzz_check(text && letter_read(text, &again, &e) == 0);
	fuzz_check(!memcmp(again.key, l->key, sizeof(l->key)));
	fuzz_check(again.number == l->number && again.port == l->port && again.grace == l->grace);
	fuzz_check(!strcmp(again.seeds, l->seeds));
	fuzz_check(!again.map == !l->map && (!l->map || !strcmp(again.map, l->map)));
	letter_done(&again);
	free(text);
	json_decref(o);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *)data, size);
	struct letter l;
	struct err e = {0};

	fuzz_check(text);
	if (letter_read(text, &l, &e) < 0) {
		fuzz_check(e.text[0] && !l.map);
	} else {
		fuzz_check(l.port && l.number <= 65535 && l.seeds[0]);
		fuzz_check(strspn(l.seeds, "0123456789.:, ") == strlen(l.seeds));
		write_and_read(&l);
		letter_done(&l);
	}
	free(text);
	return 0;
}
