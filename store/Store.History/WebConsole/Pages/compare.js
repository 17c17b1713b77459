import { html, useState } from './preact.js';
import { call, shown, stream } from './api.js';
import { useOwnPlace } from './changes.js';
import { latestDeletions, titleOf } from './deletions.js';
import { Change, Failure, count, placeOf, time, useTask } from './parts.js';
import { useRestore } from './restoring.js';

const SHOWN = 500;
const UNITS = { s: 1, m: 60, h: 3600, d: 86400 };

/** As the commands understand it: a revision, an age such as 10m, or a time. Null for something else. */
function momentOf(text) {
  if (!text.trim()) return {};
  if (/^\d+$/.test(text)) return { revision: text };
  const [, number, unit] = /^(\d+)\s*([smhd])$/.exec(text.trim()) ?? [];
  if (unit) return { age_ms: String(number * UNITS[unit] * 1000) };
  const clock = /^(\d\d?):(\d\d)(?::(\d\d))?$/.exec(text.trim());
  if (clock) {
    // The last one that there was.
    const last = new Date();
    last.setHours(...clock.slice(1).map(part => Number(part ?? 0)), 0);
    if (last > Date.now()) last.setDate(last.getDate() - 1);
    return { time_ms: String(last.getTime()) };
  }
  const [, day, rest] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d.*))?$/.exec(text.trim()) ?? [];
  // Date.parse takes a day alone for one in UTC. People mean their own.
  const milliseconds = day ? Date.parse(`${day}T${rest ?? '00:00'}`) : NaN;
  return Number.isNaN(milliseconds) ? null : { time_ms: String(milliseconds) };
}

/** Ten minutes ago, or the beginning of what this store remembers. */
async function firstMoment(signal) {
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

const takeBack = { CREATED: 'Delete it', CHANGED: 'Put the old value back', DELETED: 'Put it back' };

export function Compare({ path, user }) {
  const { place, look, leave, choice } = useOwnPlace(user, path);
  const [asked, setAsked] = useState({ from: null, to: '' });
  const [again, setAgain] = useState(0);
  const [deleteNew, setDeleteNew] = useState(false);
  const [from, to] = [momentOf(asked.from ?? ''), momentOf(asked.to)];
  const { value, error, busy } = useTask(
    async signal => {
      if (asked.from === null) setAsked({ ...asked, from: await firstMoment(signal) });
      else if (from && to) return compare(place.fields, from, to, signal).catch(leave);
    },
    [place, asked.from, asked.to, again],
  );
  const { value: deletions } = useTask(signal => latestDeletions(place.fields, signal), [place, again]);
  const undo = useRestore(() => setAgain(again + 1));
  const ask = field => event => setAsked({ ...asked, [field]: event.target.value });
  const then = value && { revision: value.from.revision };
  const { created, changed, deleted } = value?.totals ?? {};
  return html`
    <h1>Go back in time</h1>
    <div class="bar">
      <label>Below <input value=${shown(place.name)} placeholder="all keys" onChange=${event => look(event.target.value)} /></label>
      ${choice}
      <label>What has changed since <input list="moments" value=${asked.from ?? ''} onChange=${ask('from')} /></label>
      <label>until <input value=${asked.to} placeholder="now" onChange=${ask('to')} /></label>
      <datalist id="moments">${['10m', '1h', '1d'].map(age => html`<option value=${age} />`)}</datalist>
    </div>
    ${deletions?.length > 0 && html`
      <div class="bar moments">
        Just before a deletion:
        ${deletions.map(deletion => html`<button type="button" onClick=${() => setAsked({ from: String(deletion.revision - 1), to: '' })}>${titleOf(deletion)} <code>${placeOf(deletion)}</code></button>`)}
      </div>`}
    ${(!from || !to) && html`<p class="failure" role="alert">A moment is a revision (48212), an age (10m, 2h, 1d) or a time (20:34, 2026-11-27 20:34).</p>`}
    ${undo.view}
    <${Failure} error=${error} />
    ${busy && html`<p>Comparing...</p>`}
    ${value && html`
      <p><strong>${count(created)} new, ${count(changed)} changed, ${count(deleted)} deleted</strong> since revision ${count(value.from.revision)} ${time(value.from.time_ms)}${value.from.backup && `, from backup ${value.from.backup}`}</p>
      <menu>
        <label><input type="checkbox" checked=${deleteNew} onChange=${event => setDeleteNew(event.target.checked)} /> delete keys that are new since</label>
        <button type="button" onClick=${() => undo.restore('Make it as it was', { ...place.fields, to: then, delete_new: deleteNew })}>Make it as it was</button>
        <button type="button" class="main" disabled=${!Number(deleted)} onClick=${() => undo.restore('Put back what was deleted', { ...place.fields, to: then, only_deleted: true })}>Put back what was deleted</button>
      </menu>
      ${value.changes.map(change => html`
        <${Change} change=${change} key=${change.key}>
          <button type="button" onClick=${event => (event.preventDefault(), undo.restore(`${takeBack[change.kind]}: ${shown(atob(change.key))}`, { key: change.key, to: then, delete_new: true }))}>${takeBack[change.kind]}</button>
        </${Change}>`)}
      ${value.changes.length === SHOWN && html`<p>These are the first ${SHOWN}. Choose a smaller folder to see the others.</p>`}`}`;
}
