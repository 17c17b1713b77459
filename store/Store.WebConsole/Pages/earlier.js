// Continues a list of changes before the member's history, through the backups and their gaps.
import { html as untypedHtml, useState as untypedState } from './libraries.js';
import { collect } from './api.js';
import { PeriodLine, knownPeriod, periodOf, readCoverage, revisionsOf, timesOf } from './coverage.js';
import { Group, idOf, isPending } from './groups.js';
import { Empty, Failure, Loading } from './parts.js';
import { useQuery } from './query.js';

/** @type {(strings: TemplateStringsArray, ...values: unknown[]) => unknown} */
const html = untypedHtml;
/** @type {<T>(initial: T) => [T, (value: T) => void]} */
const useState = /** @type {any} */ (untypedState);

/**
 * @typedef {import('./coverage.js').Period} Period
 * @typedef {{ groups?: object[], searched?: Period, next_revision?: string }} Page
 * @typedef {object} Props
 * @property {object} request An ActivityRequest.
 * @property {string} until The last revision to list.
 * @property {boolean} [isOpen] Whether to read the first page unasked. Reading backups is slow.
 * @property {boolean} [isSummary] Whether to list only the deletions to restore, and only of the first page.
 * @property {number} [version] The page is read again when this changes.
 * @property {object} undo
 * @property {object} place
 */

/**
 * Shows one page, which is followed by the next one. A page is not refreshed when `until` moves on.
 * @param {Props} props
 * @returns {unknown}
 */
export function Earlier({ isOpen = false, ...props }) {
  const { request, until, isSummary, version, undo, place } = props;
  const [isRequested, setIsRequested] = useState(false);
  const reads = isOpen || isRequested;
  /** @param {AbortSignal} signal */
  const read = async signal =>
    reads && collect('history/activity', { ...request, from_backups: true, until_revision: until }, signal);
  const { value, error, busy, reload } = useQuery(read, [JSON.stringify(request), reads, version], 0);
  if (!reads)
    return html`
      <p class="empty"><button type="button" onClick=${() => setIsRequested(true)}>Search earlier backups</button></p>`;
  if (error)
    return html`
      <div class="earlier">
        <p>The backups could not be searched, so the earlier changes are unknown.</p>
        <${Failure} error=${error} />
        <button type="button" onClick=${reload}>Try again</button>
      </div>`;
  if (!value) return html`<${Loading}>Searching backups<//>`;
  const { groups = [], searched, next_revision: next } = /** @type {Page} */ (value);
  const isNetEffect = searched?.kind === 'GAP';
  const heading = isNetEffect ? searched : { ...searched, from_ms: 0, explanation: 'Read from the backups.' };
  const listed = isSummary ? groups.filter(isPending) : groups;
  return html`
    ${searched && html`<div class="earlier"><${PeriodLine} period=${heading} /></div>`}
    ${listed.map(group => html`<${Group} key=${idOf(group)} ...${{ group, undo, place, isNetEffect }} />`)}
    ${searched && listed.length === 0 && html`
      <${Empty}>
        ${isSummary ? 'No key that existed before this gap is missing.'
          : isNetEffect ? 'The matching keys are the same before and after this gap.'
          : `No matching changes in ${revisionsOf(searched)}.`}
      <//>`}
    ${busy && html`<${Loading}>Searching backups<//>`}
    ${!isSummary && (next ? html`<${Earlier} ...${props} key=${next} until=${next} />`
      : html`<${Empty}>The searchable backups end here.<//>`)}`;
}

/**
 * Shows what is known about a key that has no change in the member's history.
 * @param {{ place: { name: string, fields: object }, undo: object }} props
 */
export function AbsentKey({ place, undo }) {
  /** @param {AbortSignal} signal */
  const read = async signal => ({ coverage: await readCoverage(place.fields, signal) });
  const { value, error } = useQuery(read, [place.name], 0);
  if (!value) return error ? html`<${Failure} error=${error} />` : html`<${Loading} />`;
  const { coverage } = value;
  const known = knownPeriod(coverage);
  const unknown = coverage?.periods?.find((/** @type {Period} */ period) => !period.kind);
  const absence = periodOf(coverage, 'LAG') ? 'This member does not have this key' : 'This key does not exist';
  return html`
    <p class="faint">
      ${absence}${known && `, and has no change${known}`}.
      ${unknown && ` Whether it existed ${timesOf(unknown)} is unknown. ${unknown.explanation}`}
    </p>
    ${coverage?.backup_revision && html`
      <div class="list">
        <${Earlier} isOpen request=${{ ...place.fields, with_heartbeats: true }} until=${coverage.backup_revision}
          ...${{ undo, place }} />
      </div>`}`;
}
