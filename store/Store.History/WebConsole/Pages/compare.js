import { html, useState } from './libraries.js';
import { call, shown, stream } from './api.js';
import { useReadableRange } from './changes.js';
import { latestDeletions, titleOf } from './deletions.js';
import { Change, Failure, count, commonDirectory, time, useTask } from './parts.js';
import { useRestore } from './restoring.js';

const SHOWN = 500;
const UNITS = { s: 1, m: 60, h: 3600, d: 86400 };

/** Parses a revision, an age such as 10m, or a time, like the CLI does. Returns null for any other text. */
function parsePointInTime(text) {
  if (!text.trim()) return {};
  if (/^\d+$/.test(text)) return { revision: text };
  const [, number, unit] = /^(\d+)\s*([smhd])$/.exec(text.trim()) ?? [];
  if (unit) return { age_ms: String(number * UNITS[unit] * 1000) };
  const clock = /^(\d\d?):(\d\d)(?::(\d\d))?$/.exec(text.trim());
  if (clock) {
    // Use the most recent occurrence of this time of day.
    const last = new Date();
    last.setHours(...clock.slice(1).map(part => Number(part ?? 0)), 0);
    if (last > Date.now()) last.setDate(last.getDate() - 1);
    return { time_ms: String(last.getTime()) };
  }
  const [, day, rest] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d.*))?$/.exec(text.trim()) ?? [];
  // Date.parse treats a date without a time as UTC, but users expect local time.
  const milliseconds = day ? Date.parse(`${day}T${rest ?? '00:00'}`) : NaN;
  return Number.isNaN(milliseconds) ? null : { time_ms: String(milliseconds) };
}

/** Returns the default start, which is ten minutes ago or the oldest available revision if that is later. */
async function defaultStart(signal) {
  const { oldest } = await call('history/bounds', {}, signal);
  return Number(oldest.time_ms) > Date.now() - 10 * UNITS.m * 1000 ? String(oldest.revision) : '10m';
}

async function compare(fields, from, to, signal) {
  const found = { changes: [], totals: {} };
  for await (const message of stream('history/difference', { ...fields, from, to, yaml: true }, signal)) {
    if (message.from) Object.assign(found, { from: message.from, to: message.to });
    if (message.totals) found.totals = message.totals;
    found.changes.push(...(message.changes ?? []).slice(0, SHOWN - found.changes.length));
  }
  return found;
}

const undoLabels = { CREATED: 'Delete key', CHANGED: 'Restore old value', DELETED: 'Restore key' };

export function Compare({ path, user }) {
  const { place, setPrefix, fallBackIfDenied, choice } = useReadableRange(user, path);
  const [inputs, setInputs] = useState({ from: null, to: '' });
  const [reloads, setReloads] = useState(0);
  const [deleteNew, setDeleteNew] = useState(false);
  const [from, to] = [parsePointInTime(inputs.from ?? ''), parsePointInTime(inputs.to)];
  const { value, error, busy } = useTask(
    async signal => {
      if (inputs.from === null) setInputs({ ...inputs, from: await defaultStart(signal) });
      else if (from && to) return compare(place.fields, from, to, signal).catch(fallBackIfDenied);
    },
    [place, inputs.from, inputs.to, reloads],
  );
  const { value: deletions } = useTask(signal => latestDeletions(place.fields, signal), [place, reloads]);
  const undo = useRestore(() => setReloads(reloads + 1));
  const onInput = field => event => setInputs({ ...inputs, [field]: event.target.value });
  const then = value && { revision: value.from.revision };
  const { created, changed, deleted } = value?.totals ?? {};
  return html`
    <h1>Point-in-time recovery</h1>
    <div class="bar">
      <label>Prefix <input value=${shown(place.name)} placeholder="all keys" onChange=${event => setPrefix(event.target.value)} /></label>
      ${choice}
      <label>Changes since <input list="ages" value=${inputs.from ?? ''} onChange=${onInput('from')} /></label>
      <label>until <input value=${inputs.to} placeholder="now" onChange=${onInput('to')} /></label>
      <datalist id="ages">${['10m', '1h', '1d'].map(age => html`<option value=${age} />`)}</datalist>
    </div>
    ${deletions?.length > 0 && html`
      <div class="bar shortcuts">
        Compare with the state before a deletion:
        ${deletions.map(deletion => html`<button type="button" onClick=${() => setInputs({ from: String(deletion.revision - 1), to: '' })}>${titleOf(deletion)} <code>${commonDirectory(deletion)}</code></button>`)}
      </div>`}
    ${(!from || !to) && html`<p class="failure" role="alert">Enter a revision (48212), an age (10m, 2h, 1d) or a time (20:34, 2026-11-27 20:34).</p>`}
    ${undo.view}
    <${Failure} error=${error} />
    ${busy && html`<p>Comparing...</p>`}
    ${value && html`
      <p><strong>${count(created)} new, ${count(changed)} changed, ${count(deleted)} deleted</strong> since revision ${count(value.from.revision)} ${time(value.from.time_ms)}${value.from.backup && `, from backup ${value.from.backup}`}</p>
      <menu>
        <label><input type="checkbox" checked=${deleteNew} onChange=${event => setDeleteNew(event.target.checked)} /> Delete keys created since then</label>
        <button type="button" onClick=${() => undo.restore('Restore all', { ...place.fields, to: then, delete_new: deleteNew })}>Restore all</button>
        <button type="button" class="main" disabled=${!Number(deleted)} onClick=${() => undo.restore('Restore deleted keys', { ...place.fields, to: then, only_deleted: true })}>Restore deleted keys</button>
      </menu>
      ${value.changes.map(change => html`
        <${Change} change=${change} key=${change.key}>
          <button type="button" onClick=${event => (event.preventDefault(), undo.restore(`${undoLabels[change.kind]}: ${shown(atob(change.key))}`, { key: change.key, to: then, delete_new: true }))}>${undoLabels[change.kind]}</button>
        </${Change}>`)}
      ${value.changes.length === SHOWN && html`<p>Showing the first ${SHOWN} changes. Use a more specific prefix to see the others.</p>`}`}`;
}
