// The client for the store's JSON gateway. The console has only the permissions of the logged-in user. The token is
// kept in session storage, so it survives a reload but is discarded with the tab and is not visible to other sites.
let token = sessionStorage.getItem('token') ?? '';

// The session with a local proxy, such as `store console`. Unlike a cookie, local storage is private to the port.
let session = localStorage.getItem('session') ?? '';

const credentials = () => ({ ...(token && { Authorization: token }), ...(session && { 'Console-Session': session }) });

export const userName = () => sessionStorage.getItem('user') ?? '';

function remember(user, login) {
  token = login;
  sessionStorage.setItem('user', user);
  sessionStorage.setItem('token', login);
}

/** InvalidArgument, PermissionDenied, FailedPrecondition and Unauthenticated. */
const REJECTIONS = [3, 7, 9, 16];

/** An error response from the store. */
export class StoreError extends Error {
  constructor(code, message) {
    super(message);
    this.code = code;
  }

  /** Whether the request was unauthenticated or its token has expired. */
  get needsLogin() {
    return this.code === 16 || /user name is empty|invalid auth token|revision of auth store is old/.test(this.message);
  }

  /** Whether the store has responded, and would respond in the same way to a repetition of the request. */
  get isRejection() {
    return REJECTIONS.includes(this.code);
  }
}

export const ABORTED = 10;
export const DENIED = 7;
export const UNAVAILABLE = 14;

/** Prompts the user to log in again so that a call can be retried. It is null if a login would not help. */
let logInAgain = null;
let pendingLogin = null;
/** The expired token for which the user dismissed the login dialog. */
let declined = null;

export const onSessionExpired = prompt => void (logInAgain = prompt);

async function errorOf(response) {
  const result = await response.json().catch(() => ({}));
  // Streaming endpoints nest the error in an additional object.
  const { code, grpc_code, message } = typeof result.error === 'object' ? result.error : result;
  return new StoreError(grpc_code ?? code, message ?? response.statusText);
}

async function send(path, body, signal) {
  const [sent, sender] = [token, userName()];
  const response = await fetch(path, {
    method: 'POST',
    headers: credentials(),
    body: JSON.stringify(body),
    signal,
  });
  if (response.ok) return response;
  const error = await errorOf(response);
  if (!error.needsLogin || !logInAgain) throw error;
  // Many calls fail at once, so the user may already have logged in again.
  if (token === sent) {
    // Background polling must not reopen a dismissed dialog, but a user action does.
    if (!pendingLogin && declined === sent && !navigator.userActivation?.isActive) throw error;
    declined = sent;
    await (pendingLogin ??= logInAgain(error).finally(() => (pendingLogin = null)));
  }
  // A request is never repeated in the name of another user.
  if (userName() !== sender) throw new DOMException('another user has logged in', 'AbortError');
  return send(path, body, signal);
}

/** Paths that start with a slash belong to the local proxy, and all others to the gateway. */
const urlOf = path => (path.startsWith('/') ? path : `/v3/${path}`);

export const call = async (path, body = {}, signal) => (await send(urlOf(path), body, signal)).json();

/**
 * Parses a point in time, builds a command or selects deleted keys. The request is part of the path, which proxies
 * treat like that of a page.
 * @param {object} request A SyntaxRequest.
 * @param {AbortSignal} signal
 * @returns {Promise<{ point_in_time: object, command: string, deleted_keys: Record<string, any> }>}
 */
export async function syntax(request, signal) {
  const bytes = new TextEncoder().encode(JSON.stringify(request));
  const hex = Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');
  const response = await fetch(`/console/syntax-${hex}.json`, { signal });
  const result = await response.json().catch(() => ({}));
  if (!response.ok) throw new StoreError(result.code, result.message ?? response.statusText);
  return result;
}

/** Yields the messages of a stream as they arrive. */
export async function* stream(path, body, signal) {
  const reader = (await send(urlOf(path), body, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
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

/** Merges the messages of a stream into one, concatenating their lists. */
export async function collect(path, body, signal) {
  const all = {};
  for await (const message of stream(path, body, signal))
    for (const [name, value] of Object.entries(message))
      all[name] = Array.isArray(value) ? (all[name] ?? []).concat(value) : value;
  return all;
}

/** Exchanges the link's single-use token for a session. Returns the proxy's description, or null on a member. */
export async function connectToProxy() {
  const link = new URLSearchParams(location.search).get('token');
  if (link) {
    history.replaceState(null, '', location.pathname + location.hash);
    // If the link has been used in this browser before, the stored session is still valid.
    ({ session } = await call('/local/session', { token: link }).catch(() => ({ session })));
    localStorage.setItem('session', session);
  }
  return session ? call('/local/info').catch(() => null) : null;
}

/** Sends a request with the given token only, and never prompts for a login. */
async function callAs(login, path, body) {
  const headers = { ...(login && { Authorization: login }), ...(session && { 'Console-Session': session }) };
  const response = await fetch(urlOf(path), { method: 'POST', headers, body: JSON.stringify(body), keepalive: true });
  if (!response.ok) throw await errorOf(response);
  return response.json();
}

export const logIn = async (name, password) =>
  remember(name, (await callAs('', 'auth/authenticate', { name, password })).token);

/** Forgets the token and invalidates it. Returns why it may still be valid, or nothing. */
export async function logOut() {
  const ended = token;
  remember('', '');
  try {
    return (await callAs(ended, 'session/logout', { token: ended })).warning;
  } catch (error) {
    if (error.needsLogin) return undefined;
    return `the token could not be invalidated, so it is valid until it expires (${error.message})`;
  }
}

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

/**
 * Returns the member's metrics by name, summed over their labels, or null if the user may not read them. A gRPC metric
 * is also listed for each method, as NAME/METHOD.
 */
export async function metrics(signal) {
  const response = await fetch('/metrics', { headers: credentials(), signal });
  if ([403, 404].includes(response.status)) return null;
  if (!response.ok) throw await errorOf(response);
  const sums = {};
  for (const line of (await response.text()).split('\n')) {
    const [, name, value] = /^([a-z_:0-9]+)(?:\{.*\})? (\S+)/i.exec(line) ?? [];
    if (!name) continue;
    const [, method] = /grpc_method="(\w+)"/.exec(line) ?? [];
    for (const key of method ? [name, `${name}/${method}`] : [name]) sums[key] = (sums[key] ?? 0) + Number(value);
  }
  return sums;
}
