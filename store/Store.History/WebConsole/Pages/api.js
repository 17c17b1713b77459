// The store's JSON gateway. This page is an ordinary client: whoever logs in sees and changes what they may, no more.
// The login outlives a reload, and ends with the tab. No other site and no later visitor finds it.
let token = sessionStorage.getItem('token') ?? '';

export const userName = () => sessionStorage.getItem('user') ?? '';

function remember(user, login) {
  token = login;
  sessionStorage.setItem('user', user);
  sessionStorage.setItem('token', login);
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** What the store has answered instead. */
export class Refusal extends Error {
  constructor(code, message) {
    super(message);
    this.code = code;
  }

  /** Nobody is logged in, or not any more. */
  get needsLogin() {
    return this.code === 16 || /user name is empty|invalid auth token/.test(this.message);
  }
}

export const ABORTED = 10;
export const DENIED = 7;

// Keys are strings with one character for each byte, as atob makes them: they compare as the store compares them.
export function bytesOfText(text) {
  let bytes = '';
  // One by one: a function takes some 100,000 arguments at most, and a value may be longer.
  for (const byte of encoder.encode(text)) bytes += String.fromCharCode(byte);
  return bytes;
}

/** Null for bytes that are no text. */
export function textOfBytes(bytes) {
  try {
    return decoder.decode(Uint8Array.from(bytes, character => character.charCodeAt(0)));
  } catch {
    return null;
  }
}

/** Each byte as its number. */
const numbered = bytes => bytes.replace(/[^]/g, byte => '\\x' + byte.charCodeAt(0).toString(16).padStart(2, '0'));

/** Byte by byte, where they are no characters that everybody can read. */
export const escaped = bytes => bytes.replace(/[^\x20-\x7e]/g, byte => numbered(byte));

/** Characters without a shape, blanks in a row or at either end of a part, and text that looks like such a number. */
const UNSEEN = /[\p{Cc}\p{Cf}]|(?! )\p{Z}|(?<![^ /]) | (?![^ /])|\\(?=x[0-9a-fA-F]{2})/gu;

/** A key for people, who would take "a " or "a\0" for "a". */
export function shown(bytes) {
  const text = textOfBytes(bytes);
  return text === null
    ? escaped(bytes.replace(UNSEEN, character => numbered(character)))
    : text.replace(UNSEEN, character => numbered(bytesOfText(character)));
}

/** The key that somebody types the way it is shown. */
export const keyOfText = text =>
  bytesOfText(text).replace(/\\x([0-9a-fA-F]{2})/g, (_, number) => String.fromCharCode(parseInt(number, 16)));

/** The first key behind all that begin so; "\0" for everything. */
export function endOf(prefix) {
  for (let at = prefix.length - 1; at >= 0; at--)
    if (prefix.charCodeAt(at) < 255)
      return prefix.slice(0, at) + String.fromCharCode(prefix.charCodeAt(at) + 1);
  return '\0';
}

/** Whether the fields of a request name a key. */
export function holds({ key: first, range_end: end }, key) {
  if (!end) return key === atob(first);
  return key >= atob(first) && (atob(end) === '\0' || key < atob(end));
}

/** The fields of a request for all keys that begin so, or for the one key. */
export const range = (key, single = false) => ({
  key: btoa(key || '\0'),
  ...(single ? {} : { range_end: btoa(endOf(key)) }),
});

/** Asks for a new login, so that a call can be repeated; null where nobody was logged in. */
let logInAgain = null;
let asking = null;
/** The login after whose end somebody has closed the dialog. */
let declined = '';

export const whenLoginEnds = ask => void (logInAgain = ask);

async function send(path, body, signal) {
  const sent = token;
  const response = await fetch(path, {
    method: 'POST',
    headers: token ? { Authorization: token } : {},
    body: JSON.stringify(body),
    signal,
  });
  if (response.ok) return response;
  const answer = await response.json().catch(() => ({}));
  // Streams wrap their error once more.
  const { code, grpc_code, message } = typeof answer.error === 'object' ? answer.error : answer;
  const refusal = new Refusal(grpc_code ?? code, message ?? response.statusText);
  if (!refusal.needsLogin || !sent || !logInAgain) throw refusal;
  // Somebody may have logged in meanwhile: many calls end at once.
  if (token !== sent) return send(path, body, signal);
  // A page that looks every few seconds does not open it again. A click does.
  if (!asking && declined === sent && !navigator.userActivation?.isActive) throw refusal;
  declined = sent;
  await (asking ??= logInAgain(refusal).finally(() => (asking = null)));
  return send(path, body, signal);
}

export const call = async (path, body = {}, signal) => (await send('/v3/' + path, body, signal)).json();

/** The messages of a stream, as they come. */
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
        if (error) throw new Refusal(error.grpc_code ?? error.code, error.message);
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

/** What a user may read or write, as keys and folders: where those begin who may not see everything. */
export async function* ownOf(user, signal) {
  const { roles = [] } = await call('auth/user/get', { name: user }, signal);
  for (const role of roles)
    for (const permission of (await call('auth/role/get', { role }, signal)).perm ?? [])
      yield { key: atob(permission.key ?? ''), isFolder: !!permission.range_end, permission };
}

/** The member's metrics by name, summed over their labels. */
export async function metrics(signal) {
  const sums = {};
  for (const line of (await (await fetch('/metrics', { signal })).text()).split('\n')) {
    const [, name, value] = /^([a-z_:0-9]+)(?:\{.*\})? (\S+)/i.exec(line) ?? [];
    if (name) sums[name] = (sums[name] ?? 0) + Number(value);
  }
  return sums;
}
