import { html, useEffect, useRef, useState } from './libraries.js';
import { describeRange } from './access.js';
import { DENIED, StoreError, call, keyOfText, permittedRanges, range, shown, stream } from './api.js';
import { Change, Failure, count, plural, time, usePolling, useTask } from './parts.js';
import { useRestore } from './restoring.js';

const PAGE = 100;
/** The number of changes shown per revision, which keeps the deletion of a large prefix to a few lines. */
const SHOWN = 5;

/** Calls onWrite whenever a key in the range is written. */
function useWrites(fields, onWrite) {
  useEffect(() => {
    const stop = new AbortController();
    (async () => {
      for await (const result of stream('watch', { create_request: fields }, stop.signal)) if (result.events) onWrite();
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

/** Returns the ranges that a user may read, in key order and without duplicates from multiple roles. */
async function readableBy(user) {
  const places = new Map();
  for await (const { key: name, permission } of permittedRanges(user)) {
    const { permType, ...fields } = permission;
    const title = describeRange(permission);
    if (permType !== 'WRITE') places.set(title, { title, name, fields: { key: btoa('\0'), ...fields } });
  }
  return [...places.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Tracks the key range of a page, which defaults to all keys with the page's path as their prefix. A user who cannot
 * read that whole range sees the first readable range within it, and can select another.
 */
export function useReadableRange(user, path) {
  const below = name => ({ name, fields: range(name) });
  const [place, setPlace] = useState(() => below(path));
  const [own, setOwn] = useState([]);
  const fallBackIfDenied = async error => {
    if (error.code !== DENIED || own.includes(place) || !user) throw error;
    const readable = await readableBy(user);
    const first = readable.find(({ name }) => name.startsWith(place.name));
    setOwn(readable);
    if (first) return setPlace(first);
    const detail = readable.length ? 'all of these keys. Select a range that you can read.' : 'any keys in this store.';
    throw new StoreError(DENIED, `You do not have permission to read ${detail}`);
  };
  const choice = own.length > 0 && html`
    <label>Readable ranges <select value=${own.indexOf(place)} onChange=${event => setPlace(own[event.target.value])}>
      <option value="-1" disabled>Select a range</option>
      ${own.map(({ title }, at) => html`<option value=${at}>${title}</option>`)}
    </select></label>`;
  return { place, setPrefix: text => setPlace(below(keyOfText(text))), fallBackIfDenied, choice };
}

/** Shows the changes of one revision as a group, because they are undone together. */
function Revision({ changes, isTruncated, onUndo }) {
  const [isOpen, setIsOpen] = useState(false);
  const { position, time_ms: written } = changes[0];
  const hidden = isOpen ? 0 : Math.max(0, changes.length - SHOWN);
  return html`
    <section class="revision">
      <header>
        <strong>Revision ${count(position.revision)}</strong> ${time(written)}${changes.length > SHOWN && `, ${plural(changes.length, 'key')}${isTruncated ? ' and more' : ''}`}
        <button type="button" onClick=${onUndo}>Undo</button>
      </header>
      ${changes.slice(0, changes.length - hidden).map(change => html`<${Change} change=${change} key=${change.key} />`)}
      ${hidden > 0 && html`<button type="button" onClick=${() => setIsOpen(true)}>Show ${count(hidden)} more</button>`}
    </section>`;
}

/** Lists changes, newest first. */
export function Changes({ path, user }) {
  const { place, setPrefix, fallBackIfDenied, choice } = useReadableRange(user, path);
  const [deletionsOnly, setDeletionsOnly] = useState(false);
  const [pages, setPages] = useState(1);
  const [older, setOlder] = useState(false);
  const [writes, setWrites] = useState(0);
  // Reading backups is slow, so writes do not trigger a reload while backups are included.
  const { value, error, busy } = useTask(signal => read(place.fields, deletionsOnly, pages, older, signal).catch(fallBackIfDenied), [place, deletionsOnly, pages, older || writes]);
  // Under continuous writes, each read must finish before the next one starts.
  const state = useRef({});
  state.current.busy = busy;
  useWrites(place.fields, () => (state.current.isStale = true));
  usePolling(1, async () => {
    if (!state.current.isStale || state.current.busy) return;
    state.current.isStale = false;
    setWrites(before => before + 1);
  });
  const undo = useRestore(() => setWrites(before => before + 1));
  const revisions = Object.values(Object.groupBy(value?.changes ?? [], change => -change.position.revision)).sort(
    (a, b) => b[0].position.revision - a[0].position.revision,
  );
  return html`
    <h1>Changes</h1>
    <div class="bar">
      <input aria-label="Key prefix" placeholder="Key prefix" value=${shown(place.name)} onChange=${event => setPrefix(event.target.value)} />
      ${choice}
      <label><input type="checkbox" checked=${deletionsOnly} onChange=${event => setDeletionsOnly(event.target.checked)} /> Deletions only</label>
    </div>
    ${undo.view}
    <${Failure} error=${error} />
    ${revisions.map((changes, at) => html`
      <${Revision} key=${changes[0].position.revision} changes=${changes} isTruncated=${value.more && at === revisions.length - 1} onUndo=${() => undo.revert(changes[0].position.revision, place)} />`)}
    ${value && revisions.length === 0 && html`<p>No changes since ${time(value.oldest?.time_ms) || 'the store was created'}${older && ', and none in the backups'}.</p>`}
    ${value?.more && html`<button type="button" onClick=${() => setPages(pages + 1)}>Show earlier changes</button>`}
    ${value && !value.more && !older && html`<button type="button" onClick=${() => setOlder(true)}>Search backups for earlier changes</button>`}
    ${older && busy && html`<p>Searching backups...</p>`}`;
}
