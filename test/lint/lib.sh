# shellcheck shell=bash
# lib.sh - what the lints clang, tidy and python share; they run in the top directory of the checkout

# new_files FIND-TEST...: lists the files that pass the tests of find(1) and that old-files does not name
new_files() {
	find . \( -name '.?*' -o -path './build*' -o -name corpus -o -name subprojects \) -prune -o \
		-type f \( "$@" \) -printf '%P\n' |
		awk 'NR == FNR { old[$0]; next } !($0 in old)' test/lint/old-files - | sort
}

# set_up_clang: configures a temporary build with clang in $build, and generates its sources. It compiles nothing.
set_up_clang() {
	build=$(mktemp -d)
	trap 'rm -rf "$build"' EXIT
	{
		CC=clang-22 meson setup -Dfailpoints=true -Dtests=enabled "$build" &&
			ninja -C "$build" -t targets all | sed -n 's/\(\.h\): CUSTOM_COMMAND.*/\1/p' |
			xargs -r ninja -C "$build"
	} >"$build/log" 2>&1 || {
		cat "$build/log" >&2
		exit 1
	}
}
