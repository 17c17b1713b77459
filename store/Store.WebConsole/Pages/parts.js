// The building blocks of all pages.
import { html, useEffect, useRef, useState } from './libraries.js';
import { StoreError } from './api.js';
import { Icon } from './icons.js';

/** Returns the link to a page, such as "#restore//registry/?namespace=shop". The path is a key or prefix. */
export function link(page, path = '', parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters || {}).filter(([, value]) => value)).toString();
  return `#${page}/${escape(path)}${query && '?'}${query}`;
}

export const Heading = ({ title, children }) =>
  html`<div class="heading"><h1>${title}</h1><div class="bar">${children}</div></div>`;

/** A panel. With `flush`, its content extends to the edges. */
export const Card = ({ title, action, flush, children }) => html`
  <section class="card ${flush ? 'flush' : ''}">
    ${title && html`<header><h2>${title}</h2>${action}</header>`}
    ${children}
  </section>`;

export const Stat = ({ title, value, children }) =>
  html`<div class="card stat"><span>${title}</span><strong>${value}</strong><small>${children}</small></div>`;

/** Levels are info, ok, warning and critical. */
export const Notice = ({ level = 'info', children }) => html`
  <div class="notice ${level}" role=${level === 'critical' ? 'alert' : 'status'}>
    <${Icon} name=${level} /><div>${children}</div>
  </div>`;

export const Badge = ({ level = '', children }) => html`<span class="badge ${level}">${children}</span>`;

export const Failure = ({ error }) => error && html`
  <${Notice} level="critical">
    ${error instanceof StoreError ? error.message : `The store is not responding: ${error.message}`}
  <//>`;

export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;

export const Loading = ({ children = 'Loading' }) => html`<p class="empty loading" role="status">${children}</p>`;

/** Illustrates a fraction that is also shown as text. */
export const Meter = ({ value, level }) =>
  html`<span class="meter ${level || ''}"><span style=${{ width: `${Math.min(1, value) * 100}%` }} /></span>`;

export const Check = ({ value, onChange, children }) => html`
  <label class="check">
    <input type="checkbox" checked=${value} onChange=${event => onChange(event.target.checked)} />${children}
  </label>`;

const TYPING_PAUSE_MS = 300;

/** A text field that applies while the user types. Applying on blur would move the target of the next click. */
export function Filter({ title, kind, value, onChange }) {
  const input = useRef();
  const timer = useRef();
  useEffect(() => {
    if (document.activeElement !== input.current) input.current.value = value;
  }, [value]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const onInput = ({ target }) => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => onChange(target.value), TYPING_PAUSE_MS);
  };
  return html`<input ref=${input} class=${kind} aria-label=${title} placeholder=${title} onInput=${onInput} />`;
}

/** A choice between a few options, which map values to labels. */
export const Switch = ({ title, options, value, onChange }) => html`
  <div class="switch" role="group" aria-label=${title}>
    ${Object.entries(options).map(([option, label]) => html`
      <button type="button" aria-pressed=${option === value} onClick=${() => onChange(option)}>${label}</button>`)}
  </div>`;

/** A table that scrolls sideways on a narrow screen. Each row is a list of cells. */
export const Table = ({ title, columns, rows }) => html`
  <div class="table" role="region" aria-label=${title} tabindex="0">
    <table>
      <thead><tr>${columns.map(column => html`<th scope="col">${column}</th>`)}</tr></thead>
      <tbody>${rows.map(cells => html`<tr>${cells.map(cell => html`<td>${cell}</td>`)}</tr>`)}</tbody>
    </table>
  </div>`;

/** A row that expands. Its content is rendered only while it is open, so it can load data. */
export function Disclosure({ summary, action, isOpen: startsOpen = false, kind = '', children }) {
  const [isOpen, setIsOpen] = useState(startsOpen);
  return html`
    <div class="disclosure ${kind}">
      <div class="summary">
        <button type="button" class="toggle" aria-expanded=${isOpen} onClick=${() => setIsOpen(!isOpen)}>
          <${Icon} name="chevron" />${summary}
        </button>
        ${action}
      </div>
      ${isOpen && html`<div class="details">${children}</div>`}
    </div>`;
}

/** Shows a shell command with a button that copies it. */
export function Command({ text }) {
  const code = useRef();
  const [copied, setCopied] = useState(null);
  const copy = () => {
    getSelection().selectAllChildren(code.current);
    // Unlike navigator.clipboard, this also works on a member that serves plain HTTP.
    if (document.execCommand('copy')) setCopied(text);
  };
  return html`
    <div class="command">
      <code ref=${code}>${text}</code>
      <button type="button" onClick=${copy}>${copied === text ? 'Copied' : 'Copy'}</button>
    </div>`;
}

/** A modal dialog that closes on Escape and restores the focus. */
export function Dialog({ title, onClose, children }) {
  const dialog = useRef();
  useEffect(() => {
    const opener = document.activeElement;
    dialog.current.showModal();
    dialog.current.firstChild.focus();
    return () => setTimeout(() => opener?.focus());
  }, []);
  return html`
    <dialog ref=${dialog} onClose=${onClose} aria-label=${title}><h2 tabindex="-1">${title}</h2>${children}</dialog>`;
}
