import { html } from './libraries.js';
import { call } from './api.js';
import { notableDeletions } from './deletions.js';
import { ago, count, duration, plural, size, time } from './format.js';
import { Group, idOf } from './groups.js';
import { assess, isUnreachable } from './health.js';
import { Icon } from './icons.js';
import { Load } from './load.js';
import { Badge, Card, Command, Empty, Failure, Heading, Loading, Meter, Stat, Table, link } from './parts.js';
import { useQuery } from './query.js';
import { useReadableRange } from './ranges.js';
import { SuggestedCommand } from './suggested-command.js';
import { useUndo } from './undo.js';
import { LargestPrefixes } from './usage.js';

const TIMEOUT_MS = 15000;

/** None of these requests needs a leader, so the page also works during an outage. */
async function readCluster(signal) {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const paths = ['cluster/member/list', 'maintenance/status', 'history/health', 'history/backups'];
  const [{ members = [] }, status, health, backups] = await Promise.all(paths.map(path => call(path, {}, limited)));
  return { members, status, health, backups };
}

function describeRole({ members, health: { standby } }, leader) {
  if (!standby) return `${plural(members.length, 'member')}, leader: ${leader.name}`;
  const role = standby.is_shadow ? 'Read-only shadow of etcd' : 'Read-only standby';
  return standby.verified_ms ? `${role}, verified ${ago(standby.verified_ms)}` : role;
}

function Health({ cluster, failedAt, proxy }) {
  const { level, title, problems } = assess(cluster, failedAt);
  const leader = !failedAt && cluster.members.find(({ ID }) => ID === cluster.status.leader);
  return html`
    <section class="card health ${level}" aria-label="Health">
      <div class="verdict" role="status">
        <${Icon} name=${level} />
        <h2>${title}</h2>
        ${leader && html`<span>${describeRole(cluster, leader)}</span>`}
      </div>
      ${problems.map(problem => html`
        <div class="problem">
          <strong>${problem.title}.</strong> <span class="faint">${problem.advice}</span>
          ${typeof problem.command === 'string' ? html`<${Command} text=${problem.command} />`
            : problem.command && html`<${SuggestedCommand} request=${problem.command} proxy=${proxy} />`}
        </div>`)}
    </section>`;
}

function RecentDeletions({ place, fallBackIfDenied, choice, proxy }) {
  const { value, error, reload } = useQuery(
    signal => notableDeletions(place.fields, signal).catch(fallBackIfDenied),
    [place],
    5,
  );
  const undo = useUndo(proxy, reload);
  return html`
    ${undo.view}
    <${Card} title="Recent deletions" flush
      action=${html`<span class="bar">${choice}<a href=${link('changes')}>All changes</a></span>`}>
      ${value?.map(group => html`<${Group} key=${idOf(group)} ...${{ group, undo, place }} />`)}
      ${value?.length === 0 && html`<${Empty}>No recent deletion needs to be restored.<//>`}
      ${!value && (error ? html`<${Empty}>${error.message}<//>` : html`<${Loading} />`)}
    <//>`;
}

function Stats({ cluster: { status, health, backups } }) {
  const { value: bounds } = useQuery(signal => call('history/bounds', {}, signal), [], 30);
  const { dbSizeInUse: used = 0, dbSizeQuota: quota } = status;
  const oldest = bounds?.oldest;
  const latest = backups.recoverable_to_ms;
  return html`
    <div class="stats">
      <${Stat} title="Data" value=${size(used)}>
        ${quota > 0 ? html`quota ${size(quota)}<${Meter} value=${used / quota} />` : 'no quota'}
      <//>
      <${Stat} title="History reaches back"
        value=${oldest?.time_ms ? duration(Date.now() - oldest.time_ms) : '\u2013'}>
        ${oldest && `to revision ${count(oldest.revision)}`}
      <//>
      <${Stat} title="Last backup" value=${latest ? ago(latest) : 'None'}>
        <a href=${link('backups')}>
          ${latest ? `recoverable from ${time(backups.recoverable_from_ms)}` : 'Set up backups'}
        </a>
      <//>
      <${Stat} title="StoreCluster version" value=${health.version}>compatible with etcd ${status.version}<//>
    </div>`;
}

function Members({ cluster }) {
  const { members, status } = cluster;
  const roleOf = member =>
    isUnreachable(cluster, member) ? ['critical', 'unreachable']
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
    ${cluster ? html`<${Health} ...${{ cluster, failedAt, proxy }} />` : html`<${Failure} error=${error} />`}
    <${RecentDeletions} ...${readable} proxy=${proxy} />
    ${cluster && html`
      <${Stats} cluster=${cluster} />
      <${Load} />
      <div class="halves"><${LargestPrefixes} place=${readable.place} /><${Members} cluster=${cluster} /></div>`}`;
}
