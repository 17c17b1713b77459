import { html, useState } from './libraries.js';
import { updateAddress } from './address.js';
import { DENIED, StoreError } from './api.js';
import { describeRange, endOf, keyOfText, range } from './bytes.js';
import { fieldsOf, readPermissions } from './permissions.js';

/** Returns the ranges that a user may read. The name of a range is its prefix or its only key, and otherwise empty. */
async function readableBy(user) {
  return (await readPermissions(user)).readable.map(span => {
    const fields = fieldsOf(span);
    const hasName = !fields.range_end || span.to === endOf(span.from);
    return { title: describeRange(fields), start: span.from, name: hasName ? span.from : '', fields };
  });
}

/**
 * Tracks the key range of a page, which defaults to all keys with the page's path as their prefix. A user who cannot
 * read that whole range sees the first readable range within it, and can select another. With `isKey`, the path is a
 * single key until the user edits it.
 */
export function useReadableRange(user, path, isKey = false) {
  const below = name => ({ name, fields: range(name) });
  const [place, setPlace] = useState(() => (isKey ? { name: path, fields: range(path, true) } : below(path)));
  const [own, setOwn] = useState([]);
  const fallBackIfDenied = async error => {
    if (error.code !== DENIED || own.includes(place)) throw error;
    const readable = await readableBy(user);
    const first = readable.find(({ start }) => start.startsWith(place.name));
    setOwn(readable);
    if (first) return setPlace(first);
    const detail = readable.length ? 'all of these keys. Select a range that you can read.' : 'any keys.';
    throw new StoreError(DENIED, `You do not have permission to read ${detail}`);
  };
  const choice = own.length > 0 && html`
    <select aria-label="Readable ranges" value=${own.indexOf(place)}
      onChange=${event => setPlace(own[event.target.value])}>
      <option value="-1" disabled>Select a range</option>
      ${own.map(({ title }, at) => html`<option value=${at}>${title}</option>`)}
    </select>`;
  const setPrefix = text => {
    setPlace(below(keyOfText(text)));
    updateAddress({ path: keyOfText(text), only: '' });
  };
  return { place, setPrefix, fallBackIfDenied, choice };
}
