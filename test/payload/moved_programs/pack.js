// Packs the directory "tree" with the tar of Node.js for each number on standard input, and prints the archive's hash.
'use strict';
const crypto = require('node:crypto');
const fs = require('node:fs');
const readline = require('node:readline');
const tar = require('tar');

readline.createInterface({ input: process.stdin }).on('line', (number) => {
	fs.writeFileSync(`tree/a/${(Number(number) % 20) + 1}`, number.trim());
	tar.c({ file: 'tree.tar', sync: true, portable: true, noMtime: true }, ['tree/a', 'tree/z']);
	console.log('round', Number(number), crypto.createHash('sha256').update(fs.readFileSync('tree.tar')).digest('hex'));
});
