import { html } from './libraries.js';
import { call } from './api.js';
import { ago, count, plural, size, time } from './format.js';
import { Problem, levelOf, problemsOf } from './health.js';
import { Card, Command, Failure, Heading, Loading, Notice, Table, link } from './parts.js';
import { useQuery } from './query.js';

const when = event => (event ? html`${time(event.time_ms)} <small>${ago(event.time_ms)}</small>` : 'none');

const describeBackup = ({ revision, bytes, stored_bytes: stored }) =>
  `Revision ${count(revision)}${bytes > 0 ? `, ${size(bytes)}, ${size(stored)} stored` : ''}`;

const describeVerification = ({ failed, problem, duration_ms: took, revision }) =>
  failed ? html`<span class="bad">Verification failed. ${problem}</span>`
  : `Revision ${count(revision)} was restored and verified${took > 0 ? ` in ${(took / 1000).toFixed(1)} s` : ''}`;

/**
 * @param {{from_ms?: string, until_ms?: string, first_revision?: string, last_revision?: string}} hole
 * @returns {string}
 */
const describeHole = ({ from_ms: from, until_ms: until, first_revision: first, last_revision: last }) =>
  `The time between ${time(from)} and ${time(until)} cannot be restored${
    Number(first) <= Number(last) ? ` (revisions ${count(first)} to ${count(last)})` : ''
  }. Its backups are damaged or were never taken.`;

function Status({ backups, health }) {
  const problems = problemsOf(health, 'BACKUPS');
  const isCurrent = health.assessment && problems.length === 0 && problemsOf(health, 'LAG').length === 0;
  const { recoverable_from_ms: from, recoverable_to_ms: to, unusable = [], holes = [], clones = [] } = backups;
  const describeFailure = ({ problem = '', time_ms: failed }) =>
    `${problem} ${Number(failed) < Number(to) ? '(Backups have succeeded since then.)' : ''}`;
  const rows = [
    ['Full backup', backups.last_full, describeBackup],
    ['Incremental backup', backups.last_incremental, describeBackup],
    ['Restore verification', backups.last_verification, describeVerification],
    ['Failure', backups.last_failure, describeFailure],
  ].map(([title, event, describe]) => [title, when(event), event && describe(event)]);
  return html`
    ${problems.map(problem => html`<${Notice} level=${levelOf(problem)}><${Problem} problem=${problem} /><//>`)}
    <${Notice} level=${isCurrent ? 'ok' : 'info'}>
      <strong>
        ${to ? `Recoverable from ${time(from)} to ${time(to)} (${ago(to)}).` : 'No recovery point exists yet.'}
      </strong>
      ${to && html`
        ${' '}Every revision in this window can be restored.${' '}
        ${holes.length ? 'Earlier backups have holes.' : 'Before it, only daily and weekly full backups are kept.'}`}
    <//>
    ${holes.map(hole => html`<${Notice} level="warning">${describeHole(hole)}<//>`)}
    ${clones.length > 0 && html`
      <${Notice} level="warning">
        Clones of this cluster have backups at the same location: ${clones.join(', ')}. To restore this cluster,
        add <code>--backup-set ${backups.backup_set}</code>.
      <//>`}
    ${backups.needs_private_key && html`
      <${Notice}>
        The backups use public-key encryption, and the agent does not have the private key. This console can read at
        most the last two hours. Restore older backups on a host that has the private key.
      <//>`}
    ${unusable.map(problem => html`<${Notice} level="critical">${problem}<//>`)}
    <${Card} flush><${Table} title="Latest events" columns=${['Latest', 'Time', 'Details']} rows=${rows} /><//>
    <p class="faint">
      Retained: ${plural(backups.full_backups, 'full backup')} and${' '}
      ${plural(backups.incremental_backups, 'incremental backup')}
      ${backups.location && html` at <code>${backups.location}</code>`}
    </p>`;
}

const Unavailable = ({ reason }) => html`
  <${Notice} level="warning">Backup status is unavailable: ${reason}.<//>
  <${Card} title="Set up backups">
    <p>
      Without backups, you can restore keys only from this member's history, and the cluster cannot be recovered if its
      disks are lost. If an agent runs on another member, open that member's console. Otherwise, start an agent:
    </p>
    <${Command} text="store agent --help" />
  <//>`;

export function Backups() {
  const read = signal =>
    Promise.all([call('history/backups', {}, signal), call('history/health', { with_backups: true }, signal)]);
  const { value: [value, health] = [], error } = useQuery(read, [], 10);
  return html`
    <${Heading} title="Backups"><a class="button" href=${link('restore')}>Restore to a point in time</a><//>
    <${Failure} error=${error} />
    ${value?.unavailable_reason
      ? html`<${Unavailable} reason=${value.unavailable_reason} />`
      : value ? html`<${Status} backups=${value} health=${health} />` : !error && html`<${Loading} />`}`;
}
