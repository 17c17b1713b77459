import { html } from './libraries.js';

const CIRCLE = 'M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0';

const paths = {
  logo: 'M4 7l8-4 8 4-8 4zM4 12l8 4 8-4M4 17l8 4 8-4',
  overview: 'M3 12h4l3-7 4 14 3-7h4',
  changes: `${CIRCLE}M12 7v5l3 2`,
  restore: 'M8 5L4 9l4 4M4 9h10a5.5 5.5 0 0 1 0 11h-4',
  keys: 'M3 16a4 4 0 1 0 8 0a4 4 0 1 0-8 0M10 13l10-9M16 8l3 3',
  usage: 'M4 6h16M4 12h10M4 18h5',
  backups: 'M3 5h18v4H3zM5 9v11h14V9M10 13h4',
  leases: 'M6 11h12v9H6zM8 11V8a4 4 0 0 1 8 0v3',
  tenants: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  access: 'M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M5 21a7 6 0 0 1 14 0',
  ok: `${CIRCLE}M8 12l3 3 5-6`,
  info: `${CIRCLE}M12 11v5M12 8v.1`,
  warning: 'M12 4L2.5 20h19zM12 10v4M12 17v.1',
  critical: `${CIRCLE}M9 9l6 6M15 9l-6 6`,
  deleted: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  changed: 'M4 20l1-4L16 5l3 3L8 19z',
  created: 'M12 5v14M5 12h14',
  chevron: 'M9 6l6 6-6 6',
};

export const Icon = ({ name }) =>
  html`<svg class="icon ${name}-icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${paths[name]} /></svg>`;
