// Reads the plan of a restore or revert of plain keys, and builds the requests that write exactly the selected rows.
import { stream } from './api.js';
import { findDeletedKeys } from './deleted-keys.js';

/**
 * @typedef {Record<string, any>} Message A message of the history service.
 * @typedef {{ path: string, request: Message }} Call
 * @typedef {object} Row
 * @property {string} key
 * @property {string} kind
 * @property {string} to The revision whose version is restored.
 * @property {boolean} isObject
 * @property {Message} [change] The change with its values, unless the plan has become large.
 * @typedef {Call & { rows: Row[] }} Part A request with all rows that it would write.
 * @typedef {object} Plan
 * @property {Part[]} parts
 * @property {Row[]} rows The rows that belong to the chosen change.
 * @property {string} revision The revision at which the plan was computed.
 * @property {Message} to
 * @property {Record<string, number>} totals
 * @property {Message[]} kept
 */

const RESTORE = 'history/restore';
const MAX_VALUE_BYTES = 8 << 20;

/** @type {(request: Message) => Message} */
const dryRun = request => ({ ...request, dry_run: true, yaml: true });

/** @type {(key: string) => string} */
const after = key => btoa(`${atob(key)}\0`);

/**
 * @param {Call[]} calls
 * @param {AbortSignal} signal
 * @returns {Promise<Plan>}
 */
export async function readPlan(calls, signal) {
  /** @type {Plan} */
  const plan = { parts: [], rows: [], revision: '', to: {}, totals: {}, kept: [] };
  let bytes = 0;
  for (const { path, request } of calls) {
    /** @type {Row[]} */
    const rows = [];
    for await (const { header, to, changes = [], totals = {}, kept = [] } of stream(path, dryRun(request), signal)) {
      plan.revision ||= header.revision;
      plan.to = to ?? plan.to;
      for (const change of changes) {
        bytes += JSON.stringify(change).length;
        const { key, kind, kubernetes: isObject = false } = change;
        rows.push({ key, kind, isObject, to: plan.to.revision, change: bytes <= MAX_VALUE_BYTES ? change : undefined });
      }
      for (const name in totals) plan.totals[name] = (plan.totals[name] ?? 0) + Number(totals[name]);
      plan.kept.push(...kept);
    }
    plan.parts.push({ path, request: { ...request, ...(request.to && { to: { revision: plan.to.revision } }) }, rows });
  }
  return { ...plan, rows: plan.parts.flatMap(part => part.rows) };
}

/**
 * Returns the plan that undoes one group of deletions.
 * @param {{ group: import('./deleted-keys.js').Group, searched: import('./deleted-keys.js').KeyRange }} deletion
 * @param {AbortSignal} signal
 * @returns {Promise<Plan>}
 */
export async function readDeletionPlan({ group, searched }, signal) {
  const { request, keys } = await findDeletedKeys(group, searched, signal);
  const plan = await readPlan([{ path: RESTORE, request }], signal);
  return { ...plan, rows: plan.rows.filter(row => keys.has(row.key)) };
}

/**
 * Returns the change of a row whose values the plan has not kept, or nothing if the key needs no write any longer.
 * @param {Row} row
 * @param {AbortSignal} signal
 */
export async function readChange({ key, to }, signal) {
  const request = { key, to: { revision: to }, delete_new: true };
  return (await readPlan([{ path: RESTORE, request }], signal)).rows[0]?.change;
}

/**
 * A member restores whole ranges, so a restore is divided at each row that is not selected.
 * @param {Part} part
 * @param {Set<string>} keys
 * @returns {Call[]}
 */
function divide({ request, rows }, keys) {
  /** @type {Message[]} */
  const ranges = [];
  rows.forEach(({ key }, at) => {
    if (!keys.has(key)) return;
    if (!keys.has(rows[at - 1]?.key)) ranges.push({ ...request, key });
    ranges[ranges.length - 1].range_end = after(key);
  });
  return ranges.map(range => ({ path: RESTORE, request: range }));
}

/**
 * Returns the calls that write the selected rows. A member rejects each of them if it would write a key that has
 * changed since the plan.
 * @param {Plan} plan
 * @param {Row[]} selected
 * @param {AbortSignal} signal
 * @returns {Promise<Call[]>}
 */
export async function callsFor(plan, selected, signal) {
  const keys = new Set(selected.map(row => row.key));
  /** @type {(part: Part) => Promise<Call[]>} */
  const callsOf = async part => {
    const rows = part.rows.filter(row => keys.has(row.key));
    if (rows.length === 0) return [];
    if (rows.length === part.rows.length) return [part];
    if (part.path === RESTORE) return divide(part, keys);
    // A revert has no range. Some of its keys are restored to the revision before it instead.
    const range = { key: rows[0].key, range_end: after(rows[rows.length - 1].key) };
    const request = { ...range, to: { revision: rows[0].to }, delete_new: true };
    const [restore] = (await readPlan([{ path: RESTORE, request }], signal)).parts;
    return divide(restore, new Set(rows.map(row => row.key)));
  };
  /** @type {Call[]} */
  let calls = [];
  for (const part of plan.parts) calls = calls.concat(await callsOf(part));
  return calls.map(({ path, request }) => ({ path, request: { ...request, planned_revision: plan.revision } }));
}

/**
 * Throws the error with which one of the calls would fail, and writes nothing.
 * @param {Call[]} calls
 * @param {AbortSignal} signal
 */
export async function check(calls, signal) {
  for (const { path, request } of calls) await Array.fromAsync(stream(path, { ...request, check_only: true }, signal));
}
