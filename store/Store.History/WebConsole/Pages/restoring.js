import { html, useState } from './libraries.js';
import { ABORTED, escaped, rangeContains, shown, stream } from './api.js';
import { Change, Dialog, Failure, count, plural, useTask } from './parts.js';

const SHOWN = 200;

const OBJECTS = '/registry/';

const isObject = ({ key }) => atob(key).startsWith(OBJECTS);

/** Returns the common prefix of two keys. */
function commonPrefix(one, other) {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, length);
}

/**
 * Sends restore or revert requests, including dry runs. If a request fails, the error lists the revisions already
 * written.
 */
async function sendRequests(path, requests, signal) {
  const plan = { changes: [], totals: {}, kept: [], written: [], objects: 0 };
  try {
    for (const request of requests)
      for await (const { header, to, changes = [], totals = {}, kept = [], revisions = [] } of stream(path, request, signal)) {
        plan.revision ??= header?.revision;
        plan.to ??= to;
        plan.changes.push(...changes.slice(0, SHOWN - plan.changes.length));
        for (const { key } of changes.filter(isObject)) {
          plan.objects++;
          plan.prefix = commonPrefix(atob(key), plan.prefix ?? atob(key));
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

/** Lists the keys that the restore leaves unchanged, and why. */
function Kept({ kept, all, onRevert }) {
  // If many keys are kept, the store lists only the first ones.
  if (kept.length < all) return html`<p>${plural(all, 'newer key is left unchanged', 'newer keys are left unchanged')}.</p>`;
  const { CREATED: fresh = [], CHANGED: written = [], DELETED: gone = [] } = Object.groupBy(kept, key => key.kind);
  return html`
    ${fresh.length > 0 && html`<p>${plural(fresh.length, 'new key is kept', 'new keys are kept')}.</p>`}
    ${written.length > 0 && html`<p>${plural(written.length, 'key was modified later and is left unchanged', 'keys were modified later and are left unchanged')}.</p>`}
    ${Object.entries(Object.groupBy(gone, key => key.position.revision)).map(([revision, { length }]) => html`
      <p>${plural(length, 'key was', 'keys were')} deleted again by revision ${count(revision)}. <button type="button" onClick=${() => onRevert(revision)}>Undo that revision</button></p>`)}`;
}

/** Summarizes which keys will be written and which will be skipped. */
function Plan({ totals: { recreated, changed, deleted, kept: all, leased, ephemeral }, kept, onRevert }) {
  const describe = (...parts) => parts.filter(([number]) => Number(number)).map(([number, verb]) => `${verb} ${plural(number, 'key')}`).join(', ');
  const written = describe([recreated, 'restore'], [changed, 'change'], [deleted, 'delete']);
  const left = [
    [leased, 'is attached to a lease and is skipped', 'are attached to leases and are skipped'],
    [ephemeral, 'is skipped because Kubernetes recreates it', 'are skipped because Kubernetes recreates them'],
  ].filter(([number]) => Number(number));
  return html`
    <p><strong>${written ? `This will ${written}.` : 'There is nothing to write.'}</strong></p>
    <${Kept} kept=${kept} all=${Number(all ?? 0)} onRevert=${onRevert} />
    ${left.map(([number, one, many]) => html`<p>${plural(number, `key ${one}`, `keys ${many}`)}.</p>`)}`;
}

/**
 * Quotes a key as one shell argument. Role names may contain spaces, semicolons, $(...) and terminal control
 * characters.
 */
const shellQuote = key =>
  /^[\w./:@%+=,-]+$/.test(key) ? key
  : /^[\x20-\x7e]+$/.test(key) ? `'${key.replaceAll("'", String.raw`'\''`)}'`
  : `$'${escaped(key.replace(/[\\']/g, String.raw`\$&`))}'`;

/** Builds the CLI command for a request. A revert specifies no keys, so the common prefix of its plan is used. */
function commandOf({ key, range_end: end, only_deleted: onlyDeleted }, { to, totals, objects, prefix }) {
  const requested = key ? atob(key) : prefix;
  const place = requested.startsWith(OBJECTS) ? requested : OBJECTS;
  const isDirectory = key ? end : objects > 1;
  const flags = [
    isDirectory && !place.endsWith('/') && '--prefix',
    `--to ${to.revision}`,
    (key ? onlyDeleted : !totals.changed) && '--only-deleted',
  ];
  return ['store restore', shellQuote(place), ...flags.filter(flag => flag), '| kubectl apply -f -'].join(' ');
}

/**
 * Shows how to restore Kubernetes objects with kubectl. Writing keys directly would bypass admission, quotas and
 * controllers.
 */
function Objects({ request, plan }) {
  const { recreated: back, changed, deleted: extra } = plan.totals;
  return html`
    ${(back > 0 || changed > 0) && html`
      <p>These keys are Kubernetes objects. Restore them through the API server:</p>
      <pre class="value">${commandOf(request, plan)}</pre>`}
    ${extra > 0 && html`<p>${plural(extra, 'object')} did not exist at that point in time. Use kubectl to delete any that you do not need.</p>`}`;
}

const revisionsOf = revisions => `revision${revisions.length > 1 ? 's' : ''} ${revisions.join(', ')}`;

/**
 * Shows the plan of a restore or revert, and applies it after confirmation. If a key has changed in the meantime, the
 * write stops and the new plan is shown.
 */
export function RestoreDialog({ title, path, requests, below, onClose, onDone, onRevert }) {
  const [attempt, setAttempt] = useState(0);
  const [state, setState] = useState({ written: [] });
  const plan = useTask(signal => sendRequests(path, requests.map(request => ({ ...request, dry_run: true, yaml: true })), signal), [attempt]);
  const totals = plan.value?.totals ?? {};
  const hasObjects = plan.value?.objects > 0;
  const isEmpty = !['recreated', 'changed', 'deleted'].some(name => totals[name]);

  const write = async () => {
    setState({ ...state, busy: true });
    const { revision, to } = plan.value;
    const confirmed = requests.map(request => ({ ...request, planned_revision: revision, ...(to && request.to && { to: { revision: to.revision } }) }));
    try {
      onDone([...state.written, ...(await sendRequests(path, confirmed)).written]);
      onClose();
    } catch (error) {
      const written = [...state.written, ...error.written];
      const isOutdated = error.code === ABORTED;
      const part = error.written.length ? `Only some of the changes were written, as ${revisionsOf(error.written)}.` : 'Nothing was written.';
      if (written.length) onDone(written);
      setState(isOutdated ? { written, note: `Keys changed after the plan was computed. ${part} Review the new plan below.` } : { written, error, note: error.written.length > 0 && part });
      if (isOutdated) setAttempt(attempt + 1);
    }
  };

  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <${Failure} error=${plan.error ?? state.error} />
      ${state.note && html`<p role="alert">${state.note}</p>`}
      ${plan.busy ? html`<p>Computing the plan...</p>`
        : hasObjects ? html`<${Objects} request=${requests[0]} plan=${plan.value} />`
        : plan.value && html`<${Plan} ...${plan.value} onRevert=${onRevert} />`}
      ${below && plan.value?.changes.some(change => !rangeContains(below.fields, atob(change.key))) && html`<p role="alert">This revision also changed keys outside <code>${shown(below.name)}</code>. Those changes will be undone too.</p>`}
      <div class="list">${plan.value?.changes.map(change => html`<${Change} change=${change} key=${change.key} />`)}</div>
      <menu>
        <button type="button" onClick=${onClose}>${hasObjects ? 'Close' : 'Cancel'}</button>
        ${!hasObjects && html`<button type="button" class="main" disabled=${plan.busy || plan.error || isEmpty || state.busy} onClick=${write}>Apply changes</button>`}
      </menu>
    </${Dialog}>`;
}

/** Shows the revisions that were written, with a button to undo them. */
export function Undo({ revisions, onUndo }) {
  return revisions && html`
    <p class="done" role="status">${revisions.length
      ? html`Written as ${revisionsOf(revisions)}. <button type="button" onClick=${onUndo}>Undo</button>`
      : 'Another client has already made these changes. Nothing was written.'}</p>`;
}

/** Provides a page with a restore dialog and an undo button for the revisions that the dialog wrote. */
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
