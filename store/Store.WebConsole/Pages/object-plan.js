// Restores Kubernetes objects through the API server. Writing their keys would bypass admission and the controllers,
// and a member has no Kubernetes credentials, so only the local proxy can do this.
import { html, useState } from './libraries.js';
import { call, stream } from './api.js';
import { Diff } from './diff.js';
import { count, plural, tally, time } from './format.js';
import { Badge, Disclosure, Failure, Loading, Notice } from './parts.js';
import { PlanRows } from './plan-rows.js';
import { useQuery } from './query.js';
import { SuggestedCommand } from './suggested-command.js';

/** The request for a command must fit into a URL. Without causes, the command selects the period of the group. */
const MAX_CAUSES_LENGTH = 3000;
const LEVELS = {
  create: 'info',
  check: 'info',
  update: 'warning',
  unrestorable: 'critical',
  created: 'ok',
  updated: 'ok',
  waiting: 'warning',
  failed: 'critical',
};

/**
 * Converts a scope to the ObjectScope from which its command is built.
 * @param {{ group?: object, keys?: string[], prefix?: string, namespace?: string, revision: string,
 *   only_deleted?: boolean }} scope
 * @returns {object}
 */
function commandScopeOf({ group, keys, prefix, namespace, revision, only_deleted }) {
  if (!group) return { key: keys?.[0], prefix, namespace, revision, only_deleted };
  const causes = JSON.stringify(group.causes ?? []).length <= MAX_CAUSES_LENGTH ? group.causes : [];
  return { group: { ...group, causes, members: [], resources: [] } };
}

const Instructions = ({ scope, proxy, onClose }) => html`
  ${proxy?.kubernetes_problem && html`<${Notice} level="warning">${proxy.kubernetes_problem}<//>`}
  <p>
    Kubernetes objects are restored through the API server. Run this command with a kubeconfig for that cluster. It
    shows its plan and prompts for confirmation.
    ${!proxy && location.protocol === 'https:' && html` Add <code>--cacert</code> and your client certificate.`}
    ${proxy && !proxy.target && html`
      ${' '}Replace <code>store</code> with <code>kubectl storecluster store NAME --</code>.`}
  </p>
  <${SuggestedCommand} request=${{ restore: commandScopeOf(scope) }} proxy=${proxy} />
  <p class="faint">To review and apply restores on this page instead, open it with <code>store console</code>.</p>
  ${onClose && html`<div class="actions"><button type="button" onClick=${onClose}>Close</button></div>`}`;

function ObjectRow({ object, result, isOpen, withNamespace }) {
  const { kind, namespace, name, before, after, action } = object;
  const [state, note] = [result?.outcome ?? action, result?.message || object.note];
  const summary = html`
    <${Badge} level=${LEVELS[state]}>${state}<//>
    <span class="kind">${kind}</span>
    <code>${withNamespace && namespace ? `${namespace}/${name}` : name}</code>
    ${note && html`<small class=${state === 'failed' ? 'note bad' : 'note'}>${note}</small>`}`;
  return html`
    <${Disclosure} kind="change" summary=${summary} isOpen=${isOpen}>
      ${namespace && html`<p class="faint">In namespace ${namespace}</p>`}
      ${after ? html`<${Diff} before=${before || undefined} after=${after} />`
        : html`<p class="faint">${note || 'No preview is available.'}</p>`}
    <//>`;
}

function Outcome({ run }) {
  const { restored = 0, failed = 0, canceled = 0 } = run.totals ?? {};
  if (run.error)
    return html`
      <${Failure} error=${run.error} />
      ${run.results.size > 0 && html`
        <p>The restore is incomplete. Plan it again to restore the remaining objects.</p>`}`;
  if (canceled > 0)
    return html`
      <${Notice} level="warning">
        <strong>The restore was canceled.</strong> ${plural(restored, 'object was', 'objects were')} restored, and
        ${' '}${count(canceled + failed)} not. Plan it again to continue.
      <//>`;
  const hasCreated = [...run.results.values()].some(({ outcome }) => outcome === 'created');
  return failed > 0
    ? html`
      <${Notice} level="critical">
        <strong>${plural(failed, 'object')} could not be restored</strong> and ${count(restored)} succeeded. Fix the
        causes below, and plan the restore again.
      <//>`
    : html`
      <${Notice} level="ok">
        <strong>Restored ${plural(restored, 'object')}.</strong>
        ${hasCreated && ' Controllers recreate any dependent objects, such as pods.'}
      <//>`;
}

/** Applies a plan, and calls `report` with the results so far. */
async function apply(plan, excluded, report) {
  const results = new Map();
  report({ plan, results });
  try {
    let totals;
    for await (const result of stream('/local/restore/apply', { plan, excluded })) {
      if (result.done) totals = result;
      else report({ plan, results: results.set(result.key, result) });
    }
    if (!totals) throw new Error('the connection was closed');
    report({ plan, results, totals, isOver: true });
  } catch (error) {
    report({ plan, results, error, isOver: true });
  }
}

