// Restores Kubernetes objects through the API server. Writing their keys would bypass admission and the controllers,
// and a member has no Kubernetes credentials, so only the local proxy can do this.
import { html, useState } from './libraries.js';
import { call, stream } from './api.js';
import { Diff } from './diff.js';
import { count, plural, tally, time } from './format.js';
import { Badge, Disclosure, Empty, Failure, Loading, Notice } from './parts.js';
import { useQuery } from './query.js';
import { SuggestedCommand } from './suggested-command.js';

const SHOWN = 300;
const LEVELS = {
  create: 'info',
  check: 'info',
  update: 'warning',
  unrestorable: 'critical',
  created: 'ok',
  updated: 'ok',
  failed: 'critical',
};

/**
 * Converts a scope to the ObjectScope from which its command is built.
 * @param {{ group?: object, keys?: string[], prefix?: string, namespace?: string, revision: string,
 *   only_deleted?: boolean }} scope
 * @returns {object}
 */
const commandScopeOf = ({ group, keys, prefix, namespace, revision, only_deleted }) =>
  group ? { group } : { key: keys?.[0], prefix, namespace, revision, only_deleted };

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
  const { restored = 0, failed = 0 } = run.totals ?? {};
  if (run.error)
    return html`
      <${Failure} error=${run.error} />
      <p>The restore is incomplete. Plan it again to restore the remaining objects.</p>`;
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
async function apply(plan, report) {
  const results = new Map();
  report({ plan, results });
  try {
    let totals;
    for await (const result of stream('/local/restore/apply', { plan })) {
      if (result.done) totals = result;
      else report({ plan, results: results.set(result.key, result) });
    }
    if (!totals) throw new Error('the connection was closed');
    report({ plan, results, totals, isOver: true });
  } catch (error) {
    report({ plan, results, error, isOver: true });
  }
}

function Plan({ scope: { group, ...request }, proxy, onDone, onClose }) {
  const { value, error, busy, reload } = useQuery(signal => call('/local/restore/plan', request, signal), []);
  const [run, setRun] = useState(null);
  const { objects = [], warnings = [] } = (!busy && value) || {};
  const { create = [], check = [], update = [], skip = [], omit = [], unrestorable = [] } =
    Object.groupBy(objects, ({ action }) => action);
  const written = objects.filter(({ action }) => ['create', 'check', 'update'].includes(action));
  const hasFailed = ({ key }) => run?.results.get(key)?.outcome === 'failed';
  const rows = list => html`
    ${list.toSorted((a, b) => hasFailed(b) - hasFailed(a)).slice(0, SHOWN).map(object => html`
      <${ObjectRow} key=${object.key} object=${object} result=${run?.results.get(object.key)}
        isOpen=${objects.length - omit.length === 1 && object.action !== 'omit'}
        withNamespace=${!request.namespace} />`)}
    ${list.length > SHOWN && html`<${Empty}>And ${count(list.length - SHOWN)} more.<//>`}`;
  const finished = written.filter(({ key }) => run?.results.has(key)).length;
  const canRetry = error || run?.error || run?.totals?.failed > 0;
  return html`
    <${Failure} error=${error} />
    ${busy && html`<${Loading}>Computing the plan<//>`}
    ${!busy && value && !run && html`
      <p>
        <strong>
          ${tally([create.length, 'to create'], [check.length, 'to check'], [update.length, 'to update'])
            || 'Nothing to restore'}
        </strong>
        ${` as of revision ${count(value.revision)}${value.time_ms ? ` (${time(value.time_ms)})` : ''}. `}
        Nothing is deleted.
      </p>`}
    ${run && !run.isOver && html`
      <p role="status">Restoring: ${count(finished)} of ${plural(written.length, 'object')}</p>
      <progress aria-label="Restored objects" max=${written.length} value=${finished} />`}
    ${run?.isOver && html`<${Outcome} run=${run} />`}
    ${!run && unrestorable.length > 0 && html`
      <${Notice} level="warning">${plural(unrestorable.length, 'object')} cannot be restored.<//>`}
    ${warnings.map(warning => html`<${Notice} level="warning">${warning}<//>`)}
    <div class="list">
      ${rows([...unrestorable, ...written])}
      ${skip.length > 0 && html`
        <${Disclosure} kind="change" isOpen=${written.length === 0}
          summary=${`${plural(skip.length, 'object')} skipped`}>
          <div class="list">${rows(skip)}</div>
        <//>`}
      ${omit.length > 0 && html`
        <${Disclosure} kind="change" summary=${`${plural(omit.length, 'runtime object')} left to Kubernetes`}>
          <div class="list">${rows(omit)}</div>
        <//>`}
    </div>
    <div class="actions">
      <small>Cluster: <strong>${proxy.kubernetes.server}</strong></small>
      ${onClose && html`<button type="button" onClick=${onClose}>${run ? 'Close' : 'Cancel'}</button>`}
      ${canRetry && html`
        <button type="button" class="main" onClick=${() => (setRun(null), reload())}>Plan again</button>`}
      ${!run && written.length > 0 && html`
        <button type="button" class="main" onClick=${() => apply(value.plan, setRun).then(onDone)}>
          Restore ${plural(written.length, 'object')}
        </button>`}
    </div>`;
}

/**
 * Shows the plan for a scope, or the equivalent command if there is no proxy. A scope is a request of
 * /local/restore/plan. If it undoes a group of deletions, `group` describes them.
 */
export const ObjectPlan = props =>
  html`<${props.proxy?.kubernetes ? Plan : Instructions} key=${JSON.stringify(props.scope)} ...${props} />`;
