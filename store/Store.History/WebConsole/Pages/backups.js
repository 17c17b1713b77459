import { html, useState } from './preact.js';
import { call } from './api.js';
import { Failure, ago, count, several, size, time, useEvery } from './parts.js';

/** Beyond that a backup that lags is a fault, as the operator's alerts have it. */
const LAG_MAX = 300000;

/** What the agent beside this member says, asked for again and again. */
export function useBackups() {
  const [state, setState] = useState({});
  useEvery(10, async signal => {
    try {
      setState({ value: await call('history/backups', {}, signal) });
    } catch (error) {
      if (!signal.aborted) setState(before => ({ value: before.value, error }));
    }
  });
  return state;
}

const Moment = ({ at }) => html`${time(at)} <small>${ago(at)}</small>`;

/** From when to when everything can be restored. */
export function Window({ backups }) {
  const { recoverable_from_ms: from, recoverable_to_ms: to } = backups;
  if (!Number(to)) return html`<span class="bad">Nothing can be restored yet</span>`;
  return html`Recoverable from ${time(from)} to <span class=${Date.now() - to > LAG_MAX ? 'bad' : ''}><${Moment} at=${to} /></span>`;
}

function Taken({ title, backup }) {
  return html`
    <tr>
      <th scope="row">${title}</th>
      <td class="word">${backup ? html`<${Moment} at=${backup.time_ms} />` : 'none'}</td>
      <td>${backup && html`Revision ${count(backup.revision)}, ${size(backup.bytes)}, ${size(backup.stored_bytes)} stored`}</td>
    </tr>`;
}

const told = ({ failed, problem, duration_ms: took, revision }) =>
  failed ? html`<span class="bad">It failed. ${problem}</span>` : `Revision ${count(revision)} was restored for practice in ${(took / 1000).toFixed(1)} s`;

function Known({ backups }) {
  const { last_verification: drill, last_failure: failure, unusable = [] } = backups;
  const isOver = Number(failure?.time_ms) < Number(backups.recoverable_to_ms);
  return html`
    <div class="sheet">
      <p class="large"><${Window} backups=${backups} /></p>
      <p>Every revision of the last hours is there, and of the days and weeks before single moments. <a href="#compare/">Go back in time</a></p>
    </div>
    ${backups.needs_private_key && html`<p>The backups are encrypted for a private key that is not here. So this console goes back two hours at most. Older ones are restored where the key is.</p>`}
    <table>
      <tbody>
        <${Taken} title="Last full backup" backup=${backups.last_full} />
        <${Taken} title="Last delta" backup=${backups.last_incremental} />
        <tr>
          <th scope="row">Last drill</th>
          <td class="word">${drill ? html`<${Moment} at=${drill.time_ms} />` : 'none yet'}</td>
          <td>${drill && told(drill)}</td>
        </tr>
        <tr>
          <th scope="row">Last failure</th>
          <td class="word">${failure ? html`<${Moment} at=${failure.time_ms} />` : 'none'}</td>
          <td>${failure && `${failure.problem} ${isOver ? '(It has worked since.)' : ''}`}</td>
        </tr>
        <tr>
          <th scope="row">Kept</th>
          <td>${several(backups.full_backups, 'full backup')}</td>
          <td>${several(backups.incremental_backups, 'delta')}${backups.location && html`, at <code>${backups.location}</code>`}</td>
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
      <p class="failure" role="alert">Nothing is known of backups here: ${value.unavailable_reason}.</p>
      <p>If an agent runs beside another member, open the console there. To start one here, see <code>store agent --help</code>.</p>
      <p>Without backups you can go back only as far as <a href="#overview/">this member's own history</a>, and nothing brings back a cluster whose disks are lost.</p>`}
    ${value && !value.unavailable_reason && html`<${Known} backups=${value} />`}`;
}
