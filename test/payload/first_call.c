/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fills its stack, waits for the file "go", and then calls a library function for the first time.
 * ld.so saves the registers on the stack while it binds that function. Prints whether the stack is
 * still intact.
 */
#include <stdio.h>
#include <unistd.h>

#define WORDS 128

int main(void)
{
	volatile unsigned long words[WORDS];
	int damaged = 0;

	for (unsigned long i = 0; i < WORDS; i++)
		words[i] = ~i;
	puts("waits");
	fflush(stdout);
	do
		usleep(50000);
	while (access("go", F_OK) < 0);
	(void)getppid();
	for (unsigned long i = 0; i < WORDS; i++)
		damaged += words[i] != ~i;
	puts(damaged ? "damaged" : "intact");
	return damaged != 0;
}
