// Shows the last edit of a key, with the button that reverses exactly that edit. The member finds it.
import { html as untypedHtml, useState as untypedState } from './libraries.js';
import { collect } from './api.js';
import { KeyDiff } from './change.js';
import { count, time } from './format.js';
import { Disclosure, Failure, Loading } from './parts.js';
import { useQuery } from './query.js';

/** @type {(strings: TemplateStringsArray, ...values: unknown[]) => unknown} */
const html = untypedHtml;
/** @type {<T>(initial: T) => [T, (value: T) => void]} */
const useState = /** @type {any} */ (untypedState);

/**
 * @typedef {{ key: string, kind: string, position: { revision: string }, time_ms?: string,
 *   undo_obstacle?: string }} Edit
 * @typedef {{ button: (change: Edit, revision: string, style?: string) => unknown }} Undo
 */

/**
 * @param {string} key
 * @param {string} until The last revision to search.
 * @param {object} fields Further fields of the ChangesRequest.
 * @returns {{ value?: Edit, error?: Error, busy: boolean }}
 */
function useLastEdit(key, until, fields) {
  const request = { key, before: { revision: Number(until) + 1 }, ...fields, last_edit: true, limit: 1, yaml: true };
  /** @param {AbortSignal} signal */
  const read = async signal =>
    /** @type {{ changes?: Edit[] }} */ (await collect('history/changes', request, signal)).changes?.[0];
  return useQuery(read, [JSON.stringify(request)]);
}

/** @param {Edit} edit */
const previousOf = edit => String(Number(edit.position.revision) - 1);

/** @param {Edit} edit */
const describe = ({ position, time_ms }) =>
  `revision ${count(position.revision)}${time_ms ? ` (${time(time_ms)})` : ''}`;

/** @param {{ edit: Edit }} props */
const EditDiff = ({ edit }) =>
  html`<${KeyDiff} name=${edit.key} change=${edit} from=${previousOf(edit)} to=${edit.position.revision} />`;

/**
 * The details of a key in a group of changes.
 * @param {{ name: string, after: string, until: string, undo?: Undo, children?: unknown }} props
 */
export function EditInGroup({ name, after, until, undo, children }) {
  const { value: edit, error, busy } = useLastEdit(name, until, { since: { revision: after } });
  if (busy) return html`<${Loading} />`;
  return html`
    <${Failure} error=${error} />
    <p class="bar">
      ${edit && html`<span class="faint">This is its change in ${describe(edit)}.</span>`}
      ${edit && undo?.button(edit, previousOf(edit), '')}
      ${children}
    </p>
    ${edit && html`<${EditDiff} edit=${edit} />`}`;
}

/**
 * The last edit of an existing object. Reading the backups is slow, so the user must request it.
 * @param {{ last: Edit, undo: Undo }} props `last` is the latest change of the key.
 */
export function LastEdit({ last, undo }) {
  const [withBackups, setWithBackups] = useState(false);
  const { value: edit, error, busy } = useLastEdit(last.key, last.position.revision, { with_backups: withBackups });
  if (busy) return html`<${Loading}>${withBackups ? 'Searching backups' : 'Finding the last change'}<//>`;
  if (!edit || edit.kind === 'CREATED') return html`<${Failure} error=${error} />`;
  return html`
    <div class="list">
      <${Disclosure} kind="change" isOpen=${withBackups} action=${undo.button(edit, previousOf(edit))}
        summary="Last change">
        <p class="faint">This is its change in ${describe(edit)}.</p>
        <${EditDiff} edit=${edit} />
        ${edit.undo_obstacle && !withBackups && html`
          <button type="button" onClick=${() => setWithBackups(true)}>Search backups for an earlier version</button>`}
      <//>
    </div>`;
}
