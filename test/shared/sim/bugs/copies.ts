/** Planted bugs that take an equal ID as proof that two updates are the same. */
import { SHOWN_ONCE } from '../checks/oracle.js';
import { FOLLOWS } from '../checks/shown.js';
import type { Scene } from '../swarm.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const server = 'packages/server/src';

/** One person carries files between programs that are often offline, and one of them is copied. */
const WITH_FILES: Scene = {
  servers: 1, browsers: 0, programs: 2, peers: 0,
  faults: {
    restore: undefined, app: {}, titleChars: 0, spaces: ['team'], keptEntries: 6,
    programs: {
      isCopied: true, crashEveryMs: 0, powerLoss: 0, readEveryMs: 0, offlineEveryMs: 2_000,
      files: { everyMs: 150, bundles: 0, people: 1 }, runs: { everyMs: 0, activeMax: 1_000 },
      store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
    },
  },
};

export const COPY_BUGS: readonly PlantedBug[] = inScene(WITH_FILES, [
  {
    name: 'repeat-shown-on-its-commit',
    what: 'a pending update still changes rows after it has been committed under another ID',
    breaks: SHOWN_ONCE,
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'state.hideCommitted(csnBefore);',
    put: 'void csnBefore;',
  },
  {
    name: 'seen-update-needs-no-proof',
    what: 'the server assumes that the updates which an author has seen have run',
    breaks: FOLLOWS,
    file: `${server}/space/ledger/repeats.ts`,
    find: 'return (last?.seq === seq && last.madeAt === at)',
    put: 'return seq > 0',
  },
  {
    name: 'imported-update-is-unseen',
    what: 'an update does not name the imported updates that its author has seen',
    breaks: FOLLOWS,
    file: `${sdk}/replica/log/log.ts`,
    find: 'held.get(held.last)?.own === false &&',
    put: 'held.get(held.last)?.isAwaited === false &&',
  },
  {
    name: 'import-trusts-a-copys-commit',
    what: 'an imported update counts as new because the commit of a copy had its ID first',
    breaks: 'no request is applied twice',
    file: `${sdk}/replica/carried-update.ts`,
    find: 'bearers.some((one) => isSameId(one.id, id))',
    put: 'bearers.length > 0',
    without: {
      file: `${sdk}/replica/identity/reissue.ts`,
      find: '{ ...update.context, isUnsure: true }',
      put: 'update.context',
    },
  },
]);
