#!/bin/bash
# go starts a compiler for each package. It caches their messages, so those are part of the result.
set -euo pipefail
export GOCACHE=$PWD/.cache GOFLAGS=-trimpath GOPROXY=off GOTOOLCHAIN=local
# As in the recipe: with telemetry, all compilers write to one mapped file, and so stay at home.
export XDG_CONFIG_HOME=$PWD/.config
go telemetry off
printf 'module parts\ngo 1.24\n' >go.mod
for part in part{1..24}; do
	mkdir "$part"
	echo "package $part" >"$part/steps.go"
	seq -f 'func Steps%g(all []int, seen map[int]int) (path []int) {
		for _, n := range all { for n > 1 { if n&1 == 1 { n = 3*n + 1 } else { n /= 2 }; seen[n]++; path = append(path, n) } }
		return }' $((4 * SIZE)) >>"$part/steps.go"
done
go build -p 8 ./... 2>&1
go list -export -f '{{.ImportPath}} {{.BuildID}}' ./... 2>&1
