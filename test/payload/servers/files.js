// SPDX-License-Identifier: GPL-2.0-or-later
// Serves the files of the directory in its first argument on port 8080.
const fs = require('fs');
const http = require('http');
const path = require('path');
const stream = require('stream');

http.createServer((request, response) => {
	const file = path.join(process.argv[2], path.basename(request.url));

	fs.stat(file, (error, status) => {
		if (error)
			return response.writeHead(404).end();
		response.writeHead(200, {'Content-Length': status.size});
		stream.pipeline(fs.createReadStream(file), response, () => {});
	});
}).listen(8080);
