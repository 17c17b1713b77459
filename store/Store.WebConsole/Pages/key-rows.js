// Reads the rows of the key list in batches, in key order. Only the keys that the user may read are requested.
import { StoreError, call, collect } from './api.js';
import { endOf, range, tenantPrefixOf } from './bytes.js';
import { fieldsOf, isUnknownMethod, spanOf, within } from './permissions.js';

/** @typedef {import('./permissions.js').Span} Span */
/** @typedef {{ key: string, isDirectory?: boolean, isDeleted?: boolean }} Row */
/** @typedef {{ rows: Row[], lacksDeleted?: boolean }} Batch */

const BATCH = 100;
/** The maximum number of recent deletions to read. */
export const MAX_DELETED = 10000;

/**
 * Reads this member's copy of the keys, because a standby rejects linearizable reads.
 * @type {(span: Span, options: object, signal: AbortSignal) => Promise<any>}
 */
const readKeys = (span, options, signal) =>
  call('kv/range', { ...fieldsOf(span), ...options, serializable: true }, signal);

/** @type {(readable: Span[], prefix: string) => Span[]} */
export const readableBelow = (readable, prefix) => within(readable, spanOf(range(prefix)));

/** @type {(prefix: string, readable: Span[], signal: AbortSignal) => Promise<number>} */
export async function countBelow(prefix, readable, signal) {
  const reads = readableBelow(readable, prefix).map(span => readKeys(span, { count_only: true }, signal));
  return (await Promise.all(reads)).reduce((sum, { count = 0 }) => sum + Number(count), 0);
}

/**
 * Returns the key itself, or the directory under the prefix that contains it. A tenant is one directory.
 * @type {(prefix: string, key: string) => Row}
 */
export function childOf(prefix, key) {
  const tenant = tenantPrefixOf(key);
  const end = tenant.length > prefix.length ? tenant.length : key.indexOf('/', prefix.length + 1) + 1;
  return end === 0 ? { key } : { key: key.slice(0, end), isDirectory: true };
}

/**
 * After the first key of a directory, the scan skips to its end, regardless of how many keys it contains.
 * @type {(prefix: string, spans: Span[], signal: AbortSignal) => AsyncGenerator<Row[]>}
 */
async function* existingBelow(prefix, spans, signal) {
  let next = '';
  for (const { from, to } of spans) {
    if (next < from) next = from;
    for (let more = true; more && (to === null || next < to); ) {
      const response = await readKeys({ from: next, to }, { limit: BATCH, keys_only: true }, signal);
      const rows = [];
      for (const { key } of response.kvs ?? []) {
        if (atob(key) < next) continue;
        const row = childOf(prefix, atob(key));
        rows.push(row);
        next = row.isDirectory ? endOf(row.key) : `${row.key}\0`;
      }
      more = response.more === true;
      yield rows;
    }
  }
}

/**
 * Returns deleted keys and directories. Some of them may have been recreated.
 * @type {(prefix: string, spans: Span[], signal: AbortSignal) => Promise<Batch>}
 */
async function deletedBelow(prefix, spans, signal) {
  const rows = new Map();
  let lacksDeleted = false;
  for (const span of spans) {
    const request = { ...fieldsOf(span), deletions_only: true, keys_only: true, limit: MAX_DELETED };
    const { changes = [], more } = /** @type {any} */ (await collect('history/changes', request, signal));
    lacksDeleted ||= more === true;
    for (const { key } of changes) {
      const child = childOf(prefix, atob(key));
      rows.set(child.key, { ...child, isDeleted: true });
    }
  }
  return { rows: [...rows.values()].sort(inKeyOrder), lacksDeleted };
}

/** @type {(a: Row, b: Row) => number} */
const inKeyOrder = (a, b) => (a.key < b.key ? -1 : 1);

/**
 * Yields the keys and directories directly under a prefix. An existing one hides a deleted one with the same name.
 * @type {(prefix: string, readable: Span[], withDeleted: boolean, signal: AbortSignal) => AsyncGenerator<Batch>}
 */
export async function* childrenOf(prefix, readable, withDeleted, signal) {
  const spans = readableBelow(readable, prefix);
  const { rows: deleted, lacksDeleted } = withDeleted ? await deletedBelow(prefix, spans, signal) : { rows: [] };
  for await (const existing of existingBelow(prefix, spans, signal)) {
    const names = new Set(existing.map(({ key }) => key));
    const last = existing.at(-1)?.key ?? '';
    const passed = deleted.splice(0, deleted.findLastIndex(({ key }) => key <= last) + 1);
    yield { rows: [...existing, ...passed.filter(({ key }) => !names.has(key))].sort(inKeyOrder), lacksDeleted };
  }
  yield { rows: deleted, lacksDeleted };
}

/**
 * Yields the keys at any depth under a prefix whose name contains the text. The member searches one part at a time.
 * @type {(prefix: string, text: string, withDeleted: boolean, signal: AbortSignal) => AsyncGenerator<Batch>}
 */
export async function* matchesOf(prefix, text, withDeleted, signal) {
  const request = { ...range(prefix), text: btoa(text), with_deleted: withDeleted, limit: BATCH };
  /** @param {any} error */
  const explain = error => {
    throw isUnknownMethod(error) ? new StoreError(error.code, 'Searching requires a newer release.') : error;
  };
  while (request.key) {
    const page = /** @type {{ keys?: { key: string, deleted?: boolean }[], next_key?: string }} */ (
      await collect('history/search', request, signal).catch(explain));
    yield { rows: (page.keys ?? []).map(({ key, deleted }) => ({ key: atob(key), isDeleted: deleted })) };
    request.key = page.next_key ?? '';
  }
}
