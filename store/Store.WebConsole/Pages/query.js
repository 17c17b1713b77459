import { useEffect, useMemo, useState } from './libraries.js';

/** Resumes the repeating queries that the store has rejected, for example after a login. */
export const retryRejected = () => dispatchEvent(new Event('retry'));

/**
 * Runs an asynchronous task whenever the inputs change, and returns { value, error, busy, reload }. While `busy` is
 * set, the value belongs to earlier inputs.
 *
 * If `seconds` is set, the task repeats after that delay while the page is visible. A repetition that fails keeps the
 * last value, and `failedAt` is the time of the first of these failures. A request that the store has rejected is not
 * repeated until `retryRejected` is called.
 */
export function useQuery(task, inputs, seconds) {
  const [reloads, setReloads] = useState(0);
  const [state, setState] = useState({});
  const run = useMemo(() => ({}), [...inputs, reloads]);
  useEffect(() => {
    const stop = new AbortController();
    let timer;
    const fail = error => before =>
      before.run === run ? { failedAt: Date.now(), ...before, error } : { run, error, failedAt: Date.now() };
    const execute = async () => {
      const outcome = await task(stop.signal).then(value => ({ value }), error => ({ error }));
      if (stop.signal.aborted) return;
      setState(outcome.error ? fail(outcome.error) : { run, ...outcome });
      if (!seconds) return;
      if (outcome.error?.isRejection) addEventListener('retry', execute, { once: true, signal: stop.signal });
      else schedule();
    };
    const schedule = () => (timer = setTimeout(() => (document.hidden ? schedule() : execute()), seconds * 1000));
    execute();
    return () => (stop.abort(), clearTimeout(timer));
  }, [run]);
  const busy = state.run !== run;
  return { ...state, error: busy ? undefined : state.error, busy, reload: () => setReloads(before => before + 1) };
}
