// Runs the steps that browser.sh sends, one a line, in one tab of Chromium. A step also fails if the page throws an
// error, breaks its security policy, or loads anything from elsewhere.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {createInterface} from 'node:readline';
import {chromium} from 'playwright-core';
import * as steps from './steps.js';

const browser = await chromium.launch({
	executablePath: execFileSync('which', ['chromium-headless-shell'], {encoding: 'utf8'}).trim(),
	args: ['--disable-gpu', '--disable-lcd-text', '--font-render-hinting=none'],
});
const page = await browser.newPage({viewport: {width: 1280, height: 830}});
const faults = [];

page.setDefaultTimeout(90000);
page.on('pageerror', error => faults.push(error.stack));
page.on('console', message => {
	if (message.type() === 'error' && !/net::ERR_|status of 409/.test(message.text()))
		faults.push(message.text());
});
page.on('request', request => request.url().startsWith('http://127.0.0.1:') || faults.push(request.url()));

for await (const line of createInterface({input: process.stdin})) {
	const [step, ...words] = line.split('\t');

	try {
		await steps[step](page, ...words);
		assert.deepEqual(faults, []);
		console.log('.ok');
	} catch (error) {
		console.log([line, error.message, ...faults.splice(0), 'The page says:'].join('\n'));
		console.log((await page.locator('body').innerText()).replace(/\s+/g, ' ').slice(0, 2000));
		console.log('.failed');
	}
}
await browser.close();
