/* Gives gcov's counters pages of their own, over which counters.c maps a file. */
SECTIONS
{
	.counters (NOLOAD) : ALIGN(CONSTANT(MAXPAGESIZE))
	{
		HIDDEN(counters_start = .);
		*(.bss.__gcov0.*)
		. = ALIGN(CONSTANT(MAXPAGESIZE));
		HIDDEN(counters_end = .);
	}
	/* The build ID follows a header of 16 bytes. */
	HIDDEN(counters_build_id = ADDR(.note.gnu.build-id) + 16);
}
INSERT BEFORE .bss;
