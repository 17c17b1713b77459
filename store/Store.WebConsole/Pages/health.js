// Shows the health that the member has assessed. The page adds only what a member cannot report: that it is not heard.
import { html } from './libraries.js';
import { StoreError, UNAVAILABLE, call } from './api.js';
import { timesOf } from './coverage.js';
import { time } from './format.js';
import { Command, Notice } from './parts.js';
import { retryRejected, useQuery } from './query.js';
import { SuggestedCommand } from './suggested-command.js';

const LEVELS = { HEALTHY: 'ok', WARNING: 'warning', CRITICAL: 'critical' };

export const levelOf = ({ severity = 'HEALTHY' }) => LEVELS[severity];

export const problemsOf = (health, topic) => health?.assessment?.problems?.filter(one => one.topic === topic) ?? [];

export const Problem = ({ problem, proxy }) => html`
  <strong>${problem.title}${problem.from_ms && ` ${timesOf(problem)}`}.</strong> ${problem.advice}
  ${problem.see_standby_status && html`
    ${' '}This command shows the details:<${SuggestedCommand} request=${{ standby_status: true }} proxy=${proxy} />`}
  ${problem.command && html`<${Command} text=${problem.command} />`}
  ${problem.action && html`<p><button type="button" onClick=${retryRejected}>${problem.action}</button></p>`}`;

function failureProblem(error, failedAt, proxy) {
  if (error.needsLogin && !proxy?.user)
    return {
      title: 'The member requires a login',
      advice: 'Authentication has been enabled, the session has expired, or the user or its password has changed.',
      action: 'Log in',
    };
  if (error.isRejection)
    return { title: 'The member rejects your requests', advice: `Cause: ${error.message}.`, action: 'Try again' };
  if (error instanceof StoreError)
    return {
      title: error.code === UNAVAILABLE ? 'The store has been unavailable' : 'Requests have been failing',
      from_ms: failedAt,
      advice: `Cause: ${error.message}.`,
    };
  return {
    title: 'This member has not responded',
    from_ms: failedAt,
    advice: 'Check that the member is running, and "store console" too if you use it.',
  };
}

/** Returns what the Overview page shows: { level, title, problems }. */
export function verdictOf({ health, error, failedAt, proxy }) {
  if (error) return { level: 'critical', title: 'Health unknown', problems: [failureProblem(error, failedAt, proxy)] };
  const { assessment, version } = health;
  if (assessment) return { level: levelOf(assessment), title: assessment.title, problems: assessment.problems ?? [] };
  const problem = {
    title: `This member runs version ${version}, which does not assess its health`,
    advice: 'Until it is upgraded, check it with this command:',
    command: 'etcdctl endpoint status --write-out table',
  };
  return { level: 'info', title: 'Health unknown', problems: [problem] };
}

/** Warns that a standby is behind, because its keys and its history would look like those of an idle source. */
export function LagNotice({ proxy }) {
  const { value: health } = useQuery(signal => call('history/health', {}, signal), [], 5);
  // Version 0.1.0 reports its lag, but does not judge it.
  if (health?.standby && !health.assessment && !health.standby.is_copying)
    return html`
      <${Notice}>
        This member has what was written to its source until ${time(Date.now() - (health.standby.lag_ms ?? 0))}.
      <//>`;
  return problemsOf(health, 'LAG').map(problem => html`
    <${Notice} level=${levelOf(problem)}><${Problem} problem=${problem} proxy=${proxy} /><//>`);
}
