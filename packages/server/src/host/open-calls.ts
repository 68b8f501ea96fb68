/** Builds the routes for calls over HTTP from the option `calls`. */
import { randomUUID } from 'node:crypto';
import { OxbowError, type ReplicaId } from '@oxbow/sdk/internal';
import { BodyMemory } from '../calls/body-memory.js';
import { CallRoutes } from '../calls/call-routes.js';
import { offersOf } from '../calls/offers.js';
import type { OperationsParts } from '../calls/operations.js';
import { FairMemory } from '../clients/fair-memory.js';
import type { NodeLimits } from '../clients/limits.js';
import { CallsHttp, type CallsHttpOptions } from '../drivers/calls/calls-http.js';
import { systemClock } from '../drivers/process/host-clock.js';
import { nodeCaller, type NodeCallerParts } from './node-calls.js';
import type { ServerOptions } from './server-options.js';

export interface OpenCalls {
  readonly http: CallsHttp;
  readonly answers: Pick<FairMemory, 'bytes'>;
  /** Resolves when the requests that were under way have their replies. */
  close(): Promise<void>;
}

type CallsParts = Pick<NodeCallerParts, 'accept' | 'logger' | 'linksMax'>
  & Pick<CallsHttpOptions, 'origins' | 'meter'> & Pick<OperationsParts, 'runApp'>
  & Pick<NodeLimits, 'answersBytesMax' | 'bodiesBytesMax'>;

/** RFC 6749, section 3.3. */
const SCOPE = /^[!#-[\]-~]+( [!#-[\]-~]+)*$/;

/** Undefined: calls are off. Errors: `bad-app`, `config-invalid`. */
export function openCalls(options: ServerOptions, parts: CallsParts): OpenCalls | undefined {
  const { app, calls = false, behindProxy = false } = options;
  if (calls === false) return undefined;
  const { issuer, scope } = calls === true ? {} : calls;
  if (issuer !== undefined && !(URL.canParse(issuer) && /^https?:/.test(issuer))) {
    throw new OxbowError('config-invalid', `Cannot use '${issuer}' as the issuer for calls: give the URL of your OAuth server.`);
  }
  if (scope !== undefined && issuer === undefined) {
    throw new OxbowError('config-invalid', 'Cannot use a scope for calls without an issuer. Give --calls-issuer or `calls.issuer` as well.');
  }
  if (scope !== undefined && !(typeof scope === 'string' && SCOPE.test(scope))) {
    throw new OxbowError('config-invalid', `Cannot use '${scope}' as the scope for calls: give one text of ASCII names without quotes, separated by single blanks.`);
  }
  const offers = offersOf(app);
  if (offers.size === 0) parts.logger.log('warn', 'calls-empty', { message: NOTHING_OFFERED });
  // reason: a UUID is a valid replica id.
  const newId = (): ReplicaId => randomUUID() as ReplicaId;
  const caller = nodeCaller({ ...parts, app, newId, clock: systemClock });
  const answers = new FairMemory(parts.answersBytesMax);
  const memory = { answers, bodies: new BodyMemory(parts.bodiesBytesMax) };
  const routes = new CallRoutes(offers, memory, { ...parts, app, caller, now: systemClock.now });
  const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  return {
    http: new CallsHttp({ ...parts, routes, issuer, scope, behindProxy }),
    answers,
    async close() {
      // The node's last answers are delivered at the end of this turn, and written in the next.
      await nextTurn();
      caller.stop();
      await nextTurn();
    },
  };
}

const NOTHING_OFFERED = 'Calls are on, but the app offers nothing. Give a mutation or a query a `description`.';
