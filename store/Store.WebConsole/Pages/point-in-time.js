import { syntax } from './api.js';

const MINUTE_MS = 60_000;
const WEEK_MS = 7 * 24 * 60 * MINUTE_MS;
/** Five years. An earlier time must be entered with its offset. */
const KNOWN_WEEKS = 260;

/** @typedef {{ revision?: string, time_ms?: string, age_ms?: string }} PointInTime */

/** @type {(milliseconds: number) => number} */
const offsetAt = milliseconds => -new Date(milliseconds).getTimezoneOffset();

/**
 * Lists the offsets from UTC that the browser's time zone has had, oldest first.
 * @returns {{ from_ms: number, minutes: number }[]}
 */
function zoneOffsets() {
  const now = Date.now();
  const start = now - KNOWN_WEEKS * WEEK_MS;
  const offsets = [{ from_ms: start, minutes: offsetAt(start) }];
  for (let week = start; week <= now; week += WEEK_MS) {
    let [before, after] = [week, week + WEEK_MS];
    if (offsetAt(before) === offsetAt(after)) continue;
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (offsetAt(middle) === offsetAt(before)) before = middle;
      else after = middle;
    }
    offsets.push({ from_ms: after, minutes: offsetAt(after) });
  }
  return offsets;
}

/**
 * Parses a revision, an age or a time with the parser of the command line, in the browser's time zone. If the text is
 * invalid or ambiguous, the error names the cause.
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<PointInTime>}
 */
export const parsePointInTime = async (text, signal) =>
  (await syntax({ point_in_time: { text, offsets: zoneOffsets() } }, signal)).point_in_time;

/**
 * Returns the time of a parsed point in milliseconds, or NaN for a revision.
 * @param {PointInTime} [point]
 * @returns {number}
 */
export const timeOf = point => (point?.age_ms ? Date.now() - Number(point.age_ms) : Number(point?.time_ms));
