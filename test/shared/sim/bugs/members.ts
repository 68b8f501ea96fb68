/** Planted bugs in rights from rows, in forgetting spaces, and in queries across spaces. */
import { SHARED_MONEY } from '../sharing.js';
import type { Scene } from '../swarm.js';
import { QUIET_NETWORK } from '../world/network.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const watches = 'packages/server/src/group/rights/right-watches.ts';
const waits = 'this.#waiting.push({ right, csn: actor.nextCsn - 1 });';

/** The log is slow, so that many commits are executed but not chosen. */
const ONE_SERVER = {
  servers: 1, programs: 3, browsers: 0, members: 1,
  faults: {
    turmoilMs: 3_000, mutateEveryMs: 100, burst: 1, titleChars: 0,
    money: SHARED_MONEY, network: QUIET_NETWORK, sharing: { posts: 0, unopened: 0 },
    members: { changeEveryMs: 100, flickers: 0.5, shifts: 0.1 },
    servers: { disk: { meanMs: 20, slow: 0, tears: false }, crashInSync: 0 },
  },
} satisfies Scene;

const PARTITIONS: Scene = {
  ...ONE_SERVER, postgres: 1, servers: 2, partitions: 4, peers: 0, history: 0,
  faults: {
    ...ONE_SERVER.faults, turmoilMs: 5_000, servers: {}, sharing: { posts: 0.7, unopened: 0 },
    members: { changeEveryMs: 100, flickers: 0, shifts: 0, forgets: 0 },
  },
};

const TOKENS: Scene = {
  servers: 1, programs: 3, browsers: 0, sharing: 1, rights: 2, erasure: 0, files: 0, closing: 0,
  faults: { turmoilMs: 4_000, restore: undefined, app: {}, money: SHARED_MONEY },
};

export const MEMBER_BUGS: readonly PlantedBug[] = [
  ...inScene(ONE_SERVER, [
    {
      name: 'right-only-at-open',
      what: 'the access rule runs only when a link opens the space',
      breaks: 'a link gets data only while its user has the right',
      file: watches,
      find: 'for (const watch of touched) watch.runRule();',
      put: '',
    },
    {
      name: 'right-granted-at-once',
      what: 'a new right counts before its commit is chosen',
      breaks: 'a member has all rows',
      file: watches,
      find: waits,
      put: 'this.#waiting.push({ right, csn: includesRead(right) ? 0 : actor.nextCsn - 1 });',
    },
    {
      name: 'right-ended-at-once',
      what: 'a device is told to delete its rows before the commit is chosen',
      breaks: 'no member is told that the right has ended',
      file: watches,
      find: waits,
      put: 'this.#waiting.push({ right, csn: includesRead(right) ? actor.nextCsn - 1 : 0 });',
    },
    {
      name: 'right-after-telling',
      what: 'chosen commits are sent before the new answers of the access rule take effect',
      breaks: 'a link gets data only while its user has the right',
      file: watches,
      find: 'this.#takeEffect(due.right);',
      put: 'this.#watches.prove(() => this.#ruleSpace && this.#takeEffect(due.right));',
    },
    {
      name: 'right-of-the-link-writes',
      what: 'an update is checked against the right with which its link reads',
      breaks: 'an applied update had the right at its place',
      file: 'packages/server/src/group/served-client.ts',
      find: 'this.#rightTo(other, ask)',
      put: '(other === space ? this.#rightInEffect(space) : this.#rightTo(other, ask))',
      without: {
        file: watches,
        find: "return typeof this.#newest === 'string' ? this.#newest : 'none';",
        put: 'return this.right;',
      },
    },
    {
      name: 'right-keeps-one-answer',
      what: 'only the newest waiting answer of the access rule is remembered',
      breaks: 'a link gets data only while its user has the right',
      file: watches,
      find: waits,
      put: 'this.#waiting = [{ right, csn: actor.nextCsn - 1 }];',
    },
    {
      name: 'forget-drops-last-number',
      what: '`forget` deletes the number of the last own update',
      breaks: 'no replica is taken for a copy',
      file: `${sdk}/replica/space/space.ts`,
      find: 'ids.wasOurs(replica) || log.lastSeq(replica) !== undefined',
      put: '(!mayReset && ids.wasOurs(replica)) || log.lastSeq(replica) !== undefined',
      faults: {
        members: { changeEveryMs: 0, forgets: 1, shifts: 0 },
        sharing: { posts: 0, closeEveryMs: 100 },
        network: { ...QUIET_NETWORK, meanMs: 40 },
      },
    },
    {
      name: 'across-misses-arrival',
      what: 'a space that arrives later marks no query across spaces',
      breaks: 'a copy that is built from a watch equals the query',
      file: `${sdk}/features/across/listed-spaces.ts`,
      find: 'this.#look(true);',
      put: 'this.missing = this.missing.filter((name) => name !== member.name);',
    },
    {
      name: 'across-reverse-merges-forwards',
      what: 'a reversed scan across spaces merges their rows forwards',
      breaks: '`across` equals the query on the union of the rows',
      file: `${sdk}/features/across/machine/merged-reader.ts`,
      find: 'return isLower !== this.#reverse;',
      put: 'return isLower;',
    },
  ]),
  ...inScene(PARTITIONS, [{
    name: 'right-elsewhere-unchecked',
    what: 'the access rule of a space in another partition is not checked again at the commit',
    breaks: 'an applied update had the right at its place',
    file: 'packages/server/src/space/decision.ts',
    find: 'this.#alsoReading(decision, reads)',
    put: 'decision',
  }]),
  ...inScene(TOKENS, [{
    name: 'forbidden-deletes-rows',
    what: 'a device deletes its rows when its token lacks the right',
    breaks: 'only `access-ended` and `forget` delete rows',
    file: `${sdk}/replica/links/sync-link.ts`,
    find: "if (code === 'forbidden') this.#renewSoon(talk);",
    put: `if (code === 'forbidden') this.#renewSoon(talk);
      if (code === 'forbidden' && sendingOnly !== true) this.#owner.onAccessEnded?.(talk.space);`,
  }]),
];
