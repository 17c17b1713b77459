// A standby serves no writes and no leases, so the pages explain that instead of sending requests that must fail.
import { html } from './libraries.js';
import { call } from './api.js';
import { Notice } from './parts.js';
import { useQuery } from './query.js';

/** Returns the state of the standby or shadow, or undefined on a primary. */
export const readStandby = async signal => (await call('history/health', {}, signal)).standby;

export const useStandby = () => useQuery(readStandby, []).value;

export const sourceOf = standby => (standby.is_shadow ? 'etcd' : 'the primary');

export const ReadOnly = ({ standby }) => html`
  <${Notice}>
    ${standby.is_shadow
      ? html`A shadow writes no keys to etcd. Write the value there with <code>etcdctl put</code>.`
      : 'A standby is read-only. Use the console of the primary to change keys.'}
  <//>`;
