# SPDX-License-Identifier: GPL-2.0-or-later
# Generates, compiles and links a program, for make -j. See test/it/interrupted.t.
parts := $(addprefix part,$(shell seq $(STEPS)))

result: program
	./program >$@
program: main.o $(parts:=.o)
	until [ -e $(END) ]; do sleep 0.05; done
	gcc -o $@ $^
main.c:
	echo 'int main(void) { return 0; }' >$@
part%.c:
	printf '%s\n' '#include <stdio.h>' '__attribute__((constructor)) static void f(void) { puts("$*"); }' >$@
%.o: %.c
	gcc -O2 -c $<
	sleep 0.1
	echo compiled
.SECONDARY:
.SILENT:
