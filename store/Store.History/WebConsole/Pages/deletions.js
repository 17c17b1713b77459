import { html, useState } from './libraries.js';
import { call, shown, stream } from './api.js';
import { useReadableRange } from './changes.js';
import { commonDirectory, plural, time, usePolling, useTask } from './parts.js';
import { useRestore } from './restoring.js';

/**
 * The number of deletions to read per page. More pages are read only if none is restorable, because lock keys are
 * deleted constantly.
 */
const PAGE_SIZE = 1000;
const PAGES = 20;
/** The maximum number of keys to check in one transaction. */
const MAX_TXN_KEYS = 100;
const MAX_CANDIDATES = 10;
const SHOWN = 3;

/** Undo skips keys with a lease and Kubernetes keys, and it requires the previous value. */
const isRestorable = ({ key, before }) => before && !before.lease && !atob(key).startsWith('/registry/');

async function isMissingSome({ changes }, signal) {
  const success = changes.slice(0, MAX_TXN_KEYS).map(({ key }) => ({ request_range: { key, count_only: true } }));
  const { responses } = await call('kv/txn', { success }, signal);
  return responses.some(({ response_range: found }) => !Number(found.count));
}

/**
 * Returns deletions grouped by revision, newest first. A key that was deleted twice appears only in its latest
 * deletion.
 */
async function readDeletions(fields, signal) {
  const read = [];
  let isTruncated = true;
  for (let page = 0; page < PAGES && isTruncated && !read.some(isRestorable); page++) {
    const before = read.at(-1)?.position;
    isTruncated = false;
    for await (const { changes, more } of stream('history/changes', { ...fields, deletions_only: true, keys_only: true, limit: PAGE_SIZE, before }, signal)) {
      read.push(...(changes ?? []));
      isTruncated ||= !!more;
    }
  }
  const oldest = read.at(-1)?.position.revision;
  const last = [...new Map(read.reverse().map(change => [change.key, change])).values()].filter(isRestorable);
  return Object.entries(Object.groupBy(last, change => change.position.revision))
    .map(([revision, changes]) => ({ revision, changes, isTruncated: isTruncated && revision === String(oldest) }))
    .reverse();
}

/** Returns the latest deletion and the largest earlier ones, newest first, excluding deletions that were undone. */
export async function latestDeletions(fields, signal) {
  const [latest, ...earlier] = await readDeletions(fields, signal);
  const found = [];
  for (const deletion of [latest, ...earlier.sort((a, b) => b.changes.length - a.changes.length)].slice(0, MAX_CANDIDATES))
    if (deletion && found.length < SHOWN && (await isMissingSome(deletion, signal))) found.push(deletion);
  return found.sort((a, b) => b.revision - a.revision);
}

export const titleOf = ({ changes, isTruncated }) =>
  `${isTruncated ? 'At least ' : ''}${plural(changes.length, 'key')} deleted ${time(changes[0].time_ms)}`;

function Deletion({ deletion, onUndo }) {
  const [isOpen, setIsOpen] = useState(false);
  return html`
    <section class="revision">
      <header>
        <strong>${titleOf(deletion)}</strong> <code>${commonDirectory(deletion)}</code>
        <button type="button" aria-expanded=${isOpen} onClick=${() => setIsOpen(!isOpen)}>${isOpen ? 'Hide' : 'Show'}</button>
        <button type="button" onClick=${onUndo}>Undo</button>
      </header>
      ${isOpen && html`<ul class="list">${deletion.changes.map(({ key }) => html`<li><code>${shown(atob(key))}</code></li>`)}</ul>`}
    </section>`;
}

/** Lists recent deletions on the overview page, so that an accidental deletion is easy to find and undo. */
export function Deletions({ user }) {
  const { place, fallBackIfDenied, choice } = useReadableRange(user, '');
  const [reloads, setReloads] = useState(0);
  const { value } = useTask(signal => latestDeletions(place.fields, signal).catch(fallBackIfDenied), [place, reloads]);
  const readAgain = () => setReloads(before => before + 1);
  usePolling(30, async () => readAgain());
  const undo = useRestore(readAgain);
  return html`
    ${(value?.length > 0 || choice) && html`<h2>Recent deletions</h2>`}
    ${choice}
    ${choice && value?.length === 0 && html`<p>No restorable deletions in this range.</p>`}
    ${undo.view}
    ${value?.map(deletion => html`<${Deletion} key=${deletion.revision} deletion=${deletion} onUndo=${() => undo.revert(deletion.revision)} />`)}`;
}
