// A list of keys that renders only its visible rows, and loads more as the user moves toward its end.
import { html, useEffect, useLayoutEffect, useRef, useState } from './libraries.js';
import { shownBelow } from './bytes.js';
import { count } from './format.js';
import { MAX_DELETED, childrenOf, countBelow, matchesOf } from './key-rows.js';
import { Empty, Failure, Loading } from './parts.js';
import { useQuery } from './query.js';

/** @typedef {import('./key-rows.js').Row} Row */
/** @typedef {import('./permissions.js').Span} Span */
/** @typedef {{ prefix: string, search: string, withDeleted: boolean, readable: Span[] }} Listing */

/** The height of a row in pixels, as in pages.css. */
const ROW = 32;
const EXTRA_ROWS = 5;

/** @param {{ prefix: string, readable: Span[] }} properties */
function Count({ prefix, readable }) {
  /** @param {AbortSignal} signal */
  const read = signal => countBelow(prefix, readable, signal);
  const { value } = useQuery(read, [prefix], 0);
  return html`<small>${value === undefined ? '' : count(value)}</small>`;
}

/**
 * Reads batches until there are more rows than `needed`.
 * @param {Listing} listing
 * @param {number} needed
 * @returns {{ rows: Row[], isDone?: boolean, lacksDeleted?: boolean, error?: Error }}
 */
function useRows({ prefix, search, withDeleted, readable }, needed) {
  const [state, setState] = useState({ rows: [] });
  const [stop] = useState(() => new AbortController());
  const [batches] = useState(() => (search
    ? matchesOf(prefix, search, withDeleted, stop.signal)
    : childrenOf(prefix, readable, withDeleted, stop.signal)));
  const continued = useRef(null);
  useEffect(() => () => stop.abort(), []);
  useEffect(() => {
    if (state.isDone || state.error || state.rows.length > needed || continued.current === state) return;
    continued.current = state;
    batches.next().then(
      (/** @type {IteratorResult<import('./key-rows.js').Batch>} */ { value, done }) =>
        setState(done ? { ...state, isDone: true } : { ...value, rows: state.rows.concat(value.rows) }),
      (/** @type {Error} */ error) => setState({ ...state, error }),
    );
  }, [state, needed]);
  return state;
}

/**
 * The list is one stop for the Tab key, and the arrow keys move within it. Mount it again for another listing.
 * @param {Listing & { selected: string | null, takesFocus: boolean, onOpen: (row: Row) => void }} properties
 */
export function KeyList({ selected, takesFocus, onOpen, ...listing }) {
  const [top, setTop] = useState(0);
  const [active, setActive] = useState(0);
  const list = useRef(null);
  const needsFocus = useRef(takesFocus);
  const visible = Math.ceil((list.current?.clientHeight ?? innerHeight) / ROW);
  const first = Math.max(0, Math.floor(top / ROW) - EXTRA_ROWS);
  const last = Math.max(Math.floor(top / ROW), active) + visible + EXTRA_ROWS;
  const { rows, isDone, lacksDeleted, error } = useRows(listing, last);
  const { prefix, search, readable } = listing;

  // The focus must have moved before the next key press.
  useLayoutEffect(() => {
    if (!needsFocus.current || rows.length === 0) return;
    needsFocus.current = false;
    list.current.querySelector('[tabindex="0"]').focus();
  }, [active, rows]);

  /** @param {KeyboardEvent} event */
  const move = event => {
    /** @type {Record<string, number>} */
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: visible, PageUp: -visible, End: Infinity, Home: -Infinity };
    if (!(event.key in steps)) return;
    event.preventDefault();
    setActive((/** @type {number} */ before) => {
      const next = Math.max(0, Math.min(rows.length - 1, before + steps[event.key]));
      needsFocus.current ||= next !== before;
      return next;
    });
  };

  /** @param {number} at */
  const rowAt = at => {
    const row = rows[at];
    const name = shownBelow(prefix, row.key) || '(key equal to this prefix)';
    return html`
      <button type="button" key=${row.key} style=${{ top: `${at * ROW}px` }} tabindex=${at === active ? 0 : -1}
        title=${name} aria-current=${!row.isDirectory && row.key === selected}
        onClick=${() => (setActive(at), onOpen(row))}>
        <code>${name}</code>
        ${row.isDeleted ? html`<small class="bad">deleted</small>`
          : row.isDirectory && html`<${Count} prefix=${row.key} readable=${readable} />`}
      </button>`;
  };
  // The active row stays in the document when it is scrolled out of view, so that it keeps the focus.
  const inView = Array.from({ length: visible + 2 * EXTRA_ROWS }, (_, at) => first + at);
  const rendered = [...new Set([...inView, active])].filter(at => at < rows.length).sort((a, b) => a - b);

  return html`
    <${Failure} error=${error} />
    ${lacksDeleted && html`
      <p class="list-note faint">Only the latest ${count(MAX_DELETED)} deletions are listed. A search finds all.</p>`}
    <div class="rows" ref=${list} onKeyDown=${move} onScroll=${() => setTop(list.current.scrollTop)}>
      <div style=${{ height: `${rows.length * ROW}px` }}>${rendered.map(rowAt)}</div>
      ${!isDone && !error && rows.length <= last && html`<${Loading}>${search ? 'Searching' : 'Loading'}<//>`}
      ${isDone && rows.length === 0 && html`
        <${Empty}>${search ? 'No key under this prefix has that text in its name.' : 'No keys found.'}<//>`}
    </div>`;
}
