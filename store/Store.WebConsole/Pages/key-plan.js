// Plans and applies restores that write keys directly. Kubernetes objects are restored in object-plan.js.
import { html, useMemo, useRef, useState } from './libraries.js';
import { ABORTED, stream } from './api.js';
import { rangeContains, shown } from './bytes.js';
import { ChangeBadge, KeyDiff } from './change.js';
import { count, plural, time } from './format.js';
import { callsFor, check, readChange, readDeletionPlan, readPlan } from './key-undo.js';
import { Dialog, Disclosure, Failure, Loading, Notice, link } from './parts.js';
import { PlanRows } from './plan-rows.js';
import { useQuery } from './query.js';

const nameOf = ({ key }) => shown(atob(key));

function LoadedDiff({ row }) {
  const { value, error, busy } = useQuery(signal => readChange(row, signal), [row]);
  return busy ? html`<${Loading} />`
    : error ? html`<${Failure} error=${error} />`
    : value ? html`<${KeyDiff} name=${row.key} change=${value} />`
    : html`<p class="faint">This key no longer needs to be written.</p>`;
}

const Row = ({ row, isOpen }) => html`
  <${Disclosure} kind="change" isOpen=${isOpen}
    summary=${html`<${ChangeBadge} kind=${row.kind} isPlanned /><code>${nameOf(row)}</code>`}>
    ${row.change ? html`<${KeyDiff} name=${row.key} change=${row.change} />` : html`<${LoadedDiff} row=${row} />`}
  <//>`;

/** Lists the keys that the restore leaves unchanged, and why. */
function Kept({ kept, all, onRevert }) {
  // If many keys are kept, the store lists only the first ones.
  if (kept.length < all)
    return html`<p>${plural(all, 'newer key is left unchanged', 'newer keys are left unchanged')}.</p>`;
  const { CREATED: fresh = [], CHANGED: written = [], DELETED: gone = [] } = Object.groupBy(kept, key => key.kind);
  return html`
    ${fresh.length > 0 && html`<p>${plural(fresh.length, 'new key is kept', 'new keys are kept')}.</p>`}
    ${written.length > 0 && html`
      <p>${plural(written.length, 'key was', 'keys were')} modified later and will not be changed.</p>`}
    ${Object.entries(Object.groupBy(gone, key => key.position.revision)).map(([revision, { length }]) => html`
      <p>${plural(length, 'key was', 'keys were')} deleted again by revision ${count(revision)}.${' '}
        <button type="button" onClick=${() => onRevert(revision)}>Undo that revision</button></p>`)}`;
}

/** Summarizes which keys will be written and which will be skipped. */
function Plan({ totals: { kept: all, leased, ephemeral }, kept, rows, parts, to, selected, onRevert }) {
  const { CREATED: recreated, CHANGED: changed, DELETED: deleted } = Object.groupBy(selected, row => row.kind);
  const describe = (...parts) =>
    parts.filter(([number]) => Number(number)).map(([number, verb]) => `${verb} ${plural(number, 'key')}`).join(', ');
  const written = describe([recreated?.length, 'restore'], [changed?.length, 'change'], [deleted?.length, 'delete']);
  const left = [
    [leased, 'is attached to a lease and is skipped', 'are attached to leases and are skipped'],
    [ephemeral, 'is skipped because Kubernetes recreates it', 'are skipped because Kubernetes recreates them'],
  ].filter(([number]) => Number(number));
  return html`
    <p>
      <strong>
        ${written ? `This will ${written}.` : rows.length ? 'No key is selected.' : 'There is nothing to write.'}
      </strong>
      ${written && parts.length === 1
        && ` The result is as of revision ${count(to.revision)}${to.time_ms ? ` (${time(to.time_ms)})` : ''}.`}
    </p>
    <${Kept} kept=${kept} all=${Number(all ?? 0)} onRevert=${onRevert} />
    ${left.map(([number, one, many]) => html`<p>${plural(number, `key ${one}`, `keys ${many}`)}.</p>`)}`;
}

const revisionsOf = revisions => `revision${revisions.length > 1 ? 's' : ''} ${revisions.join(', ')}`;

export const ObjectsNotice = () => html`
  <${Notice}>
    These keys include Kubernetes objects, which are restored through the API server.${' '}
    <a href=${link('restore')}>Restore a namespace</a>, restore one object at a time, or select other keys.
  <//>`;

/**
 * Shows the plan of a restore or revert, and applies it after confirmation. If a key has changed in the meantime, the
 * write stops and the new plan is shown. The plan is that of `deletion` if it is set, and otherwise that of `requests`.
 */
