import { html, useEffect, useRef, useState } from './libraries.js';
import { StoreError, escaped, shown, textOfBytes } from './api.js';

/** Runs a task whenever the inputs change, and returns its state. Starting a new run aborts the previous one. */
export function useTask(task, inputs) {
  const [state, setState] = useState({});
  useEffect(() => {
    const stop = new AbortController();
    setState(before => ({ value: before.value, busy: true }));
    task(stop.signal).then(
      value => stop.signal.aborted || setState({ value }),
      error => stop.signal.aborted || setState({ error }),
    );
    return () => stop.abort();
  }, inputs);
  return state;
}

/** Runs a task at a fixed interval while the page is visible. Runs never overlap. */
export function usePolling(seconds, task) {
  useEffect(() => {
    const stop = new AbortController();
    let isRunning = false;
    const run = async () => {
      if (document.hidden || isRunning) return;
      isRunning = true;
      await task(stop.signal).catch(() => {});
      isRunning = false;
    };
    run();
    const timer = setInterval(run, seconds * 1000);
    return () => (stop.abort(), clearInterval(timer));
  }, []);
}

export const Failure = ({ error }) =>
  error && html`<p class="failure" role="alert">${error instanceof StoreError ? error.message : `The store is not responding: ${error.message}`}</p>`;

export const count = number => Number(number ?? 0).toLocaleString();

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (bytes = Number(bytes ?? 0); bytes >= 1024 && unit < units.length - 1; unit++) bytes /= 1024;
  return `${bytes.toLocaleString(undefined, { maximumFractionDigits: 1 })}\u00a0${units[unit]}`;
}

export const plural = (number, one, many = one + 's') => `${count(number)} ${Number(number) === 1 ? one : many}`;

/** Formats a time so that the CLI accepts it. The date is omitted if it is today. */
export function time(milliseconds) {
  if (!Number(milliseconds)) return '';
  const [day, clock] = new Date(Number(milliseconds)).toLocaleString('sv').split(' ');
  return day === new Date().toLocaleDateString('sv') ? clock : `${day} ${clock}`;
}

/** Formats the time that has elapsed since a timestamp. */
export function ago(milliseconds) {
  const seconds = Math.max(0, Math.round((Date.now() - milliseconds) / 1000));
  const [, length, unit] = [[120, 1, 's'], [7200, 60, 'min'], [172800, 3600, 'h'], [Infinity, 86400, 'days']].find(([most]) => seconds < most);
  return `${Math.floor(seconds / length)}\u00a0${unit}\u00a0ago`;
}

const BINARY_SHOWN = 4000;

