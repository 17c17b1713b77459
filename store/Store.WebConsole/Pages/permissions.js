// The keys that the user may read and write, as the member reports them. The pages offer only what these permit.
import { useEffect } from './libraries.js';
import { DENIED, call, permittedRanges } from './api.js';
import { nameTenants, range } from './bytes.js';
import { useQuery } from './query.js';

/** @typedef {{ key?: string, range_end?: string }} Fields The fields of a request that select a key or a range. */
/** @typedef {{ from: string, to: string | null }} Span The keys in [from, to). With `null`, it has no end. */
/** @typedef {{ readable: Span[], writable: Span[], tenants: { name: string, prefix: string }[] }} Permissions */

const [NOT_FOUND, UNIMPLEMENTED, UNAVAILABLE] = [5, 12, 14];
const RETRY_MS = 5000;

/** @type {Permissions} */
const NONE = { readable: [], writable: [], tenants: [] };
let current = NONE;

/** @type {(fields: Fields) => Span} */
export function spanOf({ key = '', range_end: end }) {
  const from = atob(key) || '\0';
  return { from, to: !end ? `${from}\0` : atob(end) === '\0' ? null : atob(end) };
}

/** @type {(span: Span) => Fields} */
export const fieldsOf = ({ from, to }) =>
  (to === `${from}\0` ? { key: btoa(from) } : { key: btoa(from), range_end: btoa(to ?? '\0') });

/** @type {(spans: Span[], bounds: Span) => Span[]} */
export const within = (spans, bounds) => spans
  .map(({ from, to }) => ({
    from: from > bounds.from ? from : bounds.from,
    to: to === null || (bounds.to !== null && bounds.to < to) ? bounds.to : to,
  }))
  .filter(({ from, to }) => to === null || from < to);

/** @type {(spans: Span[], span: Span) => boolean} */
export const covers = (spans, span) => within(spans, span).some(({ from, to }) => from === span.from && to === span.to);

/**
 * A member or a proxy of release 0.1.0 reports no permissions, so those of a restricted user are read from its roles.
 * @type {(user: string, signal?: AbortSignal) => Promise<Permissions>}
 */
async function readFromRoles(user, signal) {
  const all = [spanOf(range(''))];
  const request = { ...range(''), limit: 1, keys_only: true, serializable: true };
  const denial = await call('kv/range', request, signal).then(() => null, error => error);
  if (!denial) return { ...NONE, readable: all, writable: all };
  if (denial.code !== DENIED || !user) throw denial;
  const granted = (await Array.fromAsync(permittedRanges(user, signal))).sort((a, b) => (a.key < b.key ? -1 : 1));
  /** @type {(type: string) => Span[]} */
  const without = type => granted
    .filter(({ permission }) => (permission.permType ?? 'READ') !== type)
    .map(({ permission }) => spanOf(permission));
  return { ...NONE, readable: without('WRITE'), writable: without('READ') };
}

/** @type {(error: any) => boolean} */
export const isUnknownMethod = error => [NOT_FOUND, UNIMPLEMENTED].includes(error.code);

/** @type {(user: string, signal?: AbortSignal) => Promise<Permissions>} */
export async function readPermissions(user, signal) {
  try {
    const { readable = [], writable = [], tenants = [] } = await call('history/permissions', {}, signal);
    return { readable: readable.map(spanOf), writable: writable.map(spanOf), tenants };
  } catch (error) {
    if (!isUnknownMethod(error)) throw error;
    return readFromRoles(user, signal);
  }
}

/**
 * Loads the permissions and the tenants' names for each visit of a page. It belongs in the component that renders the
 * page. Nothing is permitted until they have arrived.
 * @param {string | null} user It is `null` before the login.
 * @param {number} visit
 */
export function useCurrentPermissions(user, visit) {
  /** @param {AbortSignal} signal */
  const read = async signal => user !== null && { user, ...(await readPermissions(user, signal)) };
  const { value, error, reload } = useQuery(read, [user, visit], 0);
  useEffect(() => {
    const timer = error && (error.code ?? UNAVAILABLE) === UNAVAILABLE ? setTimeout(reload, RETRY_MS) : undefined;
    return () => clearTimeout(timer);
  }, [error]);
  const loaded = value && value.user === user ? value : NONE;
  if (loaded !== current) nameTenants(loaded.tenants);
  current = loaded;
}

/**
 * Returns whether the user may edit or restore all of these keys, which requires reading and writing them.
 * @type {(fields: Fields) => boolean}
 */
export const mayChange = fields => covers(current.readable, spanOf(fields)) && covers(current.writable, spanOf(fields));

/** @type {(fields: Fields) => boolean} */
export const mayChangeSome = fields =>
  within(current.writable, spanOf(fields)).some(span => within(current.readable, span).length > 0);
