import { html, useState } from './libraries.js';
import { stream } from './api.js';
import { Change } from './change.js';
import { count, time } from './format.js';
import { mayRestore, titleOf } from './groups.js';
import { ObjectsNotice } from './key-plan.js';
import { ObjectPlan } from './object-plan.js';
import { Card, Check, Failure, Loading } from './parts.js';
import { mayChange } from './permissions.js';
import { useQuery } from './query.js';
import { useUndo } from './undo.js';

const SHOWN = 500;

async function compare(fields, from, signal) {
  const found = { changes: [], totals: {} };
  for await (const message of stream('history/difference', { ...fields, from, yaml: true }, signal)) {
    const { changes = [] } = message;
    if (message.from) Object.assign(found, { from: message.from, to: message.to });
    if (message.totals) found.totals = message.totals;
    found.hasObjects ||= changes.some(change => change.kubernetes);
    found.changes.push(...changes.slice(0, SHOWN - found.changes.length));
  }
  return found;
}

const NOT_PERMITTED = html`<p class="faint">Restoring requires permission to write all of these keys.</p>`;

/** Undoes one deletion. `onWiden` selects everything that has changed since then instead. */
export function RestoreDeletion({ group, place, proxy, onDone, onWiden }) {
  const undo = useUndo(proxy, onDone);
  // A plan is computed again when its scope changes, as the group does once it is undone.
  const [scope] = useState({ group });
  const widen = html`<button type="button" onClick=${onWiden}>Show all changes since then</button>`;
  if (group.kubernetes)
    return html`
      <${Card} title="3. Review and restore" action=${widen}>
        <${ObjectPlan} scope=${scope} proxy=${proxy} onDone=${onDone} />
      <//>`;
  return html`
    ${undo.view}
    <${Card} title="3. Review and restore">
      <p><strong>${titleOf(group)}</strong> ${time(group.first_time_ms)}</p>
      <p>Only this deletion is undone. Other deletions and changes remain.</p>
      <div class="actions">
        ${widen}
        ${mayRestore(group) ? html`
          <button type="button" class="main" onClick=${() => undo.restoreDeletion(group, place)}>
            Restore deleted keys
          </button>` : NOT_PERMITTED}
      </div>
    <//>`;
}

/** Lists how a key range differs from a point in time, and restores all or some of its keys. */
export function RestoreKeys({ place, fallBackIfDenied, point, proxy, onDone }) {
  const [deleteNew, setDeleteNew] = useState(false);
  const { value, error, busy, reload } = useQuery(
    signal => compare(place.fields, point, signal).catch(fallBackIfDenied),
    [place, JSON.stringify(point)],
  );
  const undo = useUndo(proxy, () => (reload(), onDone()));
  const { changes, from, to, totals: { created, changed, deleted } = {} } = value ?? {};
  const restore = (title, options) => () =>
    undo.restoreKeys(title, { ...place.fields, to: { revision: from.revision }, ...options });
  return html`
    ${undo.view}
    <${Failure} error=${error} />
    <${Card} title="3. Review and restore">
      ${busy ? html`<${Loading}>Comparing<//>` : value && html`
        <p>
          <strong>${count(created)} new, ${count(changed)} changed, ${count(deleted)} deleted</strong>
          ${` since revision ${count(from.revision)}`}${from.time_ms && ` (${time(from.time_ms)})`}
          ${from.backup && `, from backup ${from.backup}`}
        </p>
        ${value.hasObjects && html`<${ObjectsNotice} />`}
        <div class="list">
          ${changes.map(change => html`
            <${Change} key=${change.key} change=${change} from=${from.revision} to=${to.revision}
              action=${undo.button(change, from.revision)} />`)}
        </div>
        ${changes.length === SHOWN && html`
          <p class="faint">Showing the first ${SHOWN} changes. The plan of a restore lists all of them.</p>`}
        ${!value.hasObjects && changes.length > 0 && !mayChange(place.fields) && NOT_PERMITTED}
        ${!value.hasObjects && changes.length > 0 && mayChange(place.fields) && html`
          <div class="actions">
            <${Check} value=${deleteNew} onChange=${setDeleteNew}>Delete keys created since then<//>
            <button type="button" onClick=${restore('Restore all', { delete_new: deleteNew })}>Restore all</button>
            <button type="button" class="main" disabled=${!deleted}
              onClick=${restore('Restore deleted keys', { only_deleted: true })}>Restore deleted keys</button>
          </div>`}`}
    <//>`;
}
