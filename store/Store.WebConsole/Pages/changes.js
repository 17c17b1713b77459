import { html, useState } from './libraries.js';
import { collect } from './api.js';
import { shown } from './bytes.js';
import { time } from './format.js';
import { Group, idOf } from './groups.js';
import { Card, Check, Empty, Failure, Filter, Heading, Loading, Notice, Switch, link } from './parts.js';
import { useQuery } from './query.js';
import { useReadableRange } from './ranges.js';
import { Revisions } from './revisions.js';
import { Timeline } from './timeline.js';
import { useUndo } from './undo.js';

async function read(request, until, pages, signal) {
  const found = { groups: [], next: until };
  for (let page = 0; page < pages && (page === 0 || found.next); page++) {
    const response = await collect('history/activity', { ...request, until_revision: found.next }, signal);
    found.groups.push(...(response.groups ?? []));
    found.next = response.next_revision;
    found.requiredRole = response.required_role;
  }
  return found;
}

function Groups({ place, fallBackIfDenied, deletionsOnly, withHeartbeats, namespace, until, proxy }) {
  const [pages, setPages] = useState(1);
  const request = { ...place.fields, namespace, deletions_only: deletionsOnly, with_heartbeats: withHeartbeats };
  const { value, error, busy, reload } = useQuery(
    signal => read(request, until, pages, signal).catch(fallBackIfDenied),
    [place, namespace, deletionsOnly, withHeartbeats, until, pages],
    5,
  );
  const undo = useUndo(proxy, reload);
  return html`
    ${undo.view}
    <${Failure} error=${error} />
    <${Card} flush>
      ${value?.groups.map(group => html`<${Group} key=${idOf(group)} ...${{ group, undo, place }} />`)}
      ${!value?.groups.length && (busy ? html`<${Loading} />` : html`<${Empty}>No matching changes.<//>`)}
    <//>
    ${value?.next && html`<button type="button" onClick=${() => setPages(pages + 1)}>Show earlier changes</button>`}
    ${value?.requiredRole && !value.next && html`
      <${Notice}>Reading earlier changes requires the role <code>${value.requiredRole}</code>.<//>`}`;
}

/** Shows the history of a key range as a timeline, and as groups or single revisions. */
export function Changes({ path, parameters, user, proxy }) {
  const { place, setPrefix, fallBackIfDenied, choice } = useReadableRange(user, path, parameters.only === 'key');
  const [view, setView] = useState(parameters.view === 'revisions' ? 'revisions' : 'groups');
  const [namespace, setNamespace] = useState(parameters.namespace ?? '');
  const [deletionsOnly, setDeletionsOnly] = useState(false);
  const [withHeartbeats, setWithHeartbeats] = useState(false);
  const [picked, setPicked] = useState(null);
  const isGrouped = view === 'groups';
  const filters = { place, fallBackIfDenied, deletionsOnly, withHeartbeats, namespace, until: picked?.lastRevision };
  return html`
    <${Heading} title="Changes">
      <${Switch} title="View" options=${{ groups: 'Grouped', revisions: 'Every write' }}
        value=${view} onChange=${setView} />
    <//>
    <div class="bar">
      <${Filter} kind="wide" title="Key prefix" value=${shown(place.name)} onChange=${setPrefix} />
      ${choice}
      ${isGrouped && html`
        <${Filter} title="Kubernetes namespace" value=${namespace} onChange=${text => setNamespace(text.trim())} />`}
      <${Check} value=${deletionsOnly} onChange=${setDeletionsOnly}>Deletions only<//>
      <${Check} value=${withHeartbeats} onChange=${setWithHeartbeats}>Show heartbeats<//>
    </div>
    <${Timeline} title="Timeline" fields=${place.fields} withHeartbeats=${withHeartbeats}
      selectedMs=${picked?.start} onSelect=${setPicked}>
      ${picked && html`
        <div class="actions">
          <span>Showing changes up to <strong>${time(picked.end)}</strong></span>
          <button type="button" onClick=${() => setPicked(null)}>Show latest</button>
          <a class="button main"
            href=${link('restore', place.name, { namespace, to: picked.revision, at: picked.start })}>
            Restore to ${time(picked.start)}
          </a>
        </div>`}
    <//>
    <${isGrouped ? Groups : Revisions} ...${filters} proxy=${proxy} />`;
}
