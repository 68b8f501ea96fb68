/** Planted bugs that show among the tabs of one browser profile. */
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const server = 'packages/server/src';

/** Pages do not use `tabs()`, are often opened and left, and sometimes have a broken store. */
const PAGES_WITHOUT_TABS: ListedBug['faults'] = {
  keptEntries: 4, titleChars: 0, restore: undefined, app: {},
  browsers: {
    alone: 1, awayMs: 4_000, openEveryMs: 1_000, offlineEveryMs: 3_000,
    closeEveryMs: 0, crashEveryMs: 0, quitEveryMs: 0,
    store: { fullEveryMs: 0, broken: 0.3, deletedEveryMs: 0, evicted: 0 },
  },
};

/** The browser often ends with unsent updates, and then often finds its store damaged. */
const DAMAGED_PROFILES: ListedBug['faults'] = {
  restore: undefined, mutateEveryMs: 1_500,
  browsers: {
    quitEveryMs: 3_000, offlineEveryMs: 500, openEveryMs: 500, closeEveryMs: 0, crashEveryMs: 0,
    store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0.5 },
  },
};

const MANY_RETRIES = {
  rooms: ['blue'], mutateEveryMs: 250, burst: 1, browsers: { retries: 1, alone: 0, openEveryMs: 500 },
};

