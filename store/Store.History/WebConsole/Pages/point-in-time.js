const UNITS = { s: 1, m: 60, h: 3600, d: 86400 };

/** Parses a revision, an age such as 10m, or a time, like the CLI does. Returns null for any other text. */
export function parsePointInTime(text) {
  if (/^\d+$/.test(text.trim())) return { revision: text.trim() };
  const [, number, unit] = /^(\d+)\s*([smhd])$/.exec(text.trim()) ?? [];
  if (unit) return { age_ms: String(number * UNITS[unit] * 1000) };
  const clock = /^(\d\d?):(\d\d)(?::(\d\d))?$/.exec(text.trim());
  if (clock) {
    // Use the most recent occurrence of this time of day.
    const last = new Date();
    last.setHours(...clock.slice(1).map(part => Number(part ?? 0)), 0);
    if (last > Date.now()) last.setDate(last.getDate() - 1);
    return { time_ms: String(last.getTime()) };
  }
  const [, day, rest] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d.*))?$/.exec(text.trim()) ?? [];
  // Date.parse treats a date without a time as UTC, but users expect local time.
  const milliseconds = day ? Date.parse(`${day}T${rest ?? '00:00'}`) : NaN;
  return Number.isNaN(milliseconds) ? null : { time_ms: String(milliseconds) };
}

/** Returns the time of a parsed point in milliseconds, or NaN for a revision. */
export const timeOf = point => (point?.age_ms ? Date.now() - point.age_ms : Number(point?.time_ms));
