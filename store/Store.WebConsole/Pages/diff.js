import { html, structuredPatch, useMemo, useState } from './libraries.js';
import { plural } from './format.js';

const CONTEXT = 3;
const SHOWN = 400;
/** Bounds the time that a comparison takes. Texts that differ in more lines are shown as entirely replaced. */
const MAX_EDITS = 2000;

const linesOf = text => (text === undefined ? [] : text.replace(/\n$/, '').split('\n'));

function hunksOf(before, after) {
  const options = { context: CONTEXT, maxEditLength: MAX_EDITS };
  const patch = before !== undefined && after !== undefined && structuredPatch('', '', before, after, '', '', options);
  if (patch) return patch.hunks;
  const lines = [...linesOf(before).map(line => `-${line}`), ...linesOf(after).map(line => `+${line}`)];
  return [{ oldStart: 1, newStart: 1, lines }];
}

/** Numbers the lines of each hunk, and inserts a row for the unchanged lines between hunks. */
function rowsOf(hunks) {
  const rows = [];
  let [old, now] = [1, 1];
  for (const { oldStart, newStart, lines } of hunks) {
    if (oldStart > old) rows.push({ kind: 'gap', text: plural(oldStart - old, 'unchanged line') });
    [old, now] = [oldStart, newStart];
    for (const line of lines) {
      const [sign, text] = [line[0], line.slice(1)];
      if (sign === '+') rows.push({ kind: 'added', sign, text, now: now++ });
      else if (sign === '-') rows.push({ kind: 'removed', sign, text, old: old++ });
      else if (sign === ' ') rows.push({ kind: 'context', text, old: old++, now: now++ });
    }
  }
  return rows;
}

/** Shows a unified line diff. A side that is undefined does not exist. */
export function Diff({ before, after }) {
  const rows = useMemo(() => rowsOf(hunksOf(before, after)), [before, after]);
  const [limit, setLimit] = useState(SHOWN);
  if (rows.length === 0) return html`<p class="faint">The content is unchanged.</p>`;
  return html`
    <div class="diff">
      ${rows.slice(0, limit).map(({ kind, sign, text, old, now }) => html`
        <div class=${kind}>
          <i aria-hidden="true">${old}</i><i aria-hidden="true">${now}</i><b>${sign}</b><span>${text}</span>
        </div>`)}
      ${rows.length > limit && html`
        <button type="button" class="quiet" onClick=${() => setLimit(limit * 5)}>
          Show more (${plural(rows.length - limit, 'line')} left)
        </button>`}
    </div>`;
}
