import { html, useState } from './libraries.js';
import { call, shown } from './api.js';
import { Failure, plural, usePolling } from './parts.js';

const SHOWN = 200;

async function read(signal) {
  const { leases = [] } = await call('lease/leases', {}, signal);
  const first = leases.slice(0, SHOWN).map(async ({ ID }) => ({ ID, ...(await call('lease/timetolive', { ID, keys: true }, signal)) }));
  return { total: leases.length, leases: (await Promise.all(first)).filter(lease => Number(lease.TTL ?? 0) >= 0) };
}

/**
 * Lists leases and their keys. Locks and elections are keys with a lease, so they are released when the lease expires.
 */
export function Leases() {
  const [state, setState] = useState({});
  usePolling(2, async signal => {
    try {
      setState({ value: await read(signal) });
    } catch (error) {
      if (!signal.aborted) setState({ error });
    }
  });
  return html`
    <h1>Leases and locks</h1>
    <${Failure} error=${state.error} />
    ${state.value?.total === 0 && html`<p>No leases exist. Leases are used for locks, elections and other keys that expire automatically.</p>`}
    ${state.value?.total > 0 && html`
      <p>${plural(state.value.total, 'lease')}${state.value.total > SHOWN ? `, showing the first ${SHOWN}` : ''}</p>
      <table>
        <thead><tr><th>Lease</th><th>Remaining TTL</th><th>Attached keys</th></tr></thead>
        <tbody>
          ${state.value.leases.map(lease => html`
            <tr key=${lease.ID}>
              <td><code>${BigInt(lease.ID).toString(16)}</code></td>
              <td><meter min="0" max=${lease.grantedTTL} value=${lease.TTL ?? 0} /> ${lease.TTL ?? 0} of ${lease.grantedTTL} s</td>
              <td>${(lease.keys ?? []).map(key => html`<div><code>${shown(atob(key))}</code></div>`)}</td>
            </tr>`)}
        </tbody>
      </table>`}`;
}
