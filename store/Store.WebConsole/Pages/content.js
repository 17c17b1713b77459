// Converts a value to the text that the pages show and edit, and back. No byte is lost in either direction.
import { bytesOfText, escapedLines, textOfBytes, unescaped } from './bytes.js';
import { size } from './format.js';

/**
 * @typedef {object} Content
 * @property {string} bytes
 * @property {string} text
 * @property {boolean} [isEscaped] The bytes are not UTF-8 text, so the text has the escape \xNN for some of them.
 * @property {boolean} [isEncrypted] The text only describes the value.
 */

/** Deeper levels get no further indentation, which would grow with the square of the value's size. */
const MAX_DEPTH = 32;
const JSON_STRINGS = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const JSON_TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

/** @type {(bytes: string) => Content} */
export function contentOf(bytes) {
  if (bytes.startsWith('k8s:enc:'))
    return { bytes, text: `Encrypted by the Kubernetes API server, ${size(bytes.length)}`, isEncrypted: true };
  const text = bytes.includes('\0') ? null : textOfBytes(bytes);
  return text === null ? { bytes, text: escapedLines(bytes), isEscaped: true } : { bytes, text };
}

/** @type {(text: string, isEscaped?: boolean) => string} */
export const bytesOfContent = (text, isEscaped) => (isEscaped ? unescaped(text) : bytesOfText(text));

/** @type {(text: string) => boolean} */
export function isOneLineOfJson(text) {
  if (!/^[{[]/.test(text) || text.trimEnd().includes('\n')) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Indents valid JSON by changing only the space between its tokens. Parsing and printing it would reorder fields, drop
 * duplicates and respell numbers and strings.
 * @type {(json: string) => string}
 */
export function indented(json) {
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, MAX_DEPTH))}`;
  return (json.match(JSON_TOKENS) ?? []).map(token => {
    if (token === '{' || token === '[') return (depth++, token + newLine());
    if (token === '}' || token === ']') return (depth--, newLine() + token);
    return token === ',' ? token + newLine() : token === ':' ? ': ' : token;
  }).join('');
}

/**
 * Returns the texts in which two values are compared. A side that is undefined does not exist. JSON is indented only if
 * that hides no difference, which requires that neither side has space between its tokens.
 * @type {(before?: string, after?: string) => { texts: (string | undefined)[], isIndented?: boolean }}
 */
export function comparable(before, after) {
  const sides = [before, after].map(bytes => (bytes === undefined ? undefined : contentOf(bytes)));
  if (sides.some(side => side?.isEscaped))
    return {
      texts: sides.map(side => side && (side.isEncrypted || side.isEscaped ? side.text : escapedLines(side.bytes))),
    };
  /** @type {(text: string) => boolean} */
  const isCompact = text => isOneLineOfJson(text) && !/\s/.test(text.replace(JSON_STRINGS, ''));
  return sides.every(side => !side || isCompact(side.text))
    ? { texts: sides.map(side => side && indented(side.text)), isIndented: true }
    : { texts: sides.map(side => side?.text) };
}
