import { useEffect, useMemo, useState } from './libraries.js';

/**
 * Runs an asynchronous task whenever the inputs change, and returns { value, error, busy, reload }. While `busy` is
 * set, the value belongs to earlier inputs.
 *
 * If `seconds` is set, the task repeats after that delay while the page is visible. A repetition that fails keeps the
 * last value, and `failedAt` is the time of the first of these failures.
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
      const next = await task(stop.signal).then(value => ({ run, value }), fail);
      if (stop.signal.aborted) return;
      setState(next);
      if (seconds) schedule();
    };
    const schedule = () => (timer = setTimeout(() => (document.hidden ? schedule() : execute()), seconds * 1000));
    execute();
    return () => (stop.abort(), clearTimeout(timer));
  }, [run]);
  const busy = state.run !== run;
  return { ...state, error: busy ? undefined : state.error, busy, reload: () => setReloads(before => before + 1) };
}
