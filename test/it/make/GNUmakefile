# it/make.t runs this file with mosix-make and with make, and compares them. It has nearly every kind of recipe line.
TEXT := $(shell ls -d /etc; echo shell)
OTHER != echo bang; exit 3
export EXPORTED = ex ported
define two
@printf '%s\n' "first of $@"
@sort -r list | head -n 1
endef

all: plain direct dollar multi sub fail-ignored exported target-shell appended big stdin where
plain: ; @sort list; echo status $$?
direct: ; sort list
dollar: ; @sh -c 'sort list >&2; echo "$(TEXT) $(OTHER) $(.SHELLSTATUS)"'
multi: ; $(two)
sub: ; $(MAKE) -C sub
fail-ignored: ; -@sort list; exit 3
exported: ; @env | grep -e EXPORTED -e MAKELEVEL -e MOSIX -e LD_PRELOAD
target-shell: SHELL = /bin/bash
target-shell: ; @set -o pipefail; sort nothing 2>/dev/null | cat || echo "$(SHELL) $${BASH_VERSION:+bash}"
appended: ; @sort list >>log; sort -r list >>log; cat log
big: ; @seq 20000 | sort -n | tail -n 1; perl -e 'print "x" x 300000' | wc -c
stdin: ; @sort; echo end of input
where: ; @pwd; umask; ulimit -n; sort list | wc -l
from-script: ; ./script
missing: ; ./nothing-here
missing-in-path: ; frobnicate list
not-executable: ; ./list
killed: ; @sort list; kill -9 $$$$
status: ; sort list >partial; exit 7
.DELETE_ON_ERROR:
partial: ; sort list >$@; exit 9
made: list ; sort list >$@
plus: ; +@sort list; echo "$(words $(filter -j% --jobserver%,$(MAKEFLAGS)))"
hidden: ; @x=make; $$x -f inner.mk
.PHONY: all plain direct dollar multi sub fail-ignored exported target-shell appended big stdin where
