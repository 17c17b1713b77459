import { html, useState } from './libraries.js';
import { updateAddress } from './address.js';
import { collect } from './api.js';
import { shown } from './bytes.js';
import { PeriodLine, knownPeriod } from './coverage.js';
import { Earlier } from './earlier.js';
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
    found.coverage = response.coverage;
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
  const [restores, setRestores] = useState(0);
  const undo = useUndo(proxy, () => (reload(), setRestores(before => before + 1)));
  const { groups = [], next, requiredRole, coverage } = value ?? {};
  // The backups are read again when a group has left the member's history, so that none is missing from both lists.
  const version = `${restores} ${groups.at(-1)?.restore_revision}`;
  const known = until ? " in this member's history up to then" : knownPeriod(coverage);
  const unread = coverage?.backup_revision ? [] : coverage?.periods?.filter(({ kind }) => !kind || kind === 'GAP');
  return html`
    ${undo.view}
    <${Failure} error=${error} />
    <${Card} flush>
      ${groups.map(group => html`<${Group} key=${idOf(group)} ...${{ group, undo, place }} />`)}
      ${groups.length === 0 && (busy ? html`<${Loading} />`
        : value && !error && html`<${Empty}>No matching changes${known}.<//>`)}
      ${!next && coverage?.backup_revision && html`
        <${Earlier} key=${JSON.stringify(request)} ...${{ request, version, undo, place }}
          until=${coverage.backup_revision} isOpen=${groups.length === 0 || coverage.follows_gap} />`}
      ${!next && unread?.toReversed().map(period => html`
        <div class="earlier"><${PeriodLine} period=${period} /></div>`)}
    <//>
    ${next && html`<button type="button" onClick=${() => setPages(pages + 1)}>Show earlier changes</button>`}
    ${requiredRole && !next && !coverage && html`
      <${Notice}>Reading earlier changes requires the role <code>${requiredRole}</code>.<//>`}`;
}

/** Shows the history of a key range as a timeline, and as groups or single revisions. */
export function Changes({ path, parameters, user, proxy }) {
  const { place, setPrefix, fallBackIfDenied, choice } = useReadableRange(user, path, parameters.only === 'key');
  const { namespace = '', until, start, end, revision } = parameters;
  const [deletionsOnly, withHeartbeats] = [!!parameters.deletions, !!parameters.heartbeats];
  const isGrouped = parameters.view !== 'revisions';
  const pick = ({ lastRevision, start, end, revision } = {}) =>
    updateAddress({ until: lastRevision, start, end, revision });
  const filters = { place, fallBackIfDenied, deletionsOnly, withHeartbeats, namespace, until };
  return html`
    <${Heading} title="Changes">
      <${Switch} title="View" options=${{ groups: 'Grouped', revisions: 'Every write' }}
        value=${isGrouped ? 'groups' : 'revisions'} onChange=${view => updateAddress({ view })} />
    <//>
    <div class="bar">
      <${Filter} kind="wide" title="Key prefix" value=${shown(place.name)} onChange=${setPrefix} />
      ${choice}
      ${isGrouped && html`
        <${Filter} title="Kubernetes namespace" value=${namespace}
          onChange=${text => updateAddress({ namespace: text.trim() })} />`}
      <${Check} value=${deletionsOnly} onChange=${deletions => updateAddress({ deletions })}>Deletions only<//>
      <${Check} value=${withHeartbeats} onChange=${heartbeats => updateAddress({ heartbeats })}>Show heartbeats<//>
    </div>
    <${Timeline} title="Timeline" fields=${place.fields} withHeartbeats=${withHeartbeats}
      selectedMs=${Number(start)} onSelect=${pick}>
      ${until && html`
        <div class="actions">
          <span>Showing changes up to <strong>${time(end) || `revision ${until}`}</strong></span>
          <button type="button" onClick=${() => pick()}>Show latest</button>
          ${revision && html`
            <a class="button main" href=${link('restore', place.name, { namespace, to: revision, at: start })}>
              Restore to ${time(start)}
            </a>`}
        </div>`}
    <//>
    <${isGrouped ? Groups : Revisions} ...${filters} proxy=${proxy} />`;
}
