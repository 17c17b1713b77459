export const count = number => Number(number ?? 0).toLocaleString();

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (bytes = Number(bytes ?? 0); bytes >= 1024 && unit < units.length - 1; unit++) bytes /= 1024;
  return `${bytes.toLocaleString(undefined, { maximumFractionDigits: 1 })}\u00a0${units[unit]}`;
}

export const plural = (number, one, many = one + 's') => `${count(number)} ${Number(number) === 1 ? one : many}`;

/** Formats a time so that the CLI accepts it. The date is omitted if it is today. */
export function time(milliseconds) {
  if (!Number(milliseconds)) return '';
  const [day, clock] = new Date(Number(milliseconds)).toLocaleString('sv').split(' ');
  return day === new Date().toLocaleDateString('sv') ? clock : `${day} ${clock}`;
}

const UNITS = [[120, 1, 's'], [7200, 60, 'min'], [172800, 3600, 'h'], [Infinity, 86400, 'days']];

export function duration(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  const [, length, unit] = UNITS.find(([most]) => seconds < most);
  return `${Math.floor(seconds / length)}\u00a0${unit}`;
}

/** Revisions that were migrated from etcd have no time. */
export const ago = milliseconds =>
  !Number(milliseconds) ? 'time unknown'
  : Date.now() - milliseconds < 2000 ? 'just now'
  : `${duration(Date.now() - milliseconds)}\u00a0ago`;

/** Joins the nonzero counts of [count, label] pairs, as in "2 created, 1 deleted". */
export const tally = (...parts) =>
  parts.filter(([number]) => number > 0).map(([number, label]) => `${count(number)} ${label}`).join(', ');
