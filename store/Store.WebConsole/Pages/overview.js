import { html, useState } from './libraries.js';
import { call } from './api.js';
import { PeriodLine, knownPeriod, periodOf, readCoverage } from './coverage.js';
import { notableDeletions } from './deletions.js';
import { Earlier } from './earlier.js';
import { ago, count, duration, plural, size, time } from './format.js';
import { Group, idOf } from './groups.js';
import { Problem, verdictOf } from './health.js';
import { Icon } from './icons.js';
import { Load } from './load.js';
import { Badge, Card, Empty, Heading, Loading, Meter, Stat, Table, link } from './parts.js';
import { useQuery } from './query.js';
import { useReadableRange } from './ranges.js';
import { useUndo } from './undo.js';
import { LargestPrefixes } from './usage.js';

const TIMEOUT_MS = 15000;

/** None of these requests needs a leader, so the page also works during an outage. */
async function readCluster(signal) {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const [{ members = [] }, status, health] = await Promise.all([
    call('cluster/member/list', {}, limited),
    call('maintenance/status', {}, limited),
    call('history/health', { with_backups: true }, limited),
  ]);
  return { members, status, health };
}

function describeRole({ members, health: { standby } }, leader) {
  if (!standby) return `${plural(members.length, 'member')}, leader: ${leader.name}`;
  const role = standby.is_shadow ? 'Read-only shadow of etcd' : 'Read-only standby';
  return standby.verified_ms ? `${role}, verified ${ago(standby.verified_ms)}` : role;
}

function Health({ cluster, error, failedAt, proxy }) {
  const { level, title, problems } = verdictOf({ health: cluster?.health, error, failedAt, proxy });
  const leader = !error && cluster.members.find(({ ID }) => ID === cluster.status.leader);
  return html`
    <section class="card health ${level}" aria-label="Health">
      <div class="verdict" role="status">
        <${Icon} name=${level} />
        <h2>${title}</h2>
        ${leader && html`<span>${describeRole(cluster, leader)}</span>`}
      </div>
      ${problems.map(problem => html`<div class="problem"><${Problem} ...${{ problem, proxy }} /></div>`)}
    </section>`;
}

function RecentDeletions({ place, fallBackIfDenied, choice, proxy }) {
  const read = signal => Promise.all([notableDeletions(place.fields, signal), readCoverage(place.fields, signal)]);
  const { value, error, reload } = useQuery(signal => read(signal).catch(fallBackIfDenied), [place], 5);
  const [groups, coverage] = (!error && value) || [];
  const [version, setVersion] = useState(0);
  const undo = useUndo(proxy, () => (reload(), setVersion(before => before + 1)));
  const [gap, lag] = [coverage?.follows_gap && periodOf(coverage, 'GAP'), periodOf(coverage, 'LAG')];
  const known = knownPeriod(coverage);
  const line = period => html`<div class="earlier"><${PeriodLine} period=${period} /></div>`;
  return html`
    ${undo.view}
    <${Card} title="Recent deletions" flush
      action=${html`<span class="bar">${choice}<a href=${link('changes')}>All changes</a></span>`}>
      ${lag && line(lag)}
      ${groups?.map(group => html`<${Group} key=${idOf(group)} ...${{ group, undo, place }} />`)}
      ${groups?.length === 0 && html`
        <${Empty}>No ${known ? `deletion${known}` : 'recent deletion'} needs to be restored.<//>`}
      ${gap && (coverage.backup_revision ? html`
        <${Earlier} key="gap" isOpen isSummary request=${{ ...place.fields, deletions_only: true }}
          until=${coverage.backup_revision} ...${{ version, undo, place }} />`
        : [gap, coverage.periods[0]].map(line))}
      ${!groups && (error ? html`<${Empty}>Deletions cannot be listed: ${error.message}<//>` : html`<${Loading} />`)}
    <//>`;
}

function LastBackup() {
  const { value: backups, error } = useQuery(signal => call('history/backups', {}, signal), [], 4);
  const latest = !error && backups?.recoverable_to_ms;
  const isKnown = !error && backups && !backups.unavailable_reason;
  return html`
    <${Stat} title="Last backup" value=${latest ? ago(latest) : isKnown ? 'None' : '\u2013'}>
      <a href=${link('backups')}>
        ${latest ? `recoverable from ${time(backups.recoverable_from_ms)}`
          : backups?.unavailable_reason ? 'Set up backups' : 'Show backups'}
      </a>
    <//>`;
}

function Stats({ cluster: { status, health } }) {
  const { value: bounds } = useQuery(signal => call('history/bounds', {}, signal), [], 30);
  const { dbSizeInUse: used = 0, dbSizeQuota: quota } = status;
  const oldest = bounds?.oldest;
  return html`
    <div class="stats">
      <${Stat} title="Data" value=${size(used)}>
        ${quota > 0 ? html`quota ${size(quota)}<${Meter} value=${used / quota} />` : 'no quota'}
      <//>
      <${Stat} title="History reaches back"
        value=${oldest?.time_ms ? duration(Date.now() - oldest.time_ms) : '\u2013'}>
        ${oldest && `to revision ${count(oldest.revision)}`}
      <//>
      <${LastBackup} />
      <${Stat} title="StoreCluster version" value=${health.version}>compatible with etcd ${status.version}<//>
    </div>`;
}

function Members({ cluster }) {
  const { members, status, health } = cluster;
  const roleOf = member =>
    health.unreachable_members?.includes(member.ID) ? ['critical', 'unreachable']
    : member.ID === status.leader ? ['info', 'leader']
    : ['', member.isLearner ? 'learner' : 'follower'];
  const rows = members.map(member => [
    html`${member.name || 'not started'} ${member.ID === status.header.member_id && html`<small>this member</small>`}`,
    html`<${Badge} level=${roleOf(member)[0]}>${roleOf(member)[1]}<//>`,
    html`<code>${member.clientURLs?.join(' ')}</code>`,
  ]);
  return html`
    <${Card} title="Members" flush>
      <${Table} title="Members" columns=${['Name', 'Role', 'Client URLs']} rows=${rows} />
    <//>`;
}

export function Overview({ user, proxy }) {
  const { value: cluster, error, failedAt } = useQuery(readCluster, [], 4);
  const readable = useReadableRange(user, '');
  return html`
    <${Heading} title="Overview" />
    ${cluster || error ? html`<${Health} ...${{ cluster, error, failedAt, proxy }} />` : html`<${Loading} />`}
    <${RecentDeletions} ...${readable} proxy=${proxy} />
    ${cluster && !error && html`
      <${Stats} cluster=${cluster} />
      <${Load} />
      <div class="halves"><${LargestPrefixes} place=${readable.place} /><${Members} cluster=${cluster} /></div>`}`;
}
