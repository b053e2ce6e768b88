// The work of the programs for Node.js. A task computes for about a tenth of a second.
const span = 400 * Number(process.env.SIZE);

exports.longest = (task) => {
	let most = 0;
	for (let i = 0; i < span; i++) {
		let count = 0;
		for (let n = 1e6 + task * span + i; n > 1; count++) n = n % 2 ? 3 * n + 1 : n / 2;
		most = Math.max(most, count);
	}
	return most;
};
