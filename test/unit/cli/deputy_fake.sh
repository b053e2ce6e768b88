#!/bin/bash
# deputy_fake.sh FAKE_MOSIXD MOSIX_RUN [MODE...] - runs test/it/deputy_checks.py against a fake daemon
# (fake_mosixd.c, which describes the modes). Needs neither root nor containers.
set -u
fake=$(realpath "$1")
dir=$(mktemp -d)
mkdir "$dir/bin"
ln -s "$(realpath "$2")" "$dir/bin/mosix-run"
shift 2
export PATH="$dir/bin:$PATH" MOSIX_CONTROL="$dir/control.sock"
checks=$(realpath "${0%/*}/../../it/deputy_checks.py")
cd "$dir" || exit 1
"$fake" "$MOSIX_CONTROL" "$@" &
trap 'kill $!; rm -rf "$dir"' EXIT
for _ in {1..500}; do
	! grep -q " 00010000 .* $MOSIX_CONTROL\$" /proc/net/unix || break # it listens
	sleep 0.02
done
python3 "$checks"
