// Plans and applies restores that write keys directly. Kubernetes objects are restored in object-plan.js.
import { html, useState } from './libraries.js';
import { ABORTED, stream } from './api.js';
import { rangeContains, shown } from './bytes.js';
import { Change } from './change.js';
import { divider, findDeletedKeys } from './deleted-keys.js';
import { count, plural } from './format.js';
import { Dialog, Failure, Loading, Notice, link } from './parts.js';
import { useQuery } from './query.js';
import { ReadOnly, useStandby } from './standby.js';

const SHOWN = 200;

/**
 * Sends restore or revert requests, including dry runs. If a request fails, the error lists the revisions already
 * written. The plan contains only the changes that `select` accepts.
 */
async function sendRequests(path, requests, signal, select = () => true) {
  const plan = { changes: [], planned: 0, totals: {}, kept: [], written: [] };
  try {
    for (const request of requests)
      for await (const message of stream(path, request, signal)) {
        const { header, to, totals = {}, kept = [], revisions = [] } = message;
        const changes = message.changes?.filter(select) ?? [];
        plan.planned += changes.length;
        plan.revision ??= header?.revision;
        plan.to ??= to;
        plan.changes.push(...changes.slice(0, SHOWN - plan.changes.length));
        plan.hasObjects ||= changes.some(change => change.kubernetes);
        for (const name in totals) plan.totals[name] = Number(plan.totals[name] ?? 0) + Number(totals[name]);
        plan.kept.push(...kept);
        plan.written.push(...revisions);
      }
    return plan;
  } catch (error) {
    throw Object.assign(error, { written: plan.written });
  }
}

const dryRun = request => ({ ...request, dry_run: true, yaml: true });

/** Returns the plan of some requests, and the requests that apply it. */
const planRequests = async (path, requests, signal) =>
  ({ ...(await sendRequests(path, requests.map(dryRun), signal)), requests });

/** Returns the plan that undoes one group of deletions, and the requests that apply it. */
async function planDeletion(path, { group, searched }, signal) {
  const { request, keys } = await findDeletedKeys(group, searched, signal);
  const { ranges, select } = divider(keys);
  const plan = await sendRequests(path, [dryRun(request)], signal, select);
  const requests = ranges.map(range => ({ ...request, ...range }));
  return { ...plan, totals: { ...plan.totals, recreated: plan.planned }, requests };
}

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
function Plan({ totals: { recreated, changed, deleted, kept: all, leased, ephemeral }, kept, onRevert }) {
  const describe = (...parts) =>
    parts.filter(([number]) => Number(number)).map(([number, verb]) => `${verb} ${plural(number, 'key')}`).join(', ');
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
  const plan = useQuery(
    signal => (deletion ? planDeletion(path, deletion, signal) : planRequests(path, requests, signal)),
    [],
  );
  const standby = useStandby();
  const { totals = {}, changes = [], planned, hasObjects } = plan.value ?? {};
  const isEmpty = !['recreated', 'changed', 'deleted'].some(name => totals[name]);

  const write = async () => {
    setState({ ...state, busy: true });
    const { revision, to } = plan.value;
    const confirmed = plan.value.requests.map(request => ({
      ...request,
      planned_revision: revision,
      ...(to && request.to && { to: { revision: to.revision } }),
    }));
    try {
      onDone([...state.written, ...(await sendRequests(path, confirmed)).written]);
      onClose();
    } catch (error) {
      const written = [...state.written, ...error.written];
      const part = error.written.length
        ? `Only some of the changes were written, as ${revisionsOf(error.written)}.`
        : 'Nothing was written.';
      if (written.length) onDone(written);
      if (error.code !== ABORTED) return setState({ written, error, note: error.written.length > 0 && part });
      setState({ written, note: `Keys changed after the plan was computed. ${part} Review the new plan below.` });
      plan.reload();
    }
  };

  const isBlocked = plan.busy || plan.error || isEmpty || state.busy;
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <${Failure} error=${plan.error ?? state.error} />
      ${state.note && html`<${Notice} level="warning">${state.note}<//>`}
      ${plan.busy ? html`<${Loading}>Computing the plan<//>`
        : hasObjects ? html`<${ObjectsNotice} />`
        : standby ? html`<${ReadOnly} standby=${standby} />`
        : plan.value && html`<${Plan} ...${plan.value} onRevert=${onRevert} />`}
      ${below && changes.some(change => !rangeContains(below.fields, atob(change.key))) && html`
        <${Notice} level="warning">
          This revision also changed keys outside <code>${shown(below.name)}</code>. Those changes will be undone too.
        <//>`}
      ${planned > changes.length && html`
        <p class="faint">Showing the first ${changes.length} of ${count(planned)} changes.</p>`}
      <div class="list">
        ${changes.map(change => html`
          <${Change} key=${change.key} change=${change} isPlanned isOpen=${changes.length === 1} />`)}
      </div>
      <div class="actions">
        <button type="button" onClick=${onClose}>Cancel</button>
        ${!hasObjects && !standby && html`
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
