// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of jobs, under the names that mosixctl ps -o gives them.

/** @import {AnyJob, EndedJob, Job} from '../types.js' */
/**
 * Fields sort by their value, and filters match their text. Both are empty where a job has no such thing.
 * @template T
 * @typedef {{name: string, title: string, value: (job: T) => string | number | null, text: (job: T) => string,
 *	isFigure?: boolean}} Field
 */
import {jobOrder, nodeName} from '../cluster.js';
import {bytes, duration, number, time} from '../format.js';
import {nowMs} from '../server.js';

/** @type {<T>(name: string, title: string, get: (job: T) => string | null | undefined) => Field<T>} */
const words = (name, title, get) => ({name, title, value: job => get(job) || null, text: job => get(job) ?? ''});

/** @type {<T>(name: string, title: string, value: (job: T) => number | null, format?: (n: number) => string) => Field<T>} */
const figure = (name, title, value, format = String) =>
	({name, title, value, isFigure: true, text: job => value(job) === null ? '' : format(Number(value(job)))});

/** @param {number} value */
const percent = value => `${number(value)} %`;

/** @param {Job} job */
const tasksOf = ({tasks}) => tasks && `${tasks.running ? 'running' : 'waiting'} array: ${tasks.running} running, ` +
	`${tasks.waiting} waiting${tasks.failed ? `, ${tasks.failed} failed` : ''}`;

/** @type {Record<string, string | undefined>} */
const CAUSES = {after: 'other jobs', cpus: 'CPUs', memory: 'memory', gpus: 'GPUs', turn: 'its turn', nodes: 'a node',
	user: 'its user', tasks: 'its running tasks'};

/** @param {Job} job */
export const stateOf = job =>
	[tasksOf(job) ?? job.state, job.frozen && job.state !== 'frozen' && 'frozen', job.lock && 'locked'].filter(Boolean).join(', ');

/** @param {EndedJob} job */
export function resultOf(job) {
	if (job.lost || job.timed_out)
		return job.lost ? 'lost' : 'timeout';
	if (job.signal)
		return `signal ${job.signal}`;
	return job.exit_status ? `exit ${job.exit_status}` : 'done';
}

/** @type {Field<AnyJob>[]} */
const FIRST = [
	{name: 'job', title: 'Job', value: job => jobOrder(job.job), text: job => job.job},
	words('name', 'Name', job => job.name),
	words('user', 'User', job => job.user),
	words('home', 'Home', job => nodeName(job.home)),
	words('node', 'Node', job => nodeName(job.node)),
];
/** @type {Field<AnyJob>[]} */
const LAST = [
	figure('cpu', 'CPU time', job => job.cpu_usec / 1e6, duration),
	figure('moves', 'Moves', job => job.moves),
	words('command', 'Command', job => job.command),
];

/** @type {Field<Job>[]} */
export const JOB_FIELDS = [
	...FIRST,
	words('state', 'State', stateOf),
	words('why', 'Waits for', job => CAUSES[job.why ?? ''] ?? job.why),
	words('start', 'First node', job => nodeName(job.start_node)),
	figure('pid', 'PID', job => job.pid || null),
	figure('pcpu', 'CPU', job => job.used / 10, percent),
	figure('rss', 'Memory', job => job.rss_bytes, bytes),
	figure('pmem', 'Share of memory', job => job.memory_total_bytes ? 100 * job.rss_bytes / job.memory_total_bytes : null, percent),
	figure('demand', 'Busy tasks', job => job.demand / 1000, number),
	figure('procs', 'Processes', job => job.processes),
	figure('elapsed', 'Age', job => Math.floor(nowMs() / 1000) - job.started, duration),
	figure('net', 'Traffic', job => job.net_bytes || null, bytes),
	figure('netrate', 'Traffic now', job => job.net_rate || null, rate => `${bytes(rate)}/s`),
	words('address', 'Address', job => job.address),
	words('ports', 'Ports', job => job.ports.map(p => `${p.host_port}:${p.port}/${p.protocol}`).join(', ')),
	figure('weight', 'Weight', job => job.weight),
	words('parent', 'Root', job => job.parent),
	figure('children', 'Children', job => job.spread ? job.children : null),
	figure('priority', 'Priority', job => job.priority),
	figure('cpus', 'CPUs wanted', job => job.cpus),
	figure('gpus', 'GPUs wanted', job => job.gpus || null),
	figure('nodes', 'Nodes wanted', job => job.nodes > 1 ? job.nodes : null),
	figure('index', 'Index', job => job.index),
	figure('declared', 'Memory wanted', job => job.memory_declared_bytes, bytes),
	figure('limit', 'Time limit', job => job.time_limit_s, duration),
	figure('tries', 'Tries', job => job.tries),
	figure('submitted', 'Queued', job => job.submitted, time),
	words('after', 'After', job => job.after.join(', ')),
	figure('saved', 'Saved', job => job.saved, time),
	words('unsaved', 'Not saved', job => job.save_problem),
	words('cwd', 'Directory', job => job.cwd),
	...LAST,
];

/** @type {Field<EndedJob>[]} */
export const ENDED_FIELDS = [
	...FIRST,
	words('state', 'Result', resultOf),
	words('problem', 'Problem', job => job.problem),
	figure('ended', 'Ended', job => job.ended, time),
	figure('ran', 'Ran for', job => job.ended - job.started, duration),
	figure('peak', 'Peak memory', job => job.max_rss_bytes, bytes),
	...LAST,
];
