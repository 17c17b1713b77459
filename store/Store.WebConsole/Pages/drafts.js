// Unsaved edits. They outlive the page that shows them, so only closing the tab or logging out can lose them, and both
// ask first. They stay in memory, because a value may be confidential.
import { bytesOfContent } from './content.js';
import { editorStateOf } from './editor.js';

/**
 * @typedef {object} Draft
 * @property {string} revision The revision of the value that saving may replace, or "0" if the key must not exist.
 * @property {boolean} [isEscaped] As in the content that is edited.
 * @property {any} original The editor's state before the first edit.
 * @property {any} state The editor's present state.
 */

/** @type {Map<string, Map<string, Draft>>} */
const byUser = new Map();

/** @type {(user: string) => Map<string, Draft>} */
export const draftsOf = user => byUser.get(user) ?? new Map();

/** @type {(content: import('./content.js').Content, revision: string) => Draft} */
export function draftOf({ text, isEscaped }, revision) {
  const state = editorStateOf(text);
  return { revision, isEscaped, original: state, state };
}

/** @type {(draft: Draft) => boolean} */
export const isEdited = ({ original, state }) => !state.doc.eq(original.doc);

/** @type {(draft: Draft) => string} */
export const bytesOfDraft = ({ state, isEscaped }) => bytesOfContent(state.sliceDoc(), isEscaped);

/** @type {(user: string, key: string, draft: Draft | null) => void} */
export function keepDraft(user, key, draft) {
  const drafts = draftsOf(user);
  if (draft && isEdited(draft)) drafts.set(key, draft);
  else drafts.delete(key);
  byUser.set(user, drafts);
}

const hasDrafts = () => [...byUser.values()].some(drafts => drafts.size > 0);

export const dropDrafts = () => byUser.clear();

/** Discards all drafts if the user agrees, and returns whether none is left. */
export function discardDrafts() {
  if (hasDrafts() && !confirm('Discard your unsaved edits?')) return false;
  dropDrafts();
  return true;
}

addEventListener('beforeunload', event => hasDrafts() && event.preventDefault());
