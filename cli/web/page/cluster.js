// SPDX-License-Identifier: GPL-2.0-or-later
// The feeds that all views share, and the facts that follow from them.

/** @import {ClusterNode, Job} from './types.js' */
import {Feed} from './feed.js';

export const feeds = {
	session: new Feed('session', 30000),
	nodes: new Feed('nodes', 1000),
	jobs: new Feed('jobs', 1000),
	moves: new Feed('moves', 2000),
	history: new Feed('history', 5000),
	ended: new Feed('ended', 10000),
};

/**
 * Makes a function that computes its result once for each object.
 * @template {object} From @template To @param {(from: From) => To} compute @returns {(from: From) => To}
 */
export function cached(compute) {
	const results = new WeakMap();

	return from => {
		if (!results.has(from))
			results.set(from, compute(from));
		return results.get(from);
	};
}

/** Says why nothing is up to date, or returns "". */
export const outage = () => feeds.nodes.problem || (feeds.nodes.isLate ? 'mosixd does not answer' : '');
export const isRoot = () => feeds.session.read()?.root ?? false;
export const nodes = () => feeds.nodes.read()?.nodes ?? [];
export const jobs = () => feeds.jobs.read()?.jobs ?? [];

/** Compares job numbers like "1.17". @param {string} id */
export const jobOrder = id => parseInt(id) * 2 ** 32 + Number(id.slice(id.indexOf('.') + 1));

const nodeNames = cached((/** @type {ClusterNode[]} */ all) => new Map(all.map(node => [node.node, node.name])));
const jobsById = cached((/** @type {Job[]} */ all) => new Map(all.map(job => [job.job, job])));
const jobsByNode = cached((/** @type {Job[]} */ all) => Map.groupBy(all, job => job.node));

/** @param {number} node */
export const nodeName = node => nodeNames(nodes()).get(node) || (node ? `node ${node}` : '');
/** @param {string} id */
export const findJob = id => jobsById(jobs()).get(id);
/** Waiting and parked jobs have node 0. @param {number} node */
export const jobsOn = node => jobsByNode(jobs()).get(node) ?? [];
export const startedJobs = cached((/** @type {Job[]} */ all) => all.filter(job => job.node || job.tasks?.running));
/** Counts the waiting jobs that the server leaves out of a long queue. */
export const unlistedCount = () =>
	Math.max(0, (feeds.jobs.read()?.waiting ?? 0) - jobsOn(0).filter(job => job.state === 'waiting').length);

/** True if the node's figures mean something. @param {ClusterNode} node */
export const isPresent = node => ['alive', 'suspect', 'unlinked'].includes(node.state);
/** @param {ClusterNode} node */
export const isDraining = node => node.flags.includes('draining');
/** @param {ClusterNode} node */
export const usedBytes = node => Math.max(0, node.memory_usable_bytes - node.memory_free_bytes);
