// Shows what the member knows about each period of the past.
import { html as untypedHtml } from './libraries.js';
import { collect } from './api.js';
import { count, time } from './format.js';
import { Badge } from './parts.js';

/** @type {(strings: TemplateStringsArray, ...values: unknown[]) => unknown} */
const html = untypedHtml;

/**
 * @typedef {{ from_ms?: string | number, until_ms?: string | number }} Times
 * @typedef {Times & { kind?: string, first_revision?: string, last_revision?: string, explanation?: string }} Period
 * @typedef {{ periods?: Period[], backup_revision?: string, follows_gap?: boolean }} Coverage A member of version 0.1.0
 *   reports none.
 */

/** @type {Record<string, [string, string]>} */
const BADGES = {
  UNAVAILABLE: ['', 'unknown'],
  BACKUPS: ['info', 'backups'],
  GAP: ['warning', 'gap'],
  EARLIER_SET: ['warning', 'restore'],
  UNDATED: ['', 'no times'],
  HISTORY: ['ok', 'history'],
  LAG: ['warning', 'pending'],
};

/** @type {(period: Times) => string} */
export const timesOf = ({ from_ms: from, until_ms: until }) =>
  from && until ? `from ${time(from)} to ${time(until)}`
  : from ? `since ${time(from)}`
  : until ? `before ${time(until)}`
  : '';

/** @type {(period: Period) => string} */
export const revisionsOf = ({ first_revision: first, last_revision: last }) =>
  (last ? `revisions ${count(first)} to ${count(last)}` : '');

/** @type {(coverage: Coverage | undefined, kind: string) => Period | undefined} */
export const periodOf = (coverage, kind) => coverage?.periods?.findLast(period => period.kind === kind);

/**
 * Returns the words that limit a statement such as "No matching changes" to the period for which it is known.
 * @param {Coverage} [coverage]
 */
export function knownPeriod(coverage) {
  const retained = periodOf(coverage, 'HISTORY');
  if (!retained) return " in this member's history";
  return coverage?.periods?.length === 1 ? '' : ` ${timesOf(retained)}`;
}

/**
 * Reads the coverage of a range. The timeline starts now, so the member scans nothing.
 * @type {(fields: object, signal: AbortSignal) => Promise<Coverage | undefined>}
 */
export const readCoverage = async (fields, signal) =>
  /** @type {{ coverage?: Coverage }} */ (await collect('history/timeline', { ...fields, since: {} }, signal)).coverage;

/** @param {{ period: Period }} props */
export function PeriodLine({ period }) {
  const [level, label] = BADGES[period.kind ?? 'UNAVAILABLE'] ?? BADGES.UNAVAILABLE;
  const extent = [timesOf(period), revisionsOf(period)].filter(part => part).join(', ');
  return html`
    <div class="period">
      <${Badge} level=${level}>${label}<//>
      <span>${extent && html`<strong>${extent}:</strong> `}<span class="faint">${period.explanation}</span></span>
    </div>`;
}

/**
 * Lists the periods, newest first, unless the member's history is all there is.
 * @param {{ coverage?: Coverage }} props
 */
export function Periods({ coverage }) {
  const { periods = [] } = coverage ?? {};
  if (!coverage)
    return html`
      <p class="periods faint">This member's version does not report gaps, or which changes only the backups have.</p>`;
  return periods.length > 1 && html`
    <div class="periods" role="group" aria-label="Periods">
      ${periods.toReversed().map(period => html`<${PeriodLine} period=${period} />`)}
    </div>`;
}