const bugs: readonly ListedBug[] = [
  {
    name: 'tabs-no-fence',
    what: 'a tab that was frozen writes over the store although another tab has taken the store over',
    breaks: 'a tab writes no more after another has taken the store over',
    file: `${sdk}/drivers/storage/fenced-store.ts`,
    find: '    }, keyOf(this.#epoch + 1));',
    put: '    });',
  },
  {
    name: 'tabs-number-shared',
    what: 'a tab writes under the id of another tab that is still open',
    breaks: 'each tab keeps its own id',
    file: `${sdk}/features/tabs/machine/election.ts`,
    find: '    this.#tabNumber += 1;\n',
    put: '    this.#tabNumber += 1;\n    if (this.#tabNumber === 2) {\n      this.#tabNumber = 1;\n      return this.tabNumberHeld();\n    }\n',
  },
  {
    name: 'tabs-own-dropped-at-takeover',
    what: 'a tab that takes the store over does not save its own unsent updates in it',
    breaks: 'an update that is reported as saved is on disk',
    file: `${sdk}/features/tabs/machine/bring-together.ts`,
    find: '  const given = give(memory, disk);',
    put: '  const given = [...memory.tentative].slice(0, 0);',
  },
  {
    name: 'tabs-unsaved-forgotten',
    what: 'a tab that was frozen forgets the updates that it had not saved when another tab took the store over',
    breaks: 'a replica shows its own updates',
    file: `${sdk}/features/tabs/machine/tab-side.ts`,
    find: "own && stage === 'local' && id.replica !== state.ids.replica));",
    put: "own && stage === 'local'));",
  },
  {
    name: 'tabs-number-goes-on-too-early',
    what: 'a tab takes over the id of a closed tab, and writes before it knows all updates of that tab',
    breaks: 'a receipt tells the truth',
    file: `${sdk}/features/tabs/machine/tab-side.ts`,
    find: '  return state.history === history && state.csn >= csn\n',
    put: '  return state.csn >= 0 || state.history === history && state.csn >= csn\n',
  },
  {
    name: 'tabs-told-saved-before-the-disk',
    what: 'a tab reports its update as saved when the tab that writes the store has it, but the disk does not',
    breaks: 'an update that is reported as saved is on disk',
    file: `${sdk}/features/tabs/machine/tab-side.ts`,
    find: "saved: log.through('saved'),",
    put: 'saved: Object.fromEntries(log.entries.filter(({ own }) => own).map(({ update: { id } }) => [id.replica, id.seq])),',
  },
  {
    name: 'tabs-deleted-not-rewritten',
    what: 'a tab whose store was deleted writes only new data to the new store',
    breaks: 'no saved update is lost',
    file: `${sdk}/replica/machine.ts`,
    find: '      for (const open of this.spaces.values()) open.startOver();\n',
    put: '',
  },
  {
    name: 'tabs-in-the-leader-tabs-version',
    what: 'an update of a tab with another version of the app is saved with the version of the tab that writes the store',
    breaks: 'each update is applied once',
    file: `${sdk}/replica/space/settlement.ts`,
    find: '    const entry = new LogEntry(update, own, state.userOf(update.id.replica));',
    put: `    const version = state.runner.app.definitions.get(update.name)?.version ?? 1;
    update = { ...update, version };
    const entry = new LogEntry(update, own, state.userOf(update.id.replica));`,
  },
  {
    name: 'tabs-loss-not-noted',
    what: 'only the first page that opens a new store learns that the old one is lost',
    breaks: 'a browser reports what it loses',
    file: `${sdk}/drivers/storage/store-witness.ts`,
    find: '    if (isFresh) spaces?.add(GONE);\n    this.#become(spaces ?? []);',
    put: '    if (isFresh || spaces === undefined) this.#become([]);\n    if (isFresh) spaces?.add(GONE);',
  },
  {
    name: 'tabs-missing-record-not-noticed',
    what: 'a replica does not compare its updates with the note of what it had saved',
    breaks: 'a browser reports what it loses',
    // Updates must stay unsent until their tab has noted them.
    faults: { ...DAMAGED_PROFILES, mutateEveryMs: 3_000, servers: { crashEveryMs: 500, downMs: 8_000 } },
    file: `${sdk}/host/stored-space.ts`,
    find: '{ ...read, lastSaved, isChecked',
    put: '{ ...read, isChecked',
  },
  {
    name: 'tabs-salvage-unused',
    what: 'a store with damaged rows is replaced without the updates of the spaces that are not open yet',
    breaks: 'no saved update is lost',
    faults: DAMAGED_PROFILES,
    file: `${sdk}/host/replica-host.ts`,
    find: 'salvaged ? spacesWithWork(salvaged) : []',
    put: 'salvaged ? spacesWithWork({ ...salvaged, updates: [] }) : []',
  },
  {
    name: 'tabs-issued-anew-twice',
    what: 'a tab gives an update a new id although the tab that writes the store has done so, too',
    breaks: 'no request is applied twice',
    file: `${sdk}/features/tabs/machine/tab-side.ts`,
    find: 'own && (id.replica !== replica || isKept(entry))',
    put: 'own && id.replica !== replica',
    without: {
      file: `${server}/space/ledger/repeats.ts`,
      find: 'return this.#reissued.outcomeOf(update, user) ??',
      put: 'if (update.at !== -1) return undefined;\n    return this.#reissued.outcomeOf(update, user) ??',
    },
  },
  {
    name: 'tabs-taken-back-twice',
    what: 'the server applies each undo of one update when several tabs ask for it',
    breaks: 'an update is undone once',
    faults: {
      keptEntries: 1_000, titleChars: 0, restore: undefined,
      browsers: { undos: 1, freezeEveryMs: 1_500, frozenMs: 4_000, alone: 0 },
    },
    file: `${server}/space/ledger/follow-ups.ts`,
    find: 'return identitiesOfUndo(needs.undoes, needs.undone);',
    put: 'return identitiesOfUndo(needs.undoes, needs.undone).slice(0, 0);',
  },
  {
    name: 'tabs-retried-twice',
    what: 'the server applies each retry of one conflict when several tabs ask for it',
    breaks: 'a retried conflict takes effect once',
    faults: MANY_RETRIES,
    file: `${server}/space/ledger/follow-ups.ts`,
    find: 'if (needs?.retries === undefined) return [];',
    put: 'if (needs?.retries?.at !== -1) return [];',
  },
  {
    name: 'tabs-retry-dropped',
    what: 'the server takes the retries of all conflicts of a tab for one',
    breaks: 'a retried conflict takes effect once',
    faults: MANY_RETRIES,
    file: `${server}/space/ledger/follow-ups.ts`,
    find: 'identityUnder(RETRY_PREFIX, needs.retries, needs.retries.at)',
    put: 'identityUnder(RETRY_PREFIX, { ...needs.retries, seq: 1 }, 0)',
  },
  {
    name: 'tabs-receipt-left-behind',
    what: 'a receipt waits for ever when another tab has given its update a new id and seen it settled',
    breaks: 'everything settles once the faults are over',
    file: `${sdk}/features/tabs/machine/tab-side.ts`,
    find: 'for (const { update, receipt } of gone) {',
    put: 'for (const { update, receipt } of gone.slice(0, 0)) {',
  },
  {
    name: 'tabs-rename-not-followed',
    what: 'a tab goes on writing under the former id of its profile',
    breaks: 'everything settles once the faults are over',
    file: `${sdk}/features/tabs/machine/tab-machine.ts`,
    find: '        return rename(open.replica, profile, isServed);',
    put: '        return open.replica.insides.state.ids.tabNumber === undefined ? rename(open.replica, profile, isServed) : undefined;',
  },
  {
    name: 'page-returns-as-it-left',
    what: 'a page that the user comes back to writes on as if no other page had used its store meanwhile',
    breaks: 'only the page that has the store writes to it',
    file: `${sdk}/host/replica-host.ts`,
    find: '    const { phase, store } = this;\n',
    put: '    const { phase, store } = this;\n    if (phase !== \'new\') return;\n',
    without: {
      file: `${sdk}/features/page-cache/page-return.ts`,
      find: '  const { isOnline } = former.machine;\n',
      put: '  const { isOnline } = former.machine;\n  if (isOnline !== undefined) return page.done(former);\n',
    },
  },
  {
    name: 'page-returns-without-its-unsaved',
    what: 'a page that the user comes back to forgets the updates that it had not saved',
    breaks: 'a replica shows its own updates',
    file: `${sdk}/features/page-cache/page-return.ts`,
    find: 'reissued(now.insides, unknown,',
    put: 'reissued(now.insides, unknown.slice(0, 0),',
  },
  {
    name: 'page-returns-and-repeats',
    what: 'a page that the user comes back to repeats an update that had reached the disk',
    breaks: 'no request is applied twice',
    faults: PAGES_WITHOUT_TABS,
    file: `${sdk}/features/page-cache/page-return.ts`,
    find: '[state.settledMark(replica), ...ends]',
    put: '[state.settledMark(replica), ...ends.slice(0, 0)]',
  },
  {
    name: 'loaded-counter-too-low',
    what: 'a server that starts again sends all rows with a Lamport counter that is too low',
    breaks: 'each tab keeps its own id',
    faults: { ...PAGES_WITHOUT_TABS, servers: { crashEveryMs: 800 } },
    file: `${server}/store/records/store-load.ts`,
    find: 'lamport: highestCounter(record, ledger)',
    put: 'lamport: record.lamport',
    without: {
      file: `${sdk}/replica/space/state.ts`,
      find: 'this.clock.next(this.settledMark(this.ids.replica)?.lamport)',
      put: 'this.clock.next()',
    },
  },
  {
    name: 'tabs-unopened-never-sent',
    what: 'updates of a space that no tab opens again are never sent',
    breaks: 'everything settles once the faults are over',
    file: `${sdk}/features/tabs/tab-host.ts`,
    find: 'this.openUnsettled(() => {',
    put: '((counted: () => void) => counted())(() => {',
  },
];

export const TAB_BUGS: readonly PlantedBug[] =
  inScene({ servers: 1, programs: 0 }, bugs);
