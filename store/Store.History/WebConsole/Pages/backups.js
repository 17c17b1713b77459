import { html, useState } from './libraries.js';
import { call } from './api.js';
import { Failure, ago, count, plural, size, time, usePolling } from './parts.js';

/** The maximum age of the latest recovery point in milliseconds. It matches the threshold of the operator's alerts. */
const MAX_LAG_MS = 300000;

/** Polls the backup status from this member's agent. */
export function useBackups() {
  const [state, setState] = useState({});
  usePolling(10, async signal => {
    try {
      setState({ value: await call('history/backups', {}, signal) });
    } catch (error) {
      if (!signal.aborted) setState(before => ({ value: before.value, error }));
    }
  });
  return state;
}

const Timestamp = ({ at }) => html`${time(at)} <small>${ago(at)}</small>`;

/** Shows the recovery window. */
export function Window({ backups }) {
  const { recoverable_from_ms: from, recoverable_to_ms: to } = backups;
  if (!Number(to)) return html`<span class="bad">No recovery point exists yet</span>`;
  return html`Recoverable from ${time(from)} to <span class=${Date.now() - to > MAX_LAG_MS ? 'bad' : ''}><${Timestamp} at=${to} /></span>`;
}

function BackupRow({ title, backup }) {
  return html`
    <tr>
      <th scope="row">${title}</th>
      <td class="word">${backup ? html`<${Timestamp} at=${backup.time_ms} />` : 'none'}</td>
      <td>${backup && html`Revision ${count(backup.revision)}${backup.bytes > 0 && `, ${size(backup.bytes)}, ${size(backup.stored_bytes)} stored`}`}</td>
    </tr>`;
}

const describeVerification = ({ failed, problem, duration_ms: durationMs, revision }) =>
  failed ? html`<span class="bad">Verification failed. ${problem}</span>` : `Revision ${count(revision)} was restored and verified${durationMs > 0 ? ` in ${(durationMs / 1000).toFixed(1)} s` : ''}`;

function BackupStatus({ backups }) {
  const { last_verification: verification, last_failure: failure, unusable = [] } = backups;
  const isResolved = Number(failure?.time_ms) < Number(backups.recoverable_to_ms);
  return html`
    <div class="sheet">
      <p class="large"><${Window} backups=${backups} /></p>
      <p>Every revision in the recovery window can be restored. Before that window, only daily and weekly full backups are retained. <a href="#compare/">Point-in-time recovery</a></p>
    </div>
    ${backups.needs_private_key && html`<p>The backups use public-key encryption and the agent does not have the private key, so this console can read at most the last two hours of backups. Restore older backups on a host that has the private key.</p>`}
    <table>
      <tbody>
        <${BackupRow} title="Last full backup" backup=${backups.last_full} />
        <${BackupRow} title="Last incremental backup" backup=${backups.last_incremental} />
        <tr>
          <th scope="row">Last restore verification</th>
          <td class="word">${verification ? html`<${Timestamp} at=${verification.time_ms} />` : 'none yet'}</td>
          <td>${verification && describeVerification(verification)}</td>
        </tr>
        <tr>
          <th scope="row">Last failure</th>
          <td class="word">${failure ? html`<${Timestamp} at=${failure.time_ms} />` : 'none'}</td>
          <td>${failure && `${failure.problem} ${isResolved ? '(Backups have succeeded since then.)' : ''}`}</td>
        </tr>
        <tr>
          <th scope="row">Retained</th>
          <td>${plural(backups.full_backups, 'full backup')}</td>
          <td>${plural(backups.incremental_backups, 'incremental backup')}${backups.location && html`, at <code>${backups.location}</code>`}</td>
        </tr>
      </tbody>
    </table>
    ${unusable.map(problem => html`<p class="failure">${problem}</p>`)}`;
}

export function Backups() {
  const { value, error } = useBackups();
  return html`
    <h1>Backups</h1>
    <${Failure} error=${error} />
    ${value?.unavailable_reason && html`
      <p class="failure" role="alert">Backup status is unavailable: ${value.unavailable_reason}.</p>
      <p>If a backup agent runs on another member, open that member's console. To start an agent for this member, see <code>store agent --help</code>.</p>
      <p>Without backups, you can restore keys only from <a href="#overview/">this member's revision history</a>, and the cluster cannot be recovered if its disks are lost.</p>`}
    ${value && !value.unavailable_reason && html`<${BackupStatus} backups=${value} />`}`;
}
