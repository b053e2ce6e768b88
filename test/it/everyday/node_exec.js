#!/usr/bin/node
// exec() starts each command below a shell, with sockets for all three standard descriptors.
const exec = require("util").promisify(require("child_process").exec);
const results = [];
let next = 0;
async function work() {
	while (next < 16) {
		const part = next++;
		results[part] = (await exec(`python3 collatz.py $(seq ${4 * part} ${4 * part + 3}) | tail -n 1`)).stdout;
	}
}
Promise.all([work(), work(), work(), work()]).then(() => console.log(results.join("")));
