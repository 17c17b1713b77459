const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

// Keys are binary strings with one character per byte, as atob returns them, so they sort in the store's key order.
function bytesOfArray(array) {
  let bytes = '';
  // A function accepts only about 100,000 arguments, and a value may be longer.
  for (let at = 0; at < array.length; at += 8192)
    bytes += String.fromCharCode.apply(null, array.subarray(at, at + 8192));
  return bytes;
}

export const bytesOfText = text => bytesOfArray(encoder.encode(text));

/** Decodes UTF-8, or returns null if the bytes are not valid text. */
export function textOfBytes(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  try {
    return decoder.decode(array);
  } catch {
    return null;
  }
}

const ESCAPES = Array.from({ length: 256 }, (_, byte) => `\\x${byte.toString(16).padStart(2, '0')}`);
const escapeOf = byte => ESCAPES[byte.charCodeAt(0)];

const isHex = digit =>
  (digit >= '0' && digit <= '9') || (digit >= 'a' && digit <= 'f') || (digit >= 'A' && digit <= 'F');
const isEscapeAt = (text, at) =>
  text[at] === '\\' && text[at + 1] === 'x' && isHex(text[at + 2]) && isHex(text[at + 3]);

/** Escapes every byte as \xNN. */
const hexEscaped = bytes => bytes.replace(/[^]/g, escapeOf);

/** Escapes every byte that is not printable ASCII. */
const escaped = bytes => bytes.replace(/[^\x20-\x7e]/g, escapeOf);

/** Escapes every byte except line feeds and printable ASCII, and a backslash that would look like an escape. */
export function escapedLines(bytes) {
  const parts = new Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    const isPlain = byte === '\\' ? !isEscapeAt(bytes, at) : byte === '\n' || (byte >= ' ' && byte <= '~');
    parts[at] = isPlain ? byte : escapeOf(byte);
  }
  return parts.join('');
}

/** Returns the bytes of a text with escapes. A loop is much faster than replacing a million matches. */
export function unescaped(text) {
  const source = bytesOfText(text);
  const array = new Uint8Array(source.length);
  let length = 0;
  for (let at = 0; at < source.length; length++) {
    const isEscape = isEscapeAt(source, at);
    array[length] = isEscape ? parseInt(source.slice(at + 2, at + 4), 16) : source.charCodeAt(at);
    at += isEscape ? 4 : 1;
  }
  return bytesOfArray(array.subarray(0, length));
}

/**
 * Matches invisible characters, repeated spaces, spaces at either end of a path segment, and text that looks like an
 * escape.
 */
const AMBIGUOUS = /[\p{Cc}\p{Cf}]|(?! )\p{Z}|(?<![^ /]) | (?![^ /])|\\(?=x[0-9a-fA-F]{2})/gu;

function withEscapes(bytes) {
  const text = textOfBytes(bytes);
  return text === null
    ? escaped(bytes.replace(AMBIGUOUS, character => hexEscaped(character)))
    : text.replace(AMBIGUOUS, character => hexEscaped(bytesOfText(character)));
}

/** Root finds each tenant's keys under this prefix, followed by the tenant's ID. */
const TENANTS = '\xff\xfftenants/';
const TENANT_LABEL = /^\[tenant(?:s| ([^\]]+))\]/;
let tenantNames = new Map();

/** Sets the names with which keys are shown, from a list of TenantName messages. */
export function nameTenants(tenants) {
  tenantNames = new Map(tenants.map(({ name, prefix }) => [atob(prefix), name]));
}

export const tenantPrefixOf = key => /^\xff\xfftenants\/[0-9a-f]{8}\//.exec(key)?.[0] ?? '';

/**
 * Formats a key for display, with escapes that distinguish "a " and "a\0" from "a". A tenant's prefix is shown as
 * "[tenant NAME]", or as "[tenant #ID]" if the name is unknown, for example after the tenant was deleted.
 */
export function shown(bytes) {
  if (bytes === TENANTS) return '[tenants]';
  const prefix = tenantPrefixOf(bytes);
  const text = withEscapes(bytes.slice(prefix.length));
  if (!prefix) return TENANT_LABEL.test(text) ? escapeOf('[') + text.slice(1) : text;
  return `[tenant ${tenantNames.get(prefix) ?? `#${parseInt(prefix.slice(TENANTS.length), 16)}`}]${text}`;
}

/** Formats the part of a key that follows a prefix. */
export const shownBelow = (prefix, key) =>
  (tenantPrefixOf(key).length > prefix.length ? shown(key) : withEscapes(key.slice(prefix.length)));

/** Parses a key that the user typed in the display format. */
export function keyOfText(text) {
  const [label, name] = TENANT_LABEL.exec(text) ?? [];
  const prefix = !name ? label && TENANTS
    : /^#\d+$/.test(name) ? `${TENANTS}${Number(name.slice(1)).toString(16).padStart(8, '0')}/`
    : [...tenantNames].find(([, known]) => known === name)?.[0];
  return prefix ? prefix + unescaped(text.slice(label.length)) : unescaped(text);
}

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
  if (to === endOf(from)) return `keys with prefix ${shown(from)}`;
  return `keys ${from === '\0' || !from ? '' : `from ${shown(from)} to `}before ${shown(to)}`;
}
