// The fragment of the address holds the page, its place and its filters, so that Back, a reload and a link keep them.
import { link } from './parts.js';

/** @typedef {{ page: string, path: string, parameters: Record<string, string> }} Address */

/**
 * Parses a fragment that `link` has built. Each page receives `path` and `parameters` as properties.
 * @returns {Address}
 */
export function currentAddress() {
  const [, page, path, query] = /^#?(\w*)\/?([^?]*)(.*)$/s.exec(location.hash) ?? ['', '', '', ''];
  return { page, path: unescape(path), parameters: Object.fromEntries(new URLSearchParams(query)) };
}

/**
 * Changes the path or some parameters of the current page. The page renders with the new properties and keeps its
 * state, whereas a link or Back mounts it again. A parameter that is empty, false or undefined is removed, and true
 * becomes "true".
 * @param {{ path?: string, [parameter: string]: string | number | boolean | undefined }} changes
 * @param {{ isStep?: boolean }} [options] With `isStep`, Back returns to the present address. Set it for a move to
 * another place, and omit it for a filter.
 */
export function updateAddress({ path, ...changed }, { isStep = false } = {}) {
  const current = currentAddress();
  const fragment = link(current.page, path ?? current.path, { ...current.parameters, ...changed });
  if (isStep && fragment !== link(current.page, current.path, current.parameters))
    history.pushState(null, '', fragment);
  else history.replaceState(null, '', fragment);
  dispatchEvent(new Event('addresschange'));
}
