import { html, structuredPatch, useMemo, useState } from './libraries.js';
import { comparable } from './content.js';
import { plural } from './format.js';
import { Marked } from './invisible.js';

const CONTEXT = 3;
const SHOWN = 400;
/** Bounds the time that a comparison takes. With more edits, everything from the first to the last is one change. */
const MAX_EDITS = 1000;
/** A longer line is shown in part, starting `LINE_CONTEXT` characters before its first difference. */
const LINE_SHOWN = 600;
const LINE_CONTEXT = 60;

/** Each line keeps its line feed, so a last line without one differs from the same line with one. */
const linesOf = text => text?.match(/[^\n]*\n|[^\n]+/g) ?? [];

function commonStart(a, b) {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

/** Returns one hunk in which all lines between the common start and the common end are replaced. */
function replacementOf(before, after) {
  const [old, now] = [linesOf(before), linesOf(after)];
  const start = commonStart(old, now);
  const end = commonStart(old.slice(start).reverse(), now.slice(start).reverse());
  const signed = (sign, lines) => lines.slice(start, lines.length - end).map(line => sign + line.replace(/\n$/, ''));
  return { oldStart: start + 1, newStart: start + 1, lines: [...signed('-', old), ...signed('+', now)] };
}

function hunksOf(before, after) {
  const options = { context: CONTEXT, maxEditLength: MAX_EDITS };
  const patch = before !== undefined && after !== undefined && structuredPatch('', '', before, after, '', '', options);
  return patch ? patch.hunks : [replacementOf(before, after)];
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
  return withChangedParts(rows);
}

/** Records in both rows the part of their text between what they have in common at the start and at the end. */
function markChangedParts(removed, added) {
  const [a, b] = [removed.text, added.text];
  let [start, end] = [commonStart(a, b), 0];
  while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) end++;
  // Neither boundary may split a surrogate pair.
  if (!a.slice(0, start).isWellFormed()) start--;
  if (!a.slice(a.length - end).isWellFormed()) end--;
  for (const row of [removed, added]) row.changed = [start, row.text.length - end];
}

/** Pairs the removed lines of each change with its added lines. */
function withChangedParts(rows) {
  let [removed, paired] = [[], 0];
  for (const row of rows) {
    if (row.kind === 'removed') removed.push(row);
    else if (row.kind !== 'added') [removed, paired] = [[], 0];
    else if (paired < removed.length) markChangedParts(removed[paired++], row);
  }
  return rows;
}

function Line({ text, changed: [from, to] = [0, 0] }) {
  const [length, setLength] = useState(LINE_SHOWN);
  const start = Math.max(0, Math.min(from - LINE_CONTEXT * (length / LINE_SHOWN), text.length - length));
  const end = start + length;
  const part = (first, last) => html`<${Marked} text=${text.slice(Math.max(first, start), Math.min(last, end))} />`;
  const omitted = characters => characters > 0 && html`
    <button type="button" class="quiet" onClick=${() => setLength(length * 10)}>
      ${plural(characters, 'more character')}
    </button>`;
  const isPartlyChanged = from < to && to - from < text.length;
  return html`<span>
    ${omitted(start)}
    ${isPartlyChanged ? html`${part(0, from)}<mark>${part(from, to)}</mark>${part(to, end)}` : part(start, end)}
    ${omitted(text.length - end)}
  </span>`;
}

/** Shows a unified line diff. A side that is undefined does not exist. */
export function Diff({ before, after }) {
  const rows = useMemo(() => rowsOf(hunksOf(before, after)), [before, after]);
  const [limit, setLimit] = useState(SHOWN);
  if (before === after) return html`<p class="faint">The content is unchanged.</p>`;
  if (rows.length === 0) return html`<p class="faint">The value is empty.</p>`;
  const changesLastBreak = !!before && !!after && before.endsWith('\n') !== after.endsWith('\n');
  return html`
    <div class="diff">
      ${rows.slice(0, limit).map(({ kind, sign, text, old, now, changed }) => html`
        <div class=${kind}>
          <i aria-hidden="true">${old}</i><i aria-hidden="true">${now}</i><b>${sign}</b>
          <${Line} ...${{ text, changed }} />
        </div>`)}
      ${rows.length > limit && html`
        <button type="button" class="quiet" onClick=${() => setLimit(limit * 5)}>
          Show more (${plural(rows.length - limit, 'line')} left)
        </button>`}
    </div>
    ${changesLastBreak && html`
      <p class="faint">The line break at the end was ${after.endsWith('\n') ? 'added' : 'removed'}.</p>`}`;
}

/** Compares the bytes of two values. With `hasHiddenDifference`, they are the equal YAML of values that differ. */
export function ValueDiff({ before, after, hasHiddenDifference }) {
  const { texts, isIndented } = useMemo(() => comparable(before, after), [before, after]);
  if (texts[0] === texts[1] && (hasHiddenDifference || before !== after))
    return html`
      <p class="faint">
        The stored value changed, but only in data that is not shown, such as encrypted data or managedFields.
      </p>`;
  return html`
    <${Diff} before=${texts[0]} after=${texts[1]} />
    ${isIndented && before !== after && html`<p class="faint">The JSON is stored on one line, and indented here.</p>`}`;
}

/** Shows a Change of the history service. */
export function ChangeDiff({ change: { before, after, has_hidden_difference: hasHiddenDifference } }) {
  const bytesOf = side => side && atob(side.value ?? '');
  return html`<${ValueDiff} before=${bytesOf(before)} after=${bytesOf(after)} ...${{ hasHiddenDifference }} />`;
}
