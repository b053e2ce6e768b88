#!/usr/bin/node
// Children of fork() get their tasks as messages on a socket pair.
const { fork } = require("node:child_process");
const { longest } = require("./collatz.js");

if (process.send) {
	process.on("message", (task) => process.send({ task, length: longest(task) }));
} else {
	const lengths = [];
	let next = 0;
	for (let i = 0; i < 4; i++) {
		const child = fork(__filename);
		const feed = () => (next < 64 ? child.send(next++) : child.disconnect());
		child.on("message", ({ task, length }) => {
			lengths[task] = length;
			feed();
		});
		feed();
	}
	process.on("exit", () => console.log(lengths.join(" ")));
}
