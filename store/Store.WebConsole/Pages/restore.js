import { html, useRef, useState } from './libraries.js';
import { updateAddress } from './address.js';
import { collect } from './api.js';
import { shown } from './bytes.js';
import { notableDeletions } from './deletions.js';
import { time } from './format.js';
import { idOf, isPending, titleOf } from './groups.js';
import { ObjectPlan } from './object-plan.js';
import { Card, Check, Empty, Failure, Heading, Loading, Switch } from './parts.js';
import { parsePointInTime, timeOf } from './point-in-time.js';
import { useQuery } from './query.js';
import { useReadableRange } from './ranges.js';
import { RestoreDeletion, RestoreKeys } from './restore-keys.js';
import { Timeline } from './timeline.js';

/** Returns the prefixes of the Kubernetes clusters in a range, and their current and recently changed namespaces. */
async function findKubernetes(fields, signal) {
  const [{ groups = [] }, { entries = [] }] = await Promise.all([
    collect('history/activity', { ...fields, with_heartbeats: true }, signal),
    collect('history/usage', { ...fields, by: 'NAMESPACE', limit: 1000 }, signal),
  ]);
  const prefixes = groups.filter(group => group.kubernetes).map(group => group.prefix);
  const namespaces = [...groups.map(group => group.namespace), ...entries.map(entry => entry.name)];
  return { prefixes: [...new Set(prefixes)], namespaces: [...new Set(namespaces)].filter(name => name).sort() };
}

/** Resolves a point in time to a revision, and shows the plan for a namespace. */
function RestoreNamespace({ prefix, namespace, point, proxy, onDone }) {
  const [revertsChanges, setRevertsChanges] = useState(false);
  const { value, error, busy } = useQuery(
    signal => collect('history/content', { key: prefix, at: point, yaml: true }, signal),
    [prefix, JSON.stringify(point)],
  );
  const scope = { prefix, namespace, revision: value?.at.revision, only_deleted: !revertsChanges };
  const option = html`<${Check} value=${revertsChanges} onChange=${setRevertsChanges}>Also revert changed objects<//>`;
  return html`
    <${Card} title="3. Review and restore" action=${option}>
      <${Failure} error=${error} />
      ${busy ? html`<${Loading} />` : value && html`<${ObjectPlan} ...${{ scope, proxy, onDone }} />`}
    <//>`;
}

const NamespaceFields = ({ prefixes, namespaces, prefix, namespace, onChange }) => html`
  ${prefixes.length > 1 && html`
    <select aria-label="API server prefix" value=${prefix}
      onChange=${event => onChange({ prefix: event.target.value })}>
      ${prefixes.map(one => html`<option value=${one}>${shown(atob(one))}</option>`)}
    </select>`}
  <input class="wide" list="namespaces" aria-label="Namespace" placeholder="Namespace" key=${namespace}
    defaultValue=${namespace} onChange=${event => onChange({ namespace: event.target.value.trim() })} />
  <datalist id="namespaces">${namespaces.map(name => html`<option value=${name} />`)}</datalist>`;

/** Restores a Kubernetes namespace or a key prefix to a point in time. */
export function Restore({ path, parameters, user, proxy }) {
  const { place, setPrefix, fallBackIfDenied, choice } = useReadableRange(user, path);
  const form = { namespace: '', to: '', ...parameters };
  // The parameter `deletion` is the shortcut that is selected. It applies until the user selects anything else.
  const update = fields => updateAddress({ deletion: '', ...fields });
  const found = useQuery(signal => findKubernetes(place.fields, signal).catch(fallBackIfDenied), [place]);
  const deletions = useQuery(signal => notableDeletions(place.fields, signal), [place]);
  // A deletion leaves the list once it is undone, and its result must stay on the page.
  const picked = useRef();
  const deletion = (picked.current = [...(deletions.value ?? []), picked.current].find(
    group => group && idOf(group) === form.deletion,
  ));
  const { prefixes = [], namespaces = [] } = found.value ?? {};
  const prefix = prefixes.includes(form.prefix) ? form.prefix : prefixes[0];
  const mode = prefix ? (form.mode ?? (form.namespace || !path ? 'namespace' : 'keys')) : 'keys';
  const parsed = useQuery(async signal => form.to.trim() && parsePointInTime(form.to, signal), [form.to]);
  const point = (!parsed.busy && parsed.value) || undefined;
  const pickBefore = group => {
    const { kubernetes, namespace, restore_revision: to, first_time_ms: at, prefix: own } = group;
    const scope = kubernetes && namespace ? { mode: 'namespace', namespace, prefix: own } : { mode: 'keys' };
    update({ to, at, ...scope, deletion: idOf(group) });
  };
  const shared = { point, proxy, onDone: deletions.reload };
  if (!found.value && !found.error) return html`<${Heading} title="Restore" /><${Loading} />`;
  return html`
    <${Heading} title="Restore" />
    <${Failure} error=${found.error} />
    <${Card} title="1. Select what to restore">
      <div class="bar">
        ${prefix && html`
          <${Switch} title="Scope" options=${{ namespace: 'Kubernetes namespace', keys: 'Key prefix' }} value=${mode}
            onChange=${selected => update({ mode: selected })} />`}
        ${mode === 'namespace'
          ? html`<${NamespaceFields} ...${{ prefixes, namespaces, prefix }} namespace=${form.namespace}
            onChange=${update} />`
          : html`
            <input class="wide" aria-label="Key prefix" placeholder="All keys" key=${place.name}
              defaultValue=${shown(place.name)}
              onChange=${event => (update({ mode }), setPrefix(event.target.value))} />
            ${choice}`}
      </div>
    <//>
    <${Timeline} title="2. Pick a point in time" fields=${place.fields} shadesLater
      selectedMs=${Number(form.at ?? timeOf(point))}
      onSelect=${({ revision, start }) => update({ to: revision, at: start })}>
      <div class="bar shortcuts">
        <label for="point" class="faint">Revision, age or time</label>
        <input id="point" size="16" aria-label="Revision, age or time" placeholder="48212, 10m or 20:34"
          key=${form.to} defaultValue=${form.to}
          onChange=${({ target }) => update({ to: target.value, at: undefined })} />
        ${deletions.value?.filter(isPending).map(group => html`
          <button type="button" aria-pressed=${group === deletion} onClick=${() => pickBefore(group)}>
            Before: ${titleOf(group)} <small>${time(group.first_time_ms)}</small>
          </button>`)}
      </div>
      <${Failure} error=${parsed.error} />
    <//>
    ${deletion
      ? html`<${RestoreDeletion} key=${idOf(deletion)} group=${deletion} place=${place} ...${shared}
        onWiden=${() => update({})} />`
      : form.deletion && deletions.busy ? html`<${Loading} />`
      : form.deletion ? html`
        <${Failure} error=${deletions.error} />
        <${Card} title="3. Review and restore">
          <${Empty}>That deletion is no longer listed. Pick a point in time to see a plan.<//>
        <//>`
      : point && mode === 'keys' ? html`<${RestoreKeys} ...${{ place, fallBackIfDenied }} ...${shared} />`
      : point && form.namespace
        ? html`<${RestoreNamespace} prefix=${prefix} namespace=${form.namespace} ...${shared} />`
      : html`
        <${Card} title="3. Review and restore">
          <${Empty}>
            ${point ? 'Select a namespace' : 'Pick a point in time'} to see the plan. Nothing changes yet.
          <//>
        <//>`}`;
}
