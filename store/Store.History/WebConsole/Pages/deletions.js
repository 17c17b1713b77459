import { html, useState } from './preact.js';
import { call, shown, stream } from './api.js';
import { useOwnPlace } from './changes.js';
import { placeOf, several, time, useEvery, useTask } from './parts.js';
import { useRestore } from './restoring.js';

/** So many deleted keys are looked at, and more only where none of them can come back: locks are deleted all the time. */
const READ = 1000;
const PAGES = 20;
/** A transaction may ask about so many keys. */
const ASKED = 100;
const TRIED = 10;
const SHOWN = 3;

/** An undo leaves keys on leases alone, and those of a Kubernetes. Without the value before there is none. */
const canComeBack = ({ key, before }) => before && !before.lease && !atob(key).startsWith('/registry/');

async function isMissingSome({ changes }, signal) {
  const success = changes.slice(0, ASKED).map(({ key }) => ({ request_range: { key, count_only: true } }));
  const { responses } = await call('kv/txn', { success }, signal);
  return responses.some(({ response_range: found }) => !Number(found.count));
}

/** By revision, newest first. What was deleted twice counts where it was deleted last. */
async function readDeletions(fields, signal) {
  const read = [];
  let isCut = true;
  for (let page = 0; page < PAGES && isCut && !read.some(canComeBack); page++) {
    const before = read.at(-1)?.position;
    isCut = false;
    for await (const { changes, more } of stream('history/changes', { ...fields, deletions_only: true, keys_only: true, limit: READ, before }, signal)) {
      read.push(...(changes ?? []));
      isCut ||= !!more;
    }
  }
  const oldest = read.at(-1)?.position.revision;
  const last = [...new Map(read.reverse().map(change => [change.key, change])).values()].filter(canComeBack);
  return Object.entries(Object.groupBy(last, change => change.position.revision))
    .map(([revision, changes]) => ({ revision, changes, isCut: isCut && revision === String(oldest) }))
    .reverse();
}

/** The latest deletion and the largest before it, newest first, without those that were undone. */
export async function latestDeletions(fields, signal) {
  const [latest, ...earlier] = await readDeletions(fields, signal);
  const found = [];
  for (const deletion of [latest, ...earlier.sort((a, b) => b.changes.length - a.changes.length)].slice(0, TRIED))
    if (deletion && found.length < SHOWN && (await isMissingSome(deletion, signal))) found.push(deletion);
  return found.sort((a, b) => b.revision - a.revision);
}

export const titleOf = ({ changes, isCut }) =>
  `${isCut ? 'At least ' : ''}${several(changes.length, 'key')} deleted ${time(changes[0].time_ms)}`;

function Deletion({ deletion, onUndo }) {
  const [isOpen, setIsOpen] = useState(false);
  return html`
    <section class="revision">
      <header>
        <strong>${titleOf(deletion)}</strong> <code>${placeOf(deletion)}</code>
        <button type="button" aria-expanded=${isOpen} onClick=${() => setIsOpen(!isOpen)}>${isOpen ? 'Hide' : 'Show'}</button>
        <button type="button" onClick=${onUndo}>Undo</button>
      </header>
      ${isOpen && html`<ul class="list">${deletion.changes.map(({ key }) => html`<li><code>${shown(atob(key))}</code></li>`)}</ul>`}
    </section>`;
}

/** Whoever has deleted something by mistake finds it on the first page. */
export function Deletions({ user }) {
  const { place, leave, choice } = useOwnPlace(user, '');
  const [again, setAgain] = useState(0);
  const { value } = useTask(signal => latestDeletions(place.fields, signal).catch(leave), [place, again]);
  const readAgain = () => setAgain(before => before + 1);
  useEvery(30, async () => readAgain());
  const undo = useRestore(readAgain);
  return html`
    ${(value?.length > 0 || choice) && html`<h2>Latest deletions</h2>`}
    ${choice}
    ${choice && value?.length === 0 && html`<p>Nothing was deleted there that can be brought back.</p>`}
    ${undo.view}
    ${value?.map(deletion => html`<${Deletion} key=${deletion.revision} deletion=${deletion} onUndo=${() => undo.revert(deletion.revision)} />`)}`;
}
