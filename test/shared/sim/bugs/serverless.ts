/** Planted bugs in groups without a server (../serverless/). */
import { GROUP_MONEY } from '../serverless/draw.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const group = 'packages/sdk/src/features/group';
const QUIET = {
  reuseEveryMs: 0, falseViewEveryMs: 0, fullEveryMs: 0, broken: 0, powerLoss: 0, moves: false, cutsCopying: 0,
};
const TAKE_OVERS = { ...QUIET, deputyEveryMs: 500, takeOverEveryMs: 500, cutOffEveryMs: 1_500 };
/** A deputy takes over with force before it has got all spaces. */
const HALF_COPIES = {
  serverless: { ...TAKE_OVERS, cutsCopying: 1, forces: 1 }, turmoilMs: 20_000,
  spaces: ['team', 'other'], money: { ...GROUP_MONEY, few: 1 }, mutateEveryMs: 400,
};

export const SERVERLESS_BUGS: readonly PlantedBug[] = inScene({
  serverless: 1, programs: 3, browsers: 0, faults: { turmoilMs: 12_000 },
}, [
  {
    name: 'any-view-followed',
    what: 'a device follows any view that the group has signed',
    breaks: 'a device never goes back to an earlier view',
    faults: { serverless: { ...TAKE_OVERS, falseViewEveryMs: 500 } },
    file: `${group}/machine/views.ts`,
    find: 'if (isKnown(views, met)) return views;',
    put: 'if (view.id !== own.view.id) return { own: met, rivals };\n  if (isKnown(views, met)) return views;',
    without: {
      file: `${group}/machine/group-link.ts`,
      find: '(succession.views && isKnown(succession.views, met))',
      put: 'false',
    },
  },
  {
    name: 'view-not-checked',
    what: 'a device follows a view without checking its signature',
    breaks: 'nobody accepts a forged view',
    faults: { serverless: { ...QUIET, falseViewEveryMs: 500 } },
    file: `${group}/machine/group-link.ts`,
    find: 'this.#out.check(viewCheck(key, met.signed), () => {',
    put: '((then: () => void, _error: unknown) => then())(() => {',
  },
  {
    name: 'deputy-keeps-history',
    what: 'a deputy goes on in the history of the former primary',
    breaks: 'one history has one primary',
    faults: { serverless: TAKE_OVERS },
    file: `${group}/succession.ts`,
    find: 'const history = this.#parts.newId();\n      const made = { id: history,',
    put: 'const { history } = parent;\n      const made = { id: this.#parts.newId(),',
  },
  {
    name: 'deputy-without-ledger',
    what: 'a deputy takes over the rows, but not the ledger',
    breaks: 'a new history knows which updates it has',
    faults: { serverless: TAKE_OVERS },
    file: `${group}/take-over.ts`,
    find: 'rows, ledger, entries };',
    put: 'rows, ledger: [], entries };',
  },
  {
    name: 'deputy-keeps-half-an-update',
    what: 'a deputy takes over with the commit of an update in one space, and without that in another',
    breaks: 'an update happens in all its spaces or in none',
    faults: { ...HALF_COPIES, keptEntries: 1_000 },
    file: `${group}/machine/whole-cut.ts`,
    find: 'csns.set(space, first.csn - 1);\n      isStable = false;',
    put: '',
  },
  {
    name: 'half-an-update-in-rows',
    what: 'the rows of a space do not say which commits of other spaces belong to them',
    breaks: 'an update happens in all its spaces or in none',
    faults: { ...HALF_COPIES, keptEntries: 4 },
    file: 'packages/server/src/group/group.ts',
    find: 'notesPartners: config.certifier?.isOfGroup,',
    put: '',
  },
  {
    name: 'deputy-with-a-short-ledger',
    what: 'a primary tells its members only about the replicas that wrote last',
    breaks: 'a new history knows which updates it has',
    faults: { serverless: TAKE_OVERS, keptEntries: 4, programs: { runs: { everyMs: 0, activeMax: 1 } } },
    file: 'packages/server/src/group/space-feed.ts',
    find: 'if (this.#isOfGroup || isForeign(this.#history, realHistory(theirHistory))) return undefined;',
    put: 'if (isForeign(this.#history, realHistory(theirHistory))) return undefined;',
  },
  {
    name: 'group-lost-with-the-store',
    what: 'a device whose store was deleted writes its rows again without the record of its group',
    breaks: 'a store that a primary has welcomed knows its group',
    faults: {
      serverless: QUIET,
      programs: { crashEveryMs: 2_000, store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 2_000, evicted: 0 } },
    },
    file: 'packages/sdk/src/replica/identity/identity.ts',
    find: ', ...this.#companions?.() ?? []]',
    put: ']',
  },
  {
    name: 'invitation-works-twice',
    what: 'a second device can join with an invitation that was used',
    breaks: 'an invitation admits one device',
    faults: { serverless: { ...QUIET, reuseEveryMs: 500 } },
    file: `${group}/roster.ts`,
    find: "if (invitation.usedBy !== null) return 'invitation-used';",
    put: '',
  },
]);
