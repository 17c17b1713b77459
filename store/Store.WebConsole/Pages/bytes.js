const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

// Keys are binary strings with one character per byte, as atob returns them, so they sort in the store's key order.
export function bytesOfText(text) {
  let bytes = '';
  // Convert one byte at a time, because a function accepts only about 100,000 arguments and a value may be longer.
  for (const byte of encoder.encode(text)) bytes += String.fromCharCode(byte);
  return bytes;
}

/** Decodes UTF-8, or returns null if the bytes are not valid text. */
export function textOfBytes(bytes) {
  try {
    return decoder.decode(Uint8Array.from(bytes, character => character.charCodeAt(0)));
  } catch {
    return null;
  }
}

/** Escapes every byte as \xNN. */
const hexEscaped = bytes => bytes.replace(/[^]/g, byte => '\\x' + byte.charCodeAt(0).toString(16).padStart(2, '0'));

/** Escapes every byte that is not printable ASCII. */
export const escaped = bytes => bytes.replace(/[^\x20-\x7e]/g, byte => hexEscaped(byte));

/**
 * Matches invisible characters, repeated spaces, spaces at either end of a path segment, and text that looks like an
 * escape.
 */
const AMBIGUOUS = /[\p{Cc}\p{Cf}]|(?! )\p{Z}|(?<![^ /]) | (?![^ /])|\\(?=x[0-9a-fA-F]{2})/gu;

/** Formats a key for display, with escapes that distinguish "a " and "a\0" from "a". */
export function shown(bytes) {
  const text = textOfBytes(bytes);
  return text === null
    ? escaped(bytes.replace(AMBIGUOUS, character => hexEscaped(character)))
    : text.replace(AMBIGUOUS, character => hexEscaped(bytesOfText(character)));
}

/** Parses a key that the user typed in the display format. */
export const keyOfText = text =>
  bytesOfText(text).replace(/\\x([0-9a-fA-F]{2})/g, (_, number) => String.fromCharCode(parseInt(number, 16)));

/** Returns the range end for a prefix, or "\0" if the range is unbounded. */
export function endOf(prefix) {
  for (let at = prefix.length - 1; at >= 0; at--)
    if (prefix.charCodeAt(at) < 255)
      return prefix.slice(0, at) + String.fromCharCode(prefix.charCodeAt(at) + 1);
  return '\0';
}

/** Returns whether the key range of a request contains a key. */
export function rangeContains({ key: first, range_end: end }, key) {
  if (!end) return key === atob(first);
  return key >= atob(first) && (atob(end) === '\0' || key < atob(end));
}

/** Returns the request fields that select a prefix or a single key. */
export const range = (key, single = false) => ({
  key: btoa(key || '\0'),
  ...(single ? {} : { range_end: btoa(endOf(key)) }),
});

export function describeRange({ key = '', range_end: end }) {
  const from = atob(key);
  if (!end) return shown(from);
  const to = atob(end);
  if (to === '\0') return from === '\0' || !from ? 'all keys' : `all keys from ${shown(from)}`;
  return to === endOf(from) ? `keys with prefix ${shown(from)}` : `${shown(from)} up to ${shown(to)}`;
}
