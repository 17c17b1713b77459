// Shows the change of one key. Values are always requested with `yaml`, so the member masks Secret data.
import { html, useState } from './libraries.js';
import { collect } from './api.js';
import { shown } from './bytes.js';
import { ChangeDiff } from './diff.js';
import { Badge, Disclosure, Failure, Loading } from './parts.js';
import { useQuery } from './query.js';

const LEVELS = { CREATED: 'ok', CHANGED: 'warning', DELETED: 'critical' };
const PLANNED = { CREATED: 'create', CHANGED: 'change', DELETED: 'delete' };

export const ChangeBadge = ({ kind, isPlanned }) =>
  html`<${Badge} level=${LEVELS[kind]}>${isPlanned ? PLANNED[kind] : kind.toLowerCase()}<//>`;

export const Reveal = ({ isRevealed, onChange }) => html`
  <p class="bar faint">
    ${isRevealed ? 'Secret data is visible.' : 'Secret data is masked.'}
    <button type="button" onClick=${() => onChange(!isRevealed)}>${isRevealed ? 'Hide' : 'Reveal'}</button>
  </p>`;

/**
 * Shows how a key differs between the revisions `from` and `to`, and loads the change unless it is passed in. Secret
 * data can be revealed only if the revisions are known, and is masked again when the component is removed.
 */
export function KeyDiff({ name, from, to, change: known }) {
  const [reveal, setReveal] = useState(false);
  const request = { key: name, from: { revision: from }, to: { revision: to }, yaml: true, reveal };
  const needsRequest = !known || reveal;
  const { value, error, busy } = useQuery(
    async signal => needsRequest && ((await collect('history/difference', request, signal)).changes?.[0] ?? {}),
    [name, from, to, reveal],
  );
  const change = needsRequest ? !busy && value : known;
  return html`
    <${Failure} error=${error} />
    ${known?.undo_obstacle && known.kind !== 'CREATED' && html`<p class="faint">${known.undo_obstacle}</p>`}
    ${from && (reveal || change?.masked) && html`<${Reveal} isRevealed=${reveal} onChange=${setReveal} />`}
    ${change ? html`<${ChangeDiff} change=${change} />`
      : !error && html`<${Loading} />`}`;
}

export const Change = ({ change, from, to, action }) => html`
  <${Disclosure} kind="change" action=${action}
    summary=${html`
      <${ChangeBadge} kind=${change.kind} /><code>${shown(atob(change.key))}</code>`}>
    <${KeyDiff} name=${change.key} ...${{ change, from, to }} />
  <//>`;