/** Detects numbers that JSON.parse would round. */
const hasLongNumber = json => /(^|[[{,:\s])-?\d[\d.]{15,}/.test(json);

/** Formats a value for display. JSON is indented, text is unchanged, and binary data is escaped and truncated. */
export function readable(base64) {
  const bytes = atob(base64 ?? '');
  const text = textOfBytes(bytes);
  if (bytes.startsWith('k8s:enc:')) return { text: `Encrypted by the Kubernetes API server, ${size(bytes.length)}`, editable: false };
  if (text === null || text.includes('\0')) {
    const rest = bytes.length - BINARY_SHOWN;
    return { text: escaped(bytes.slice(0, BINARY_SHOWN)) + (rest > 0 ? `\n... and ${plural(rest, 'more byte')}` : ''), editable: false };
  }
  try {
    if (/^\s*[{[]/.test(text) && !hasLongNumber(text)) return { text: JSON.stringify(JSON.parse(text), null, 2), raw: text, editable: true };
  } catch {
    // The value is not valid JSON, so it is shown as text.
  }
  return { text, raw: text, editable: true };
}

/** Computes the longest common subsequence table for two lists of lines. Returns null if the lists are too long. */
function common(old, now) {
  if (old.length * now.length > 1e6) return null;
  const longest = Array.from({ length: old.length + 1 }, () => new Uint32Array(now.length + 1));
  for (let i = old.length - 1; i >= 0; i--)
    for (let j = now.length - 1; j >= 0; j--)
      longest[i][j] = old[i] === now[j] ? longest[i + 1][j + 1] + 1 : Math.max(longest[i + 1][j], longest[i][j + 1]);
  return longest;
}

function compareLines(old, now) {
  const longest = common(old, now);
  if (!longest) return [...old.map(line => ['-', line]), ...now.map(line => ['+', line])];
  const lines = [];
  for (let i = 0, j = 0; i < old.length || j < now.length; )
    if (i < old.length && j < now.length && old[i] === now[j]) lines.push([' ', old[i++], j++]);
    else if (j >= now.length || (i < old.length && longest[i + 1][j] >= longest[i][j + 1])) lines.push(['-', old[i++]]);
    else lines.push(['+', now[j++]]);
  return lines;
}

const NEAR = 2;

/** Shows a line diff of two texts, with unchanged lines only as context around changes. */
export function Difference({ before, after }) {
  const [old, now] = [before, after].map(text => (text === undefined ? [] : text.split('\n')));
  const lines = compareLines(old, now);
  const isNear = at => lines.slice(Math.max(0, at - NEAR), at + NEAR + 1).some(([sign]) => sign !== ' ');
  const shownLines = lines.filter((_, at) => isNear(at));
  return html`<pre class="difference">${shownLines.map(([sign, line]) => html`<div class=${{ '-': 'gone', '+': 'new' }[sign] ?? ''}>${sign} ${line}</div>`)}</pre>`;
}

/** Returns the directory that contains all changed keys, or the key itself if only one changed. */
export function commonDirectory({ changes }) {
  const [first, ...others] = changes.map(change => atob(change.key));
  let common = first;
  for (const key of others) while (!key.startsWith(common)) common = common.slice(0, -1);
  return shown(others.length ? common.slice(0, common.lastIndexOf('/') + 1) : first);
}

export const signs = { CREATED: '+', CHANGED: '~', DELETED: '\u2212' };

const PREVIEW = 200;

/** Returns the start of a text as a single line. */
function preview(text) {
  const line = text.trim().replace(/\s+/g, ' ');
  return line.length > PREVIEW ? line.slice(0, PREVIEW) + '...' : line;
}

/**
 * Returns the first line that differs. The "generation" field is ignored, because Kubernetes increments it on changes.
 */
function firstDifference(before, after) {
  const [old, now] = [before, after].map(text => text.split('\n').filter(line => !/^ *generation:/.test(line)));
  const at = old.findIndex((line, index) => line !== now[index]);
  return at < 0 ? [before, after] : [old[at], now[at] ?? ''];
}

/** Removes apiVersion, kind and metadata from a Kubernetes object, because its key already identifies it. */
const content = text =>
  text.startsWith('apiVersion:') ? text.split(/\n(?=\S)/).filter(part => !/^(apiVersion|kind|metadata):/.test(part)).join(' ') : text;

/** Shows one change with a preview of its values. Expanding it shows the diff. */
export function Change({ change, children }) {
  const value = side => change[side] && readable(change[side].value).text;
  const texts = ['before', 'after'].map(value).filter(text => text !== undefined);
  const values = (texts.length === 2 ? firstDifference(...texts) : texts.map(content)).map(preview);
  return html`
    <details class="change ${change.kind.toLowerCase()}">
      <summary><b title=${change.kind.toLowerCase()}>${signs[change.kind]}</b> <code>${shown(atob(change.key))}</code> <small>${values.join(' \u2192 ')}</small> ${children}</summary>
      <${Difference} before=${value('before')} after=${value('after')} />
    </details>`;
}

/** Shows a line chart of recent values and the latest value as a number. */
export function Chart({ title, values, format = count }) {
  const highest = Math.max(...values, 1e-9);
  const drawn = values.length === 1 ? [...values, ...values] : values;
  const points = drawn.map((value, at) => `${(at * 200) / (drawn.length - 1)},${38 - (value / highest) * 36}`);
  return html`
    <figure>
      <figcaption>${title}<strong>${values.length ? format(values.at(-1)) : '...'}</strong></figcaption>
      <svg viewBox="0 0 200 40" preserveAspectRatio="none" role="img" aria-label="${title}, for up to the last two minutes">
        <polygon points=${`0,40 ${points.join(' ')} 200,40`} />
        <polyline points=${points.join(' ')} />
      </svg>
    </figure>`;
}

/** A modal dialog that closes on Escape and restores the focus. */
export function Dialog({ title, onClose, children }) {
  const dialog = useRef();
  useEffect(() => dialog.current.showModal(), []);
  return html`
    <dialog ref=${dialog} onClose=${onClose} aria-label=${title}>
      <h2>${title}</h2>
      ${children}
    </dialog>`;
}
