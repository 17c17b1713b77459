import { html, useEffect, useRef, useState } from './preact.js';
import { whereOf } from './access.js';
import { DENIED, Refusal, call, keyOfText, ownOf, range, shown, stream } from './api.js';
import { Change, Failure, count, several, time, useEvery, useTask } from './parts.js';
import { useRestore } from './restoring.js';

const PAGE = 100;
/** Of one revision: the deletion of a folder is told in a few lines. */
const SHOWN = 5;

/** Tells when one of these keys is written. */
function useWrites(fields, onWrite) {
  useEffect(() => {
    const stop = new AbortController();
    (async () => {
      for await (const answer of stream('watch', { create_request: fields }, stop.signal)) if (answer.events) onWrite();
    })().catch(() => {});
    return () => stop.abort();
  }, [fields]);
}

async function read(fields, deletionsOnly, pages, older, signal) {
  const { oldest } = await call('history/bounds', {}, signal);
  const found = { changes: [], more: false, oldest };
  for (let page = 0; page < pages && (page === 0 || found.more); page++) {
    const before = found.changes.at(-1)?.position;
    found.more = false;
    for await (const { changes, more } of stream('history/changes', { ...fields, deletions_only: deletionsOnly, limit: PAGE, before, with_backups: older, yaml: true }, signal)) {
      found.changes.push(...(changes ?? []));
      found.more ||= !!more;
    }
  }
  return found;
}

/** What a user may read, in the order of keys. Several roles may allow the same. */
async function readableBy(user) {
  const places = new Map();
  for await (const { key: name, permission } of ownOf(user)) {
    const { permType, ...fields } = permission;
    const title = whereOf(permission);
    if (permType !== 'WRITE') places.set(title, { title, name, fields: { key: btoa('\0'), ...fields } });
  }
  return [...places.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * The keys that a page is about: all that begin with its path. Who may not read all of them sees the first range there
 * that they may read, and can choose another one.
 */
export function useOwnPlace(user, path) {
  const below = name => ({ name, fields: range(name) });
  const [place, setPlace] = useState(() => below(path));
  const [own, setOwn] = useState([]);
  const leave = async error => {
    if (error.code !== DENIED || own.includes(place) || !user) throw error;
    const readable = await readableBy(user);
    const first = readable.find(({ name }) => name.startsWith(place.name));
    setOwn(readable);
    if (first) return setPlace(first);
    const way = readable.length ? 'all of these keys. Choose some that you may read.' : 'any keys of this store.';
    throw new Refusal(DENIED, `You may not read ${way}`);
  };
  const choice = own.length > 0 && html`
    <label>You may read <select value=${own.indexOf(place)} onChange=${event => setPlace(own[event.target.value])}>
      <option value="-1" disabled>choose</option>
      ${own.map(({ title }, at) => html`<option value=${at}>${title}</option>`)}
    </select></label>`;
  return { place, look: text => setPlace(below(keyOfText(text))), leave, choice };
}

/** What one transaction wrote stands together, since it is undone together. */
function Revision({ changes, isCut, onUndo }) {
  const [isOpen, setIsOpen] = useState(false);
  const { position, time_ms: written } = changes[0];
  const hidden = isOpen ? 0 : Math.max(0, changes.length - SHOWN);
  return html`
    <section class="revision">
      <header>
        <strong>Revision ${count(position.revision)}</strong> ${time(written)}${changes.length > SHOWN && `, ${several(changes.length, 'key')}${isCut ? ' and more' : ''}`}
        <button type="button" onClick=${onUndo}>Undo</button>
      </header>
      ${changes.slice(0, changes.length - hidden).map(change => html`<${Change} change=${change} key=${change.key} />`)}
      ${hidden > 0 && html`<button type="button" onClick=${() => setIsOpen(true)}>Show ${count(hidden)} more</button>`}
    </section>`;
}

/** Newest first. */
export function Changes({ path, user }) {
  const { place, look, leave, choice } = useOwnPlace(user, path);
  const [deletionsOnly, setDeletionsOnly] = useState(false);
  const [pages, setPages] = useState(1);
  const [older, setOlder] = useState(false);
  const [writes, setWrites] = useState(0);
  // Backups take a while to read: not again with each write.
  const { value, error, busy } = useTask(signal => read(place.fields, deletionsOnly, pages, older, signal).catch(leave), [place, deletionsOnly, pages, older || writes]);
  // Where somebody writes all the time, one reading has to end before the next begins.
  const state = useRef({});
  state.current.busy = busy;
  useWrites(place.fields, () => (state.current.isOld = true));
  useEvery(1, async () => {
    if (!state.current.isOld || state.current.busy) return;
    state.current.isOld = false;
    setWrites(before => before + 1);
  });
  const undo = useRestore(() => setWrites(before => before + 1));
  const revisions = Object.values(Object.groupBy(value?.changes ?? [], change => -change.position.revision)).sort(
    (a, b) => b[0].position.revision - a[0].position.revision,
  );
  return html`
    <h1>Changes</h1>
    <div class="bar">
      <input aria-label="Below" placeholder="Below this prefix" value=${shown(place.name)} onChange=${event => look(event.target.value)} />
      ${choice}
      <label><input type="checkbox" checked=${deletionsOnly} onChange=${event => setDeletionsOnly(event.target.checked)} /> only deletions</label>
    </div>
    ${undo.view}
    <${Failure} error=${error} />
    ${revisions.map((changes, at) => html`
      <${Revision} key=${changes[0].position.revision} changes=${changes} isCut=${value.more && at === revisions.length - 1} onUndo=${() => undo.revert(changes[0].position.revision, place)} />`)}
    ${value && revisions.length === 0 && html`<p>Nothing was written here since ${time(value.oldest?.time_ms) || 'the store was made'}${older && ', nor before as far as the backups go back'}.</p>`}
    ${value?.more && html`<button type="button" onClick=${() => setPages(pages + 1)}>Show earlier ones</button>`}
    ${value && !value.more && !older && html`<button type="button" onClick=${() => setOlder(true)}>Look in the backups for earlier ones</button>`}
    ${older && busy && html`<p>Looking in the backups...</p>`}`;
}
