import { html as untypedHtml } from './libraries.js';
import { syntax, userName } from './api.js';
import { Command, Failure, Loading } from './parts.js';
import { useQuery } from './query.js';

/** @type {(strings: TemplateStringsArray, ...values: unknown[]) => unknown} */
const html = untypedHtml;

/**
 * Shows a command for the cluster, user and keyspace of this page. The code of the command line builds it.
 * @param {{ request: object, proxy: ?{ user?: string, target?: object } }} props The request is a SyntaxRequest.
 */
export function SuggestedCommand({ request, proxy }) {
  const target = { ...(proxy ? proxy.target : { endpoint: location.origin }), user: proxy?.user ? '' : userName() };
  const complete = { ...request, target };
  /** @param {AbortSignal} signal */
  const build = signal => syntax(complete, signal);
  const { value, error, busy } = useQuery(build, [JSON.stringify(complete)]);
  if (busy) return html`<${Loading} />`;
  return error ? html`<${Failure} error=${error} />` : html`<${Command} text=${value.command} />`;
}
