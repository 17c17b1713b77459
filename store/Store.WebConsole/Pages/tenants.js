import { html, useEffect, useRef } from './libraries.js';
import { updateAddress } from './address.js';
import { call } from './api.js';
import { count, plural, size } from './format.js';
import { Badge, Card, Empty, Failure, Heading, Loading, Meter, Stat, Table, link } from './parts.js';
import { useQuery } from './query.js';

const SHOWN = 200;
const PAGE_SIZE = 1000;
/** A rate needs two samples, so the second is taken early. */
const SECOND_SAMPLE_MS = 1000;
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

/** Adds each tenant's bytes written per second since the previous sample. The member's totals restart with it. */
function withRates(list, previous) {
  const at = performance.now();
  const isComparable = previous?.header.member_id === list.header.member_id;
  const written = tenant => Number(tenant.load?.written_bytes ?? 0);
  const before = new Map(isComparable ? previous.tenants.map(tenant => [tenant.id, written(tenant)]) : []);
  const rateOf = tenant => written(tenant) >= before.get(tenant.id)
    ? (1000 * (written(tenant) - before.get(tenant.id))) / (at - previous.at)
    : undefined;
  return { ...list, at, tenants: list.tenants.map(tenant => ({ ...tenant, writeRate: rateOf(tenant) })) };
}

const perSecond = bytes => `${size(bytes)}/s`;

const limit = (value, format = count) => (Number(value) < 0 ? 'unlimited' : format(value));

/** Returns the fraction of its quota that a tenant uses, or 0 if it has no quota. */
const fullness = ({ used_bytes: used = 0, effective_limits: limits }) => Math.max(0, used / limits.quota_bytes);

const isFenced = ({ state = 'ACTIVE' }) => state !== 'ACTIVE';

const isSuspended = tenant => tenant.suspended === true || tenant.suspended_by_owner === true;
const isUnserved = tenant => isFenced(tenant) || isSuspended(tenant);

/** Sorts the tenants that need attention first. */
const byUrgency = (a, b) => isUnserved(b) - isUnserved(a) || fullness(b) - fullness(a);

/** A tenant in one of these states is not down, because another cluster serves it. */
const MOVES = { RECEIVING: 'moving to this cluster', MOVED: 'served by another cluster' };

function State({ tenant }) {
  const { state = 'ACTIVE', operation } = tenant;
  const suspended = isSuspended(tenant);
  const level = state in MOVES ? 'warning' : isFenced(tenant) ? 'critical' : 'ok';
  const detail = MOVES[state] ?? (isFenced(tenant) && `${plural(operation.changed_keys, 'key')} so far`);
  return html`
    ${(isFenced(tenant) || !suspended) && html`<${Badge} level=${level}>${state.toLowerCase()}<//>`}
    ${suspended && html`<${Badge} level="warning">suspended<//>`}
    ${detail && html`<div><small>${detail}</small></div>`}
    ${operation?.failure && html`<div><small class="bad">Last operation failed: ${operation.failure}</small></div>`}`;
}

const COLUMNS = ['Tenant', 'State', 'Quota', 'Keys', 'Leases', 'History', 'Load on this member'];

function rowOf(tenant) {
  const { effective_limits: limits, users = [] } = tenant;
  const used = fullness(tenant);
  const isNear = used > NEAR_QUOTA;
  return [
    html`<a href=${link('keys', atob(tenant.prefix ?? ''))}><strong>${tenant.name}</strong></a>
      <div><small>${tenant.is_role_tenant && 'role tenant; '}users: ${users.join(', ') || 'none'}</small></div>`,
    html`<${State} tenant=${tenant} />`,
    html`<span class=${isNear ? 'bad' : ''}>${size(tenant.used_bytes)} of ${limit(limits.quota_bytes, size)}</span>
      ${limits.quota_bytes > 0 && html`<${Meter} value=${used} level=${isNear && 'critical'} />`}`,
    html`${count(tenant.keys)}
      <div><small>Memory: ${size(tenant.memory_bytes)} of ${limit(tenant.memory_allowance_bytes, size)}</small></div>`,
    `${count(tenant.leases)} of ${limit(limits.max_leases)}`,
    size(tenant.history_bytes),
    html`<small class="tenant-load">
      Seats: ${count(tenant.load?.seats)}, queued: ${count(tenant.load?.queued_requests)}<br />
      Buffers: ${size(tenant.load?.buffer_bytes)}<br />
      Watches: ${count(tenant.load?.watches)} of ${limit(limits.max_watches)}<br />
      Connections: ${count(tenant.load?.connections)} of ${limit(limits.max_connections)}<br />
      Writes: ${tenant.writeRate === undefined ? 'measuring'
        : `${perSecond(tenant.writeRate)} of ${limit(limits.write_bytes_per_second, perSecond)}`}
    </small>`,
  ];
}

function Summary({ tenants, committed_bytes: committed = 0, cluster_quota_bytes: quota = 0 }) {
  const used = tenants.reduce((sum, tenant) => sum + Number(tenant.used_bytes ?? 0), 0);
  return html`
    <div class="stats">
      <${Stat} title="In use" value=${size(used)}>by ${plural(tenants.length, 'tenant')}<//>
      <${Stat} title="Sum of quotas" value=${size(committed)}>
        ${quota > 0 && `${committed - quota > 0 ? 'exceeds' : 'is within'} the cluster's quota of ${size(quota)}`}
      <//>
    </div>`;
}

/** Lists the tenants with their usage and limits. Only root may do this. */
export function Tenants({ parameters: { filter = '' } }) {
  const previous = useRef();
  const sample = async signal => (previous.current = withRates(await read(signal), previous.current));
  const { value, error, reload } = useQuery(sample, [], 10);
  useEffect(() => {
    const timer = value && setTimeout(reload, SECOND_SAMPLE_MS);
    return () => clearTimeout(timer);
  }, [!value]);
  const matches = ({ name, users = [] }) => [name, ...users].some(text => text.includes(filter));
  const matching = value?.tenants.filter(matches).sort(byUrgency);
  return html`
    <${Heading} title="Tenants" />
    <${Failure} error=${error} />
    ${!value && !error && html`<${Card}><${Loading} /><//>`}
    ${value?.tenants.length === 0 && html`
      <${Card}><${Empty}>
        No tenants exist. A tenant is an isolated keyspace with its own users and quota. To create one,
        run <code>store tenant create</code>.
      <//><//>`}
    ${value?.tenants.length > 0 && html`
      <${Summary} ...${value} />
      <div class="bar">
        <input type="search" class="wide" aria-label="Filter by tenant or user" placeholder="Filter by tenant or user"
          value=${filter} onInput=${event => updateAddress({ filter: event.target.value })} />
        ${matching.length > SHOWN && html`<small>Showing the fullest ${SHOWN} of ${count(matching.length)}</small>`}
      </div>
      <${Card} flush>
        ${matching.length === 0 ? html`<${Empty}>No tenant or user matches the filter.<//>` : html`
          <${Table} title="Tenants" columns=${COLUMNS} rows=${matching.slice(0, SHOWN).map(rowOf)} />`}
      <//>`}`;
}