export function KeyPlanDialog({ title, path, requests, deletion, below, onClose, onDone, onRevert }) {
  const [state, setState] = useState({ written: [] });
  const [excluded, setExcluded] = useState(new Set());
  const stop = useRef();
  const plan = useQuery(
    signal =>
      deletion ? readDeletionPlan(deletion, signal) : readPlan(requests.map(request => ({ path, request })), signal),
    [],
  );
  const current = plan.busy ? undefined : plan.value;
  const { rows = [] } = current ?? {};
  const selected = useMemo(() => rows.filter(row => !excluded.has(row.key)), [current, excluded]);
  const hasObjects = selected.some(row => row.isObject);
  const isEdited = selected.length < rows.length;
  // The store decides whether the whole plan can be written. An edited plan is checked when it is applied.
  const checked = useQuery(
    async signal => current && !rows.some(row => row.isObject) && check(await callsFor(current, rows, signal), signal),
    [current],
  );
  const obstacle = !isEdited && checked.error?.code !== ABORTED && checked.error;

  const write = async () => {
    const { signal } = (stop.current = new AbortController());
    const fresh = [];
    try {
      setState({ written: state.written, progress: { done: 0 } });
      const calls = await callsFor(current, selected, signal);
      if (isEdited && calls.length > 1) await check(calls, signal);
      // A call is never aborted, because the revision that it wrote would then be unknown.
      for (const [done, call] of calls.entries()) {
        signal.throwIfAborted();
        setState({ written: state.written, progress: { done, all: calls.length } });
        for await (const { revisions = [] } of stream(call.path, call.request)) fresh.push(...revisions);
      }
      onDone([...state.written, ...fresh]);
      onClose();
    } catch (error) {
      const written = [...state.written, ...fresh];
      const part = fresh.length
        ? `Only some of the changes were written, as ${revisionsOf(fresh)}.`
        : 'Nothing was written.';
      if (written.length) onDone(written);
      if (signal.aborted) setState({ written, note: `The restore was stopped. ${part}` });
      else if (error.code !== ABORTED) setState({ written, error, note: fresh.length > 0 && part });
      else setState({ written, note: `Keys changed after the plan was computed. ${part} Review the new plan below.` });
      if (fresh.length > 0 || error.code === ABORTED) plan.reload();
    }
  };

  const { progress } = state;
  const isBlocked = selected.length === 0 || !!progress || (checked.busy && !isEdited);
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <${Failure} error=${plan.error ?? state.error ?? obstacle} />
      ${state.note && html`<${Notice} level="warning">${state.note}<//>`}
      ${plan.busy ? html`<${Loading}>Computing the plan<//>`
        : hasObjects ? html`<${ObjectsNotice} />`
        : current && !obstacle && html`<${Plan} ...${current} selected=${selected} onRevert=${onRevert} />`}
      ${below && selected.some(row => !rangeContains(below.fields, atob(row.key))) && html`
        <${Notice} level="warning">
          This revision also changed keys outside <code>${shown(below.name)}</code>. Those changes will be undone too,
          unless you deselect them.
        <//>`}
      <${PlanRows} ...${{ rows, nameOf, excluded }} onChange=${progress ? undefined : setExcluded}
        render=${row => html`<${Row} row=${row} isOpen=${rows.length === 1} />`} />
      <div class="actions">
        ${progress ? html`
          <span role="status">Writing${progress.all > 1 && ` part ${progress.done + 1} of ${progress.all}`}</span>
          <button type="button" onClick=${() => stop.current.abort()}>Stop</button>` : html`
          ${current && checked.busy ? html`<span role="status">Checking whether this can be written</span>`
            : rows.length > 1 && html`<span>${count(selected.length)} of ${count(rows.length)} selected</span>`}
          <button type="button" onClick=${onClose}>Cancel</button>`}
        ${plan.error ? html`<button type="button" class="main" onClick=${plan.reload}>Plan again</button>`
          : !hasObjects && !obstacle && html`
            <button type="button" class="main" disabled=${isBlocked} onClick=${write}>Apply changes</button>`}
      </div>
    <//>`;
}

/** Shows the revisions that were written, with a button to undo them. */
export const Written = ({ revisions, onUndo }) => html`
  <${Notice} level="ok">
    ${revisions.length
      ? html`Written as ${revisionsOf(revisions)}. <button type="button" onClick=${onUndo}>Undo</button>`
      : 'Another client has already made these changes. Nothing was written.'}
  <//>`;
