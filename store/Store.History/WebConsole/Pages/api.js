// The client for the store's JSON gateway. The console has only the permissions of the logged-in user. The token is
// kept in session storage, so it survives a reload but is discarded with the tab and is not visible to other sites.
let token = sessionStorage.getItem('token') ?? '';

export const userName = () => sessionStorage.getItem('user') ?? '';

function remember(user, login) {
  token = login;
  sessionStorage.setItem('user', user);
  sessionStorage.setItem('token', login);
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** An error response from the store. */
export class StoreError extends Error {
  constructor(code, message) {
    super(message);
    this.code = code;
  }

  /** Whether the request was unauthenticated or its token has expired. */
  get needsLogin() {
    return this.code === 16 || /user name is empty|invalid auth token/.test(this.message);
  }
}

export const ABORTED = 10;
export const DENIED = 7;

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

/** Prompts the user to log in again so that a call can be retried. It is null if no user was logged in. */
let logInAgain = null;
let pendingLogin = null;
/** The expired token for which the user dismissed the login dialog. */
let declined = '';

export const onSessionExpired = prompt => void (logInAgain = prompt);

async function send(path, body, signal) {
  const sent = token;
  const response = await fetch(path, {
    method: 'POST',
    headers: token ? { Authorization: token } : {},
    body: JSON.stringify(body),
    signal,
  });
  if (response.ok) return response;
  const result = await response.json().catch(() => ({}));
  // Streaming endpoints nest the error in an additional object.
  const { code, grpc_code, message } = typeof result.error === 'object' ? result.error : result;
  const error = new StoreError(grpc_code ?? code, message ?? response.statusText);
  if (!error.needsLogin || !sent || !logInAgain) throw error;
  // Many calls fail at once, so the user may already have logged in again.
  if (token !== sent) return send(path, body, signal);
  // Background polling must not reopen a dismissed dialog, but a user action does.
  if (!pendingLogin && declined === sent && !navigator.userActivation?.isActive) throw error;
  declined = sent;
  await (pendingLogin ??= logInAgain(error).finally(() => (pendingLogin = null)));
  return send(path, body, signal);
}

export const call = async (path, body = {}, signal) => (await send('/v3/' + path, body, signal)).json();

/** Yields the messages of a stream as they arrive. */
export async function* stream(path, body, signal) {
  const reader = (await send('/v3/' + path, body, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    for (;;) {
      const { value, done } = await reader.read();
      const lines = (rest + (value ?? '')).split('\n');
      rest = done ? '' : lines.pop();
      for (const line of lines.filter(line => line)) {
        const { result, error } = JSON.parse(line);
        if (error) throw new StoreError(error.grpc_code ?? error.code, error.message);
        yield result;
      }
      if (done) return;
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

export async function logIn(name, password) {
  const before = token;
  token = '';
  try {
    remember(name, (await call('auth/authenticate', { name, password })).token);
  } catch (error) {
    token = before;
    throw error;
  }
}

export const logOut = () => remember('', '');

/**
 * Yields the keys and prefixes that a user may access, which are the starting points for users with limited
 * permissions.
 */
export async function* permittedRanges(user, signal) {
  const { roles = [] } = await call('auth/user/get', { name: user }, signal);
  for (const role of roles)
    for (const permission of (await call('auth/role/get', { role }, signal)).perm ?? [])
      yield { key: atob(permission.key ?? ''), isDirectory: !!permission.range_end, permission };
}

/** Returns the member's metrics by name, summed over their labels. With tenants, only root gets them; others get null. */
export async function metrics(signal) {
  const response = await fetch('/metrics', { headers: token ? { Authorization: token } : {}, signal });
  if ([403, 404].includes(response.status)) return null;
  if (!response.ok) throw new Error(response.statusText);
  const sums = {};
  for (const line of (await response.text()).split('\n')) {
    const [, name, value] = /^([a-z_:0-9]+)(?:\{.*\})? (\S+)/i.exec(line) ?? [];
    if (name) sums[name] = (sums[name] ?? 0) + Number(value);
  }
  return sums;
}
