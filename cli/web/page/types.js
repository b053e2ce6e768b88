// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of mosixctl's JSON that the page uses. mosixctl(1) explains the fields.

/**
 * @typedef {{step_ms: number, runnable: (number | null)[], memory_used_mib: (number | null)[]}} LoadHistory
 *
 * @typedef {{node: number, name: string, address: string, self: boolean, state: string, problem: string,
 *	flags: string[], age_ms: number | null, load: number, runnable: number, speed: number, cpus_usable: number,
 *	memory_usable_bytes: number, memory_free_bytes: number, kernel: string, criu: string, version: string,
 *	gpus?: {model: string}[], gpus_free?: number | null, history?: LoadHistory}} ClusterNode
 *
 * @typedef {{job: string, name: string, command: string, user: string, home: number, node: number,
 *	cpu_usec: number, moves: number, started: number, parent?: string | null, task_of?: string | null,
 *	part_of?: string | null}} AnyJob
 *
 * @typedef {AnyJob & {pid: number, start_node: number, state: string, lock: boolean, frozen: boolean, cwd: string,
 *	used: number, demand: number, processes: number, rss_bytes: number, memory_total_bytes: number,
 *	net_bytes: number, net_rate: number, address: string | null, weight: number | null,
 *	ports: {host_port: number, port: number, protocol: string}[], spread: boolean, children: number,
 *	priority: number | null, cpus: number | null, after: string[], submitted: number | null, tries: number | null,
 *	memory_declared_bytes: number | null, time_limit_s: number | null,
 *	saved: number | null, save_problem: string | null, why: string | null, gpus: number, nodes: number,
 *	index: number | null, tasks: {count: number, running: number, waiting: number, failed: number} | null}} Job
 *
 * @typedef {AnyJob & {exit_status: number, signal: number | null, lost: boolean, timed_out: boolean,
 *	problem: string | null, max_rss_bytes: number | null, ended: number}} EndedJob
 *
 * @typedef {{job: string, name: string, at_ms: number, from: number, to: number, reason: string, text: string,
 *	downtime_usec: number | null, bytes: number | null}} Move
 *
 * @typedef {{at: number | null, stays: boolean, text: string, from: number, to: number, cost_here: number,
 *	cost_there: number, threshold: number, move_ms: number, downtime_ms: number | null}} Decision
 *
 * @typedef {{movable: boolean, reasons: string[], decisions: Decision[], checkpoint?: string, family?: string,
 *	waiting?: {messages: string[]}}} Explanation
 *
 * @typedef {{check: string, text: string, remedy: string}} Finding
 * @typedef {{node: number, text: string}} Missing
 * @typedef {{downtime_usec: number, bytes: number}} Transfer
 *
 * @typedef {object} Answers to the commands of cli/web/commands.c whose output matters
 * @property {{user: string, root: boolean}} session
 * @property {{nodes: ClusterNode[]}} nodes
 * @property {{nodes: ClusterNode[]}} history
 * @property {{jobs: Job[], waiting: number, missing: Missing[]}} jobs
 * @property {{jobs: EndedJob[], missing: Missing[]}} ended
 * @property {{moves: Move[], missing: Missing[]}} moves
 * @property {{moves: Move[], missing: Missing[]}} way
 * @property {Explanation} explain
 * @property {{file: string, skipped_bytes: number, text: string}} logs
 * @property {{problems: Finding[], hints: Finding[]}} check
 * @property {Transfer} migrate
 * @property {Transfer & {file: string}} checkpoint
 * @property {{stays?: {job: string, text: string}[]}} drain
 */
export {};
