import { html, useState } from './libraries.js';
import { call } from './api.js';
import { Failure, count, plural, size, usePolling } from './parts.js';

const SHOWN = 200;
const PAGE_SIZE = 1000;
/** The fraction of a quota above which a tenant is highlighted. It matches the threshold of the alert. */
const NEAR_QUOTA = 0.8;

async function read(signal) {
  const tenants = [];
  for (;;) {
    const page = await call('tenant/list', { after: tenants.at(-1)?.name, limit: PAGE_SIZE }, signal);
    tenants.push(...(page.tenants ?? []));
    if (!page.more) return { ...page, tenants };
  }
}

const limit = (value, format = count) => (Number(value) < 0 ? 'unlimited' : format(value));

/** Returns the fraction of its quota that a tenant uses, or 0 if it has no quota. */
const fullness = ({ used_bytes: used = 0, effective_limits: limits }) => Math.max(0, used / limits.quota_bytes);

const isFenced = ({ state = 'ACTIVE' }) => state !== 'ACTIVE';

/** Sorts the tenants that need attention first. */
const byUrgency = (a, b) => isFenced(b) - isFenced(a) || fullness(b) - fullness(a);

function State({ tenant }) {
  const { state = 'ACTIVE', operation } = tenant;
  return html`
    <span class=${isFenced(tenant) ? 'bad' : ''}>${state.toLowerCase()}</span>
    ${isFenced(tenant) && html`<div><small>${plural(operation.changed_keys, 'key')} so far</small></div>`}
    ${operation?.failure && html`<div><small class="bad">Last operation failed: ${operation.failure}</small></div>`}`;
}

function Row({ tenant }) {
  const { effective_limits: limits, users = [] } = tenant;
  const used = fullness(tenant);
  return html`
    <tr>
      <td>${tenant.name}<div><small>${tenant.is_role_tenant && 'role tenant; '}users: ${users.join(', ') || 'none'}</small></div></td>
      <td class="word"><${State} tenant=${tenant} /></td>
      <td class="word">
        <span class=${used > NEAR_QUOTA ? 'bad' : ''}>${size(tenant.used_bytes)} of ${limit(limits.quota_bytes, size)}</span>
        ${limits.quota_bytes > 0 && html`<div><meter aria-label="Quota used" min="0" max="1" high=${NEAR_QUOTA} optimum="0" value=${used} /></div>`}
      </td>
      <td class="word">${count(tenant.keys)}</td>
      <td class="word">${count(tenant.leases)} of ${limit(limits.max_leases)}</td>
      <td class="word">${size(tenant.history_bytes)}</td>
      <td class="word"><small>
        <div>Watches: ${limit(limits.max_watches)}</div>
        <div>Connections: ${limit(limits.max_connections)}</div>
        <div>Writes: ${limit(limits.write_bytes_per_second, bytes => `${size(bytes)}/s`)}</div>
      </small></td>
    </tr>`;
}

function Summary({ tenants, committed_bytes: committed = 0, cluster_quota_bytes: quota = 0 }) {
  const used = tenants.reduce((sum, tenant) => sum + Number(tenant.used_bytes ?? 0), 0);
  return html`
    <div class="sheet">
      <p class="large">${plural(tenants.length, 'tenant')}, ${size(used)} in use</p>
      <p>
        The tenants' quotas add up to ${size(committed)}.
        ${quota > 0 && ` The cluster's quota is ${size(quota)}${committed - quota > 0 ? ', so the cluster is overcommitted' : ''}.`}
      </p>
    </div>`;
}

/** Lists the tenants with their usage and limits. Only root may do this. */
export function Tenants() {
  const [{ value, error }, setState] = useState({});
  const [filter, setFilter] = useState('');
  usePolling(10, async signal => {
    try {
      setState({ value: await read(signal) });
    } catch (failure) {
      if (!signal.aborted) setState(before => ({ value: before.value, error: failure }));
    }
  });
  const matching = value?.tenants.filter(({ name, users = [] }) => [name, ...users].some(text => text.includes(filter))).sort(byUrgency);
  return html`
    <h1>Tenants</h1>
    <${Failure} error=${error} />
    ${value?.tenants.length === 0 && html`<p>No tenants exist. A tenant is an isolated keyspace with its own users and quota. To create one, run <code>store tenant create</code>.</p>`}
    ${value?.tenants.length > 0 && html`
      <${Summary} ...${value} />
      <div class="bar">
        <input type="search" aria-label="Filter by tenant or user" placeholder="Filter by tenant or user" value=${filter} onInput=${event => setFilter(event.target.value)} />
        ${matching.length > SHOWN && html`<small>Showing the fullest ${SHOWN} of ${count(matching.length)}</small>`}
      </div>
      <table>
        <thead><tr><th>Tenant</th><th>State</th><th>Quota</th><th>Keys</th><th>Leases</th><th>History</th><th>Limits per member</th></tr></thead>
        <tbody>${matching.slice(0, SHOWN).map(tenant => html`<${Row} key=${tenant.id} tenant=${tenant} />`)}</tbody>
      </table>`}`;
}
