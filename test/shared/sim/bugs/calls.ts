/** Planted bugs in calls over HTTP (../calls/). */
import type { Scene } from '../swarm.js';
import type { PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';

const ALONE: Scene = { calls: 1, combined: 1, servers: 1, browsers: 0, features: [] };
const READING: Scene = { ...ALONE, queries: 1 };
const FAILING_OVER: Scene = { calls: 1, servers: 3, browsers: 0, partitions: 0, outage: 'none' };

export const CALL_BUGS: readonly PlantedBug[] = [
  {
    name: 'key-in-later-commit',
    what: 'the idempotency key of a call is written by the commit of the next call',
    breaks: 'each call takes effect once',
    home: ALONE,
    file: `${server}/space/decision.ts`,
    find: 'return { ...decision, effects: [...ofKey, ...effects] };',
    put: `const { late = [] } = Object(this);
    Object.assign(this, { late: ofKey });
    return { ...decision, effects: [...late, ...effects] };`,
  },
  {
    name: 'call-answered-before-chosen',
    what: 'a leader answers a call before its commit is chosen',
    breaks: 'an answered call has its commit',
    home: ALONE,
    file: `${server}/group/client-calls.ts`,
    find: 'return { csn: entry.csn, answer:',
    put: 'return { csn: 0, answer:',
  },
  {
    name: 'keyless-call-sent-again',
    what: 'a node sends a call without a key again when its leader is lost',
    breaks: 'each call takes effect once',
    home: FAILING_OVER,
    file: `${server}/calls/caller.ts`,
    find: 'next(call.key === undefined ? { ...result, retryMs: undefined } : result);',
    put: 'next(result);',
  },
  {
    name: 'unconfirmed-call-said-to-fail',
    what: 'a caller gets an ordinary error although its call may have taken effect',
    breaks: 'a call that has failed has no effect',
    home: FAILING_OVER,
    file: `${server}/calls/caller.ts`,
    find: 'done(isOpen ? unconfirmed(call, result) : result);',
    put: 'done(result);',
  },
  {
    name: 'unread-answer-not-counted',
    what: 'an answer no longer counts once it is written',
    breaks: 'calls stay within their memory',
    home: READING,
    file: `${server}/calls/responder.ts`,
    find: 'this.#drop = this.#cut;',
    put: 'this.#leave();',
  },
  {
    name: 'newest-answer-gives-way',
    what: 'a full memory for answers refuses whoever comes last',
    breaks: 'one caller never costs another an answer',
    home: READING,
    file: `${server}/clients/fair-memory.ts`,
    find: 'most === own && own.tenants.has(tenant)',
    put: 'own.tenants.has(tenant)',
  },
  {
    name: 'body-counted-for-ever',
    what: 'the memory of a body is never given back',
    breaks: 'a request that has ended takes no memory',
    home: READING,
    file: `${server}/calls/call-routes.ts`,
    find: 'weighBody(0);',
    put: 'if (user === "modest") weighBody(0);',
  },
];
