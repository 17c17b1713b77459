import { html, useState } from './preact.js';
import { ABORTED, escaped, holds, shown, stream } from './api.js';
import { Change, Dialog, Failure, count, several, useTask } from './parts.js';

const SHOWN = 200;

const OBJECTS = '/registry/';

const isObject = ({ key }) => atob(key).startsWith(OBJECTS);

/** The beginning that two keys have in common. */
function commonBeginning(one, other) {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, length);
}

/** Asks for a restore or for reverts; as dry runs, too. If one fails, the error has what was written until then. */
async function ask(path, requests, signal) {
  const plan = { changes: [], totals: {}, kept: [], written: [], objects: 0 };
  try {
    for (const request of requests)
      for await (const { header, to, changes = [], totals = {}, kept = [], revisions = [] } of stream(path, request, signal)) {
        plan.revision ??= header?.revision;
        plan.to ??= to;
        plan.changes.push(...changes.slice(0, SHOWN - plan.changes.length));
        for (const { key } of changes.filter(isObject)) {
          plan.objects++;
          plan.beginning = commonBeginning(atob(key), plan.beginning ?? atob(key));
        }
        for (const name in totals) plan.totals[name] = Number(plan.totals[name] ?? 0) + Number(totals[name]);
        plan.kept.push(...kept);
        plan.written.push(...revisions);
      }
    return plan;
  } catch (error) {
    throw Object.assign(error, { written: plan.written });
  }
}

/** Keys that stay as they are, and why. */
function Kept({ kept, all, onRevert }) {
  // Of very many the store names the first ones alone.
  if (kept.length < all) return html`<p>${several(all, 'newer key stays as it is', 'newer keys stay as they are')}.</p>`;
  const { CREATED: fresh = [], CHANGED: written = [], DELETED: gone = [] } = Object.groupBy(kept, key => key.kind);
  return html`
    ${fresh.length > 0 && html`<p>${several(fresh.length, 'new key stays', 'new keys stay')}.</p>`}
    ${written.length > 0 && html`<p>${several(written.length, 'key was written again since, and stays as it is', 'keys were written again since, and stay as they are')}.</p>`}
    ${Object.entries(Object.groupBy(gone, key => key.position.revision)).map(([revision, { length }]) => html`
      <p>${several(length, 'key was', 'keys were')} deleted again by revision ${count(revision)}. <button type="button" onClick=${() => onRevert(revision)}>Undo that one</button></p>`)}`;
}

/** What will be written, and what will not. */
function Plan({ totals: { recreated, changed, deleted, kept: all, leased, ephemeral }, kept, onRevert }) {
  const told = (...parts) => parts.filter(([number]) => Number(number)).map(([number, what]) => `${what} ${count(number)}`).join(', ');
  const written = told([recreated, 'put back'], [changed, 'change'], [deleted, 'delete']);
  const left = [
    [leased, 'hangs on a lease, and is left alone', 'hang on leases, and are left alone'],
    [ephemeral, 'is made anew by Kubernetes itself', 'are made anew by Kubernetes itself'],
  ].filter(([number]) => Number(number));
  return html`
    <p><strong>${written ? `This will ${written}.` : 'There is nothing to write.'}</strong></p>
    <${Kept} kept=${kept} all=${Number(all ?? 0)} onRevert=${onRevert} />
    ${left.map(([number, one, many]) => html`<p>${several(number, `key ${one}`, `keys ${many}`)}.</p>`)}`;
}

/** A key as a single word of a command: names of Roles may hold blanks, ; and $(...), and characters that a terminal obeys. */
const wordOf = key =>
  /^[\w./:@%+=,-]+$/.test(key) ? key
  : /^[\x20-\x7e]+$/.test(key) ? `'${key.replaceAll("'", String.raw`'\''`)}'`
  : `$'${escaped(key.replace(/[\\']/g, String.raw`\$&`))}'`;

/** Puts back as much as was asked for. A revert names no keys: then it is what its plan has in common. */
function commandOf({ key, range_end: end, only_deleted: onlyDeleted }, { to, totals, objects, beginning }) {
  const asked = key ? atob(key) : beginning;
  const place = asked.startsWith(OBJECTS) ? asked : OBJECTS;
  const isFolder = key ? end : objects > 1;
  const flags = [
    isFolder && !place.endsWith('/') && '--prefix',
    `--to ${to.revision}`,
    (key ? onlyDeleted : !totals.changed) && '--only-deleted',
  ];
  return ['store restore', wordOf(place), ...flags.filter(flag => flag), '| kubectl apply -f -'].join(' ');
}

