// Lists all rows of a plan, one page at a time, and lets the user deselect them.
import { html as untypedHtml, useState as untypedState } from './libraries.js';
import { count } from './format.js';
import { Empty, Filter } from './parts.js';

/** @type {(strings: TemplateStringsArray, ...values: unknown[]) => unknown} */
const html = untypedHtml;
/** @type {<T>(initial: T) => [T, (value: T) => void]} */
const useState = /** @type {any} */ (untypedState);

const PAGE = 200;
const MAX_ROWS_WITHOUT_FILTER = 10;

/**
 * @template {{ key: string }} Row
 * @param {object} props
 * @param {Row[]} props.rows
 * @param {(row: Row) => string} props.nameOf The text that labels a row, and that the filter searches.
 * @param {(row: Row) => unknown} props.render
 * @param {Set<string>} [props.excluded] The keys of the deselected rows.
 * @param {(excluded: Set<string>) => void} [props.onChange] Without it, the selection cannot be changed.
 * @param {unknown} [props.children] Further content of the list.
 */
export function PlanRows({ rows, nameOf, render, excluded = new Set(), onChange, children }) {
  const [{ text, start }, setView] = useState({ text: '', start: 0 });
  const matching = text ? rows.filter(row => nameOf(row).toLowerCase().includes(text.toLowerCase())) : rows;
  const first = start < matching.length ? start : 0;
  const end = Math.min(first + PAGE, matching.length);
  const isEditable = onChange && (rows.length > 1 || excluded.size > 0);
  /** @type {(changed: Row[], isSelected: boolean) => void} */
  const select = (changed, isSelected) => {
    const keys = new Set(changed.map(row => row.key));
    onChange?.(isSelected ? excluded.difference(keys) : excluded.union(keys));
  };
  /** @param {string} value */
  const filter = value => setView({ text: value, start: 0 });
  /** @type {(label: string, to: number) => unknown} */
  const turn = (label, to) => html`
    <button type="button" disabled=${to < 0 || to >= matching.length} onClick=${() => setView({ text, start: to })}>
      ${label}
    </button>`;
  /** @param {Row} row */
  const line = row => html`
    <div class="plan-row" key=${row.key}>
      ${isEditable && html`
        <input type="checkbox" aria-label=${`Include ${nameOf(row)}`} checked=${!excluded.has(row.key)}
          onChange=${() => select([row], excluded.has(row.key))} />`}
      ${render(row)}
    </div>`;
  return html`
    ${rows.length > MAX_ROWS_WITHOUT_FILTER && html`
      <div class="bar plan-tools">
        <${Filter} kind="wide" title="Find in the plan" value=${text} onChange=${filter} />
        ${isEditable && html`
          <button type="button" onClick=${() => select(matching, true)}>Select ${text ? 'matches' : 'all'}</button>
          <button type="button" onClick=${() => select(matching, false)}>Deselect ${text ? 'matches' : 'all'}</button>`}
        ${matching.length > PAGE && html`
          <span class="bar">
            <small role="status">${count(first + 1)} to ${count(end)} of ${count(matching.length)}</small>
            ${turn('Previous', first - PAGE)}${turn('Next', first + PAGE)}
          </span>`}
      </div>`}
    <div class="list">
      ${matching.slice(first, end).map(line)}
      ${end < matching.length && html`<${Empty}>And ${count(matching.length - end)} more on the next pages.<//>`}
      ${text && matching.length === 0 && html`<${Empty}>Nothing in the plan matches.<//>`}
      ${children}
    </div>`;
}
