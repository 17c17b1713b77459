import { html, useState } from './libraries.js';
import { collect } from './api.js';
import { Change } from './change.js';
import { count, plural, time } from './format.js';
import { Card, Empty, Failure, Loading } from './parts.js';
import { mayChange } from './permissions.js';
import { useQuery } from './query.js';
import { useUndo } from './undo.js';

const PAGE = 100;
/** The number of changes shown per revision, which keeps the deletion of a large prefix to a few lines. */
const SHOWN = 5;

/** A page that has fewer than `MIN_LISTED` changes besides hidden heartbeats is extended by further requests. */
const MIN_LISTED = 10;
const MAX_REQUESTS_PER_PAGE = 5;

async function read(request, until, pages, isListed, signal) {
  const found = { changes: [], more: true };
  const needsMore = sent => sent < pages
    || (sent < pages * MAX_REQUESTS_PER_PAGE && found.changes.filter(isListed).length < pages * MIN_LISTED);
  for (let sent = 0; found.more && needsMore(sent); sent++) {
    const before = found.changes.at(-1)?.position ?? (until && { revision: Number(until) + 1 });
    const { changes = [], more } = await collect('history/changes', { ...request, limit: PAGE, before }, signal);
    found.changes.push(...changes);
    found.more = more;
  }
  return found;
}

/** Shows the changes of one revision together, because they are undone together. */
function Revision({ changes, isTruncated, undo, place }) {
  const [isOpen, setIsOpen] = useState(false);
  const { position: { revision }, time_ms: written } = changes[0];
  const hidden = isOpen ? 0 : Math.max(0, changes.length - SHOWN);
  const from = String(revision - 1);
  const canUndo = changes.every(({ key, kubernetes }) => !kubernetes && mayChange({ key }))
    && changes.some(change => !change.undo_obstacle);
  return html`
    <div class="revision">
      <div class="bar">
        <strong>Revision ${count(revision)}</strong>
        <small>
          ${time(written)}
          ${changes.length > SHOWN && `, ${plural(changes.length, 'key')}${isTruncated ? ' and more' : ''}`}
        </small>
        ${canUndo && html`
          <button type="button" class="end" onClick=${() => undo.revert([revision], place)}>Undo</button>`}
      </div>
      ${changes.slice(0, changes.length - hidden).map(change => html`
        <${Change} key=${change.key} change=${change} from=${from} to=${revision}
          action=${change.kubernetes && undo.button(change, from)} />`)}
      ${hidden > 0 && html`
        <button type="button" class="quiet" onClick=${() => setIsOpen(true)}>Show ${count(hidden)} more</button>`}
    </div>`;
}

/** Lists every write, newest first. Unlike the grouped view, it can search the backups. */
export function Revisions({ place, fallBackIfDenied, deletionsOnly, withHeartbeats, until, proxy }) {
  const [pages, setPages] = useState(1);
  const [older, setOlder] = useState(false);
  const request = { ...place.fields, deletions_only: deletionsOnly, with_backups: older, yaml: true };
  const isListed = change => withHeartbeats || !change.heartbeat;
  // Reading backups is slow, so the list is not refreshed while it includes them.
  const { value, error, busy, reload } = useQuery(
    signal => read(request, until, pages, isListed, signal).catch(fallBackIfDenied),
    [place, deletionsOnly, withHeartbeats, until, pages, older],
    older ? 0 : 3,
  );
  const undo = useUndo(proxy, reload);
  const all = [...Map.groupBy(value?.changes ?? [], change => change.position.revision)];
  const revisions = all.filter(([, changes]) => changes.some(isListed));
  return html`
    ${undo.view}
    <${Failure} error=${error} />
    <${Card} flush>
      ${revisions.map(([revision, changes]) => html`
        <${Revision} key=${revision} ...${{ changes, undo, place }}
          isTruncated=${value.more && revision === all.at(-1)[0]} />`)}
      ${!busy && all.length === 0 && html`
        <${Empty}>No changes in this member's history${older && ' or in the latest backups'}.<//>`}
      ${all.length > revisions.length && html`
        <${Empty}>${plural(all.length - revisions.length, 'heartbeat')} hidden.<//>`}
      ${busy && html`<${Loading}>${older ? 'Searching backups' : 'Loading'}<//>`}
    <//>
    ${value?.more && html`<button type="button" onClick=${() => setPages(pages + 1)}>Show earlier changes</button>`}
    ${value && !value.more && !older && html`
      <button type="button" onClick=${() => setOlder(true)}>Search backups for earlier changes</button>`}`;
}