/** Objects go back the way they came: a key that is written here goes past admission, quotas and controllers. */
function Objects({ request, plan }) {
  const { recreated: back, changed, deleted: extra } = plan.totals;
  return html`
    ${(back > 0 || changed > 0) && html`
      <p>A Kubernetes keeps these objects here. Put them back through its API server:</p>
      <pre class="value">${commandOf(request, plan)}</pre>`}
    ${extra > 0 && html`<p>${several(extra, 'object was', 'objects were')} not there then. Delete with kubectl what you do not need.</p>`}`;
}

const revisionsOf = revisions => `revision${revisions.length > 1 ? 's' : ''} ${revisions.join(', ')}`;

/**
 * Shows what a restore or reverts would write, and writes it when that is agreed to. If a key has changed meanwhile, it
 * ends there, and the new plan is shown.
 */
export function RestoreDialog({ title, path, requests, below, onClose, onDone, onRevert }) {
  const [attempt, setAttempt] = useState(0);
  const [state, setState] = useState({ written: [] });
  const plan = useTask(signal => ask(path, requests.map(request => ({ ...request, dry_run: true, yaml: true })), signal), [attempt]);
  const totals = plan.value?.totals ?? {};
  const hasObjects = plan.value?.objects > 0;
  const isEmpty = !['recreated', 'changed', 'deleted'].some(name => totals[name]);

  const write = async () => {
    setState({ ...state, busy: true });
    const { revision, to } = plan.value;
    const agreed = requests.map(request => ({ ...request, planned_revision: revision, ...(to && request.to && { to: { revision: to.revision } }) }));
    try {
      onDone([...state.written, ...(await ask(path, agreed)).written]);
      onClose();
    } catch (error) {
      const written = [...state.written, ...error.written];
      const isOld = error.code === ABORTED;
      const part = error.written.length ? `Only a part was written, as ${revisionsOf(error.written)}.` : 'Nothing was written.';
      if (written.length) onDone(written);
      setState(isOld ? { written, note: `Somebody has changed keys meanwhile. ${part} This is the new plan.` } : { written, error, note: error.written.length > 0 && part });
      if (isOld) setAttempt(attempt + 1);
    }
  };

  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <${Failure} error=${plan.error ?? state.error} />
      ${state.note && html`<p role="alert">${state.note}</p>`}
      ${plan.busy ? html`<p>Looking at what there is to do...</p>`
        : hasObjects ? html`<${Objects} request=${requests[0]} plan=${plan.value} />`
        : plan.value && html`<${Plan} ...${plan.value} onRevert=${onRevert} />`}
      ${below && plan.value?.changes.some(change => !holds(below.fields, atob(change.key))) && html`<p role="alert">The revision has also changed keys outside of <code>${shown(below.name)}</code>. They are undone together.</p>`}
      <div class="list">${plan.value?.changes.map(change => html`<${Change} change=${change} key=${change.key} />`)}</div>
      <menu>
        <button type="button" onClick=${onClose}>${hasObjects ? 'Close' : 'Cancel'}</button>
        ${!hasObjects && html`<button type="button" class="main" disabled=${plan.busy || plan.error || isEmpty || state.busy} onClick=${write}>Write it as one revision</button>`}
      </menu>
    </${Dialog}>`;
}

/** What was written, and the way back. */
export function Undo({ revisions, onUndo }) {
  return revisions && html`
    <p class="done" role="status">${revisions.length
      ? html`Written as ${revisionsOf(revisions)}. <button type="button" onClick=${onUndo}>Undo</button>`
      : 'Somebody else has done so already. Nothing was written.'}</p>`;
}

/** A restore dialog that is opened by what the page sets, and the undo of what it wrote. */
export function useRestore(onChanged) {
  const [open, setOpen] = useState(null);
  const [written, setWritten] = useState(null);
  const undo = (revisions, below) =>
    setOpen({ title: `Undo ${revisionsOf(revisions)}`, path: 'history/revert', requests: revisions.map(revision => ({ revision })), below });
  const revert = (revision, below) => undo([revision], below);
  return {
    revert,
    restore: (title, request) => setOpen({ title, path: 'history/restore', requests: [request] }),
    view: html`<div>
      <${Undo} revisions=${written} onUndo=${() => undo(written)} />
      ${open && html`<${RestoreDialog} ...${open} key=${open.title} onRevert=${revert} onClose=${() => setOpen(null)} onDone=${revisions => (setWritten(revisions), onChanged())} />`}
    </div>`,
  };
}
