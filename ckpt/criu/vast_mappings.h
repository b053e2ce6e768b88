/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu counts the pages of a mapping in an int if a parent and its child both have that mapping. So
 * its restore crashes beyond 8 TiB, as in the shadow memory of AddressSanitizer.
 */
#ifndef MOSIX_CKPT_CRIU_VAST_MAPPINGS_H
#define MOSIX_CKPT_CRIU_VAST_MAPPINGS_H

/* Divides such mappings in the images. Returns 0 or a negative errno. */
int vast_mappings_divide(int images);

#endif
