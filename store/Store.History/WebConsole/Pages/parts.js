import { html, useEffect, useRef, useState } from './preact.js';
import { Refusal, escaped, shown, textOfBytes } from './api.js';

/** Runs a task when the inputs change, and tells what came of it. A later run ends the one before. */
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

/** Runs a task every few seconds for as long as the page is looked at. It is not begun again before it has ended. */
export function useEvery(seconds, task) {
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
  error && html`<p class="failure" role="alert">${error instanceof Refusal ? error.message : `The store does not answer: ${error.message}`}</p>`;

export const count = number => Number(number ?? 0).toLocaleString();

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (bytes = Number(bytes ?? 0); bytes >= 1024 && unit < units.length - 1; unit++) bytes /= 1024;
  return `${bytes.toLocaleString(undefined, { maximumFractionDigits: 1 })}\u00a0${units[unit]}`;
}

export const several = (number, one, many = one + 's') => `${count(number)} ${Number(number) === 1 ? one : many}`;

/** As the commands write it, so that it can be given to them: the day only where it is another. */
export function time(milliseconds) {
  if (!Number(milliseconds)) return '';
  const [day, clock] = new Date(Number(milliseconds)).toLocaleString('sv').split(' ');
  return day === new Date().toLocaleDateString('sv') ? clock : `${day} ${clock}`;
}

/** How long that is back. */
export function ago(milliseconds) {
  const seconds = Math.max(0, Math.round((Date.now() - milliseconds) / 1000));
  const [, length, unit] = [[120, 1, 's'], [7200, 60, 'min'], [172800, 3600, 'h'], [Infinity, 86400, 'days']].find(([most]) => seconds < most);
  return `${Math.floor(seconds / length)}\u00a0${unit}\u00a0ago`;
}

const BINARY_SHOWN = 4000;

/** JavaScript would round it. */
const hasLongNumber = json => /(^|[[{,:\s])-?\d[\d.]{15,}/.test(json);

/** A value as people read it: JSON with indents, text as it is, and of anything else how much there is. */
export function readable(base64) {
  const bytes = atob(base64 ?? '');
  const text = textOfBytes(bytes);
  if (bytes.startsWith('k8s:enc:')) return { text: `Encrypted by Kubernetes' API server, ${size(bytes.length)}`, editable: false };
  if (text === null || text.includes('\0')) {
    const rest = bytes.length - BINARY_SHOWN;
    return { text: escaped(bytes.slice(0, BINARY_SHOWN)) + (rest > 0 ? `\n... and ${several(rest, 'byte')} more` : ''), editable: false };
  }
  try {
    if (/^\s*[{[]/.test(text) && !hasLongNumber(text)) return { text: JSON.stringify(JSON.parse(text), null, 2), raw: text, editable: true };
  } catch {
    // Not JSON after all.
  }
  return { text, raw: text, editable: true };
}

/** Lines that two texts have in common, in order: the longest such list. Null for texts that are too long for it. */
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

/** Two texts, line by line. Of what they have in common, only the lines near a change are shown. */
export function Difference({ before, after }) {
  const [old, now] = [before, after].map(text => (text === undefined ? [] : text.split('\n')));
  const lines = compareLines(old, now);
  const isNear = at => lines.slice(Math.max(0, at - NEAR), at + NEAR + 1).some(([sign]) => sign !== ' ');
  const shownLines = lines.filter((_, at) => isNear(at));
  return html`<pre class="difference">${shownLines.map(([sign, line]) => html`<div class=${{ '-': 'gone', '+': 'new' }[sign] ?? ''}>${sign} ${line}</div>`)}</pre>`;
}

/** The folder that holds all these keys; of a single one its name. */
export function placeOf({ changes }) {
  const [first, ...others] = changes.map(change => atob(change.key));
  let common = first;
  for (const key of others) while (!key.startsWith(common)) common = common.slice(0, -1);
  return shown(others.length ? common.slice(0, common.lastIndexOf('/') + 1) : first);
}

export const signs = { CREATED: '+', CHANGED: '~', DELETED: '\u2212' };

const PREVIEW = 200;

/** The beginning of a text, on one line. */
function preview(text) {
  const line = text.trim().replace(/\s+/g, ' ');
  return line.length > PREVIEW ? line.slice(0, PREVIEW) + '...' : line;
}

/** What tells two texts apart at a glance: the first line that differs. Kubernetes counts changes in "generation". */
function firstDifference(before, after) {
  const [old, now] = [before, after].map(text => text.split('\n').filter(line => !/^ *generation:/.test(line)));
  const at = old.findIndex((line, index) => line !== now[index]);
  return at < 0 ? [before, after] : [old[at], now[at] ?? ''];
}

/** Of an object of a Kubernetes what its key does not say. */
const content = text =>
  text.startsWith('apiVersion:') ? text.split(/\n(?=\S)/).filter(part => !/^(apiVersion|kind|metadata):/.test(part)).join(' ') : text;

/** One change with the beginning of its values. All of them is shown when it is opened. */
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

/** A line through the last values, with the newest as a number beside it. */
export function Chart({ title, values, format = count }) {
  const highest = Math.max(...values, 1e-9);
  const drawn = values.length === 1 ? [...values, ...values] : values;
  const points = drawn.map((value, at) => `${(at * 200) / (drawn.length - 1)},${38 - (value / highest) * 36}`);
  return html`
    <figure>
      <figcaption>${title}<strong>${values.length ? format(values.at(-1)) : '...'}</strong></figcaption>
      <svg viewBox="0 0 200 40" preserveAspectRatio="none" role="img" aria-label="${title}, since this page is open, two minutes at most">
        <polygon points=${`0,40 ${points.join(' ')} 200,40`} />
        <polyline points=${points.join(' ')} />
      </svg>
    </figure>`;
}

/** A dialog that closes with Escape, and gives the focus back. */
export function Dialog({ title, onClose, children }) {
  const dialog = useRef();
  useEffect(() => dialog.current.showModal(), []);
  return html`
    <dialog ref=${dialog} onClose=${onClose} aria-label=${title}>
      <h2>${title}</h2>
      ${children}
    </dialog>`;
}
