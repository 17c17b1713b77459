import { html } from './libraries.js';
import { DENIED, call } from './api.js';
import { shown } from './bytes.js';
import { count, plural } from './format.js';
import { Card, Empty, Failure, Heading, Loading, Meter, Notice, Table } from './parts.js';
import { useQuery } from './query.js';
import { readStandby, sourceOf } from './standby.js';

const SHOWN = 200;
/** An API server attaches up to a thousand Events to one lease. */
const KEYS_SHOWN = 5;

async function read(signal) {
  const standby = await readStandby(signal);
  if (standby) return { source: sourceOf(standby) };
  const { leases = [] } = await call('lease/leases', {}, signal);
  const readLease = async ({ ID }) => ({ ID, ...(await call('lease/timetolive', { ID, keys: true }, signal)) });
  const first = await Promise.all(leases.slice(0, SHOWN).map(readLease));
  return { total: leases.length, leases: first.filter(lease => Number(lease.TTL ?? 0) >= 0) };
}

const rowOf = ({ ID, TTL = 0, grantedTTL, keys = [] }) => [
  html`<code>${BigInt(ID).toString(16)}</code>`,
  html`${count(TTL)} of ${count(grantedTTL)} s<${Meter} value=${TTL / grantedTTL} />`,
  html`
    ${keys.slice(0, KEYS_SHOWN).map(key => html`<div><code>${shown(atob(key))}</code></div>`)}
    ${keys.length > KEYS_SHOWN && html`<small>and ${count(keys.length - KEYS_SHOWN)} more</small>`}`,
];

/** Lists leases and their keys. Locks and elections are keys with a lease, so they are released when it expires. */
export function Leases() {
  const { value, error } = useQuery(read, [], 2);
  return html`
    <${Heading} title="Leases and locks" />
    ${error?.code === DENIED
      ? html`<${Notice}>Listing leases requires permission to read all keys that are attached to them.<//>`
      : html`<${Failure} error=${error} />`}
    ${!value && !error && html`<${Card}><${Loading} /><//>`}
    ${value?.source && html`
      <${Notice}>
        Leases are renewed and expire on ${value.source}. List them there with <code>etcdctl lease list</code>.
      <//>`}
    ${value?.total === 0 && html`
      <${Card}><${Empty}>No leases exist. Leases are used for locks, elections and other keys that expire.<//><//>`}
    ${value?.total > 0 && html`
      <${Card} title="${plural(value.total, 'lease')}${value.total > SHOWN ? `, showing the first ${SHOWN}` : ''}"
        flush>
        <${Table} title="Leases" columns=${['Lease', 'Remaining TTL', 'Attached keys']}
          rows=${value.leases.map(rowOf)} />
      <//>`}`;
}
