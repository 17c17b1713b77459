import { html, useRef, useState } from './libraries.js';
import { call, metrics } from './api.js';
import { Window, useBackups } from './backups.js';
import { Deletions } from './deletions.js';
import { Chart, Failure, count, size, time, usePolling } from './parts.js';

const SECONDS = 2;
const POINTS = 60;

const readAll = async signal => {
  const [members, status, alarms, bounds] = await Promise.all([
    call('cluster/member/list', {}, signal),
    call('maintenance/status', {}, signal),
    call('maintenance/alarm', { action: 'GET' }, signal),
    call('history/bounds', {}, signal),
  ]);
  return { members: members.members, status, alarms: alarms.alarms ?? [], bounds };
};

/** Samples the metrics and provides counter rates and gauge values for the last two minutes. */
function useRates() {
  const [samples, setSamples] = useState([]);
  const isDenied = useRef(false);
  usePolling(SECONDS, async signal => {
    if (isDenied.current) return;
    const sums = await metrics(signal);
    isDenied.current = !sums;
    setSamples(before => (sums ? [...before.slice(-POINTS), { at: performance.now(), sums }] : []));
  });
  const rate = (...names) =>
    samples.slice(1).map(({ at, sums }, index) => {
      const grown = names.reduce((sum, name) => sum + (sums[name] ?? 0) - (samples[index].sums[name] ?? 0), 0);
      return Math.max(0, grown / ((at - samples[index].at) / 1000));
    });
  const level = name => samples.map(({ sums }) => sums[name] ?? 0);
  return { rate, level, isDenied: isDenied.current };
}

export function Overview({ user }) {
  const [{ value, error, since }, setState] = useState({});
  usePolling(2 * SECONDS, async signal => {
    try {
      setState({ value: await readAll(signal) });
    } catch (failure) {
      if (!signal.aborted) setState(before => ({ value: before.value, error: failure, since: before.since ?? Date.now() }));
    }
  });
  const { rate, level, isDenied } = useRates();
  const { value: backups } = useBackups();
  if (!value) return html`<${Failure} error=${error} />`;
  const { members, status, alarms, bounds } = value;
  const perSecond = number => `${Math.round(number).toLocaleString()} per second`;
  return html`
    <h1>Overview</h1>
    ${error && html`<p class="failure" role="alert">This member has not responded since ${time(since)}. The data on this page may be stale.</p>`}
    ${alarms.map(alarm => html`<p class="failure" role="alert">Alarm ${alarm.alarm}: ${alarm.alarm === 'NOSPACE' ? 'the storage quota is exhausted and writes are rejected. Compact the history, delete keys or raise the quota, and then run "etcdctl alarm disarm".' : 'the members have inconsistent data. Replace the member that the alarm identifies.'}</p>`)}
    ${!isDenied && html`<div class="charts">
      <${Chart} title="Writes" values=${rate('etcd_mvcc_put_total', 'etcd_mvcc_delete_total')} format=${perSecond} />
      <${Chart} title="Reads" values=${rate('etcd_mvcc_range_total')} format=${perSecond} />
      <${Chart} title="Revision" values=${level('etcd_debugging_mvcc_current_revision')} />
      <${Chart} title="Memory" values=${level('process_resident_memory_bytes')} format=${size} />
    </div>`}
    <${Deletions} user=${user} />
    <h2>Members</h2>
    <table>
      <thead><tr><th>Name</th><th>Role</th><th>Client URLs</th></tr></thead>
      <tbody>
        ${members.map(member => html`
          <tr key=${member.ID}>
            <td>${member.name || 'not started'}${member.ID === status.header.member_id && ' (this member)'}</td>
            <td class="word">${member.ID === status.leader ? 'leader' : member.isLearner ? 'learner' : 'follower'}</td>
            <td>${(member.clientURLs ?? []).join(', ')}</td>
          </tr>`)}
      </tbody>
    </table>
    <dl>
      <dt>Data</dt><dd>${size(status.dbSizeInUse)} in use, ${size(status.dbSize)} on disk${status.dbSizeQuota > 0 ? `, quota ${size(status.dbSizeQuota)}` : ''}</dd>
      <dt>History</dt><dd>since ${time(bounds.oldest.time_ms)} (revision ${count(bounds.oldest.revision)})</dd>
      <dt><a href="#backups/">Backups</a></dt><dd>${backups && (backups.unavailable_reason || html`<${Window} backups=${backups} />`)}</dd>
      <dt>Version</dt><dd>etcd ${status.version}</dd>
    </dl>`;
}
