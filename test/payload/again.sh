#!/bin/sh
# again.sh - repeats a command until the file "enough" exists in the working directory; exits at once if it fails
# usage: again.sh COMMAND [ARGUMENT...]
while "$@" || exit; do
	[ ! -e enough ] || exit 0
done
