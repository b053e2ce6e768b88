#!/bin/bash
# Node's test runner starts a child for each file, with sockets as its standard streams.
set -euo pipefail
for part in {0..11}; do
	cat >"part$part.test.js" <<-JS
		const { test } = require("node:test"), { longest } = require("./collatz.js");
		for (let i = 0; i < 6; i++) test("task", (t) => t.diagnostic("longest: " + longest($part * 6 + i)));
	JS
done
node --test --test-concurrency 8 | grep -o 'longest: .*' | sort
