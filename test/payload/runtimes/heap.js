// SPDX-License-Identifier: GPL-2.0-or-later
// Checks a heap of 256 MiB and replaces a sixteenth of it in each round, until the file "end" exists.
const assert = require("assert");
const fs = require("fs");

const block = (first) => ({ first, words: new Array(8192).fill(0).map((_, i) => first + i) });
const blocks = Array.from({ length: 4096 }, (_, i) => block(i));

function work(round) {
  blocks.forEach(({ first, words }, n) => {
    assert(words.every((word, i) => word === first + i));
    assert.equal(first, n + ((round + 15 - (n % 16)) >> 4));
    if (n % 16 === round % 16) blocks[n] = block(first + 1);
  });
  console.log(round);
  fs.access("end", (missing) => missing && setTimeout(work, 1, round + 1));
}
work(0);