const isWrite = ({ action }) => ['create', 'check', 'update'].includes(action);

const nameOf = ({ kind, namespace, name }) => `${kind} ${namespace ? `${namespace}/` : ''}${name}`;

function Progress({ run, selected }) {
  const waiting = selected.find(({ key }) => run.results.get(key)?.outcome === 'waiting');
  const finished = run.results.size - (waiting ? 1 : 0);
  return html`
    <p role="status">Restoring: ${count(finished)} of ${plural(selected.length, 'object')}</p>
    <progress aria-label="Restored objects" max=${selected.length} value=${finished} />
    ${waiting && html`
      <${Notice} level="warning">
        <strong>Waiting for ${nameOf(waiting)}:</strong> ${run.results.get(waiting.key).message}
      <//>`}`;
}

function Plan({ scope, proxy, onDone, onClose }) {
  const { value, error, busy, reload } = useQuery(signal => call('/local/restore/plan', scope, signal), []);
  const [run, setRun] = useState(null);
  const [excluded, setExcluded] = useState(new Set());
  const [canceling, setCanceling] = useState(null);
  const { objects = [], warnings = [] } = (!busy && value) || {};
  const { skip = [], omit = [], unrestorable = [] } = Object.groupBy(objects, ({ action }) => action);
  const written = objects.filter(isWrite);
  const selected = written.filter(({ key }) => !excluded.has(key));
  const { create = [], check = [], update = [] } = Object.groupBy(selected, ({ action }) => action);
  const hasFailed = ({ key }) => run?.results.get(key)?.outcome === 'failed';
  const render = object => html`
    <${ObjectRow} object=${object} result=${run?.results.get(object.key)}
      isOpen=${objects.length - omit.length === 1 && object.action !== 'omit'}
      withNamespace=${!(scope.group ?? scope).namespace} />`;
  const others = (rows, summary, isOpen) => rows.length > 0 && html`
    <${Disclosure} kind="change" summary=${summary} isOpen=${isOpen}>
      <${PlanRows} ...${{ rows, nameOf, render }} />
    <//>`;
  const isRunning = run && !run.isOver;
  const canRetry = error || run?.error || run?.totals?.failed > 0 || run?.totals?.canceled > 0;
  const start = () => apply(value.plan, [...excluded], setRun).then(onDone);
  const cancel = () => {
    setCanceling({});
    call('/local/restore/cancel', { plan: run.plan }).catch(failure => setCanceling({ error: failure }));
  };
  return html`
    <${Failure} error=${error ?? canceling?.error} />
    ${busy && html`<${Loading}>Computing the plan<//>`}
    ${!busy && value && !run && html`
      <p>
        <strong>
          ${tally([create.length, 'to create'], [check.length, 'to check'], [update.length, 'to update'])
            || 'Nothing to restore'}
        </strong>
        ${` as of revision ${count(value.revision)}${value.time_ms ? ` (${time(value.time_ms)})` : ''}. `}
        ${selected.length < written.length && `${count(written.length - selected.length)} deselected. `}
        Nothing is deleted.
      </p>`}
    ${isRunning && html`<${Progress} run=${run} selected=${selected} />`}
    ${run?.isOver && html`<${Outcome} run=${run} />`}
    ${unrestorable.length > 0 && html`
      <${Notice} level="warning">${plural(unrestorable.length, 'object')} cannot be restored.<//>`}
    ${warnings.map(warning => html`<${Notice} level="warning">${warning}<//>`)}
    <${PlanRows} rows=${unrestorable} ...${{ nameOf, render }} />
    <${PlanRows} rows=${run ? selected.toSorted((a, b) => hasFailed(b) - hasFailed(a)) : written}
      ...${{ nameOf, render, excluded }} onChange=${run ? undefined : setExcluded}>
      ${others(skip, `${plural(skip.length, 'object')} skipped`, written.length === 0)}
      ${others(omit, `${plural(omit.length, 'runtime object')} left to Kubernetes`, false)}
    <//>
    <div class="actions">
      <small>Cluster: <strong>${proxy.kubernetes.server}</strong></small>
      ${isRunning && html`
        <button type="button" disabled=${canceling && !canceling.error} onClick=${cancel}>Cancel the restore</button>`}
      ${onClose && html`<button type="button" onClick=${onClose}>${run ? 'Close' : 'Cancel'}</button>`}
      ${canRetry && html`
        <button type="button" class="main" onClick=${() => (setRun(null), setCanceling(null), reload())}>
          Plan again
        </button>`}
      ${!run && selected.length > 0 && html`
        <button type="button" class="main" onClick=${start}>Restore ${plural(selected.length, 'object')}</button>`}
    </div>`;
}

/**
 * Shows the plan for a scope, or the equivalent command if there is no proxy. A scope is a request of
 * /local/restore/plan. If it undoes a group of deletions, it has only `group`.
 */
export const ObjectPlan = props =>
  html`<${props.proxy?.kubernetes ? Plan : Instructions} key=${JSON.stringify(props.scope)} ...${props} />`;
