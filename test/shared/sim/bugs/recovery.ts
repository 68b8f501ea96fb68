/** Planted bugs in the recovery of lost work (../recovery/). */
import { FOLLOWS, STAYS } from '../checks/shown.js';
import { CALM, type Disaster } from '../recovery/draw.js';
import type { Scene } from '../swarm.js';
import type { PlantedBug } from './planted-bug.js';

const [sdk, server] = ['packages/sdk/src', 'packages/server/src'];
const AS_BEFORE = 'a recovery brings the rows back as they were';
const TOLD = 'lost work returns, or its author is told';
const ERASED = 'no erased data comes back from a device';
const DROPS_NEWEST = {
  file: `${sdk}/replica/identity/history-change.ts`, find: 'user, kept: own,', put: 'user, kept: own.slice(0, -1),',
};
const after = (disaster: Partial<Disaster>): Scene => ({ recovery: { ...CALM, ...disaster } });

export const RECOVERY_BUGS: readonly PlantedBug[] = [
  {
    name: 'recovered-as-they-arrive',
    what: 'a lost update does not wait for those of other devices',
    breaks: AS_BEFORE, home: after({ backupAt: 16 }),
    file: `${server}/group/recovery/replay-order.ts`,
    find: 'actor?.recovered?.has({ history, csn: after }) === true',
    put: 'true',
    // The check of the order would end each run before the rows are compared.
    without: { file: 'test/shared/sim/checks/shown.ts', find: 'if (first) throw new Violation(FOLLOWS,', put: 'if (false) throw new Violation(FOLLOWS,' },
  },
  {
    name: 'gaps-skipped-in-any-order',
    what: 'all waiting updates run at once when the waiting period ends',
    breaks: 'waiting updates run in their old order', home: after({ straggler: 'never' }),
    file: `${server}/group/recovery/turn-rules.ts`,
    find: 'facts.hasEarlier()',
    put: 'false',
  },
  {
    name: 'download-forgets-own-commits',
    what: 'a device forgets its own commits when it gets all rows',
    breaks: TOLD, home: after({ keptEntries: 6 }),
    file: `${sdk}/replica/identity/history-change.ts`,
    find: 'if (!returns && !(isIncluded && young.has(entry))) return [];',
    put: 'if (!returns) return [];',
  },
  {
    name: 'newest-commit-not-recovered',
    what: 'a device drops its newest lost commit in a recovery, and only counts it',
    breaks: TOLD, home: after({ straggler: 'late' }), ...DROPS_NEWEST,
  },
  {
    name: 'newest-commit-only-counted',
    what: 'a device drops its newest lost commit after a plain restore, and only counts it',
    breaks: STAYS, home: { servers: 1, browsers: 0, combined: 1, features: ['restore'] }, ...DROPS_NEWEST,
  },
  {
    name: 'unseen-commit-forgotten',
    what: 'a device forgets an update whose commit it has skipped',
    breaks: TOLD, home: after({ keptEntries: 6, isDeaf: true }),
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'this.setRecoverableCommits([...recoverableCommits, ...unseen]);',
    put: '',
  },
  {
    name: 'own-commits-outlive-erasure',
    what: 'a device keeps own commits although the new rows tell of an erasure',
    breaks: ERASED, home: after({ erasure: 'forget-history' }),
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'base.erasedCsn ?? state.deletedCsn',
    put: '0',
  },
  {
    name: 'recovered-into-erased-history',
    what: 'the server takes a lost update from before an erasure',
    breaks: ERASED, home: after({ erasure: 'forget-history', missesErasure: true }),
    file: `${server}/space/actor.ts`,
    find: 'lost.at < (this.#outcomes.erased?.at ?? 0)',
    put: 'false',
  },
  {
    name: 'undone-work-recovered',
    what: 'a recovery takes an update that an earlier restore has undone',
    breaks: 'what a plain restore has undone stays undone', home: after({ hasSleeper: true }),
    file: `${server}/space/admission.ts`,
    find: 'this.#parts.isUndone(update, user)',
    put: 'false',
  },
  {
    name: 'undone-work-awaited',
    what: 'pending work waits for a commit that an earlier restore has undone',
    breaks: 'nobody waits for what a plain restore has undone', home: after({ hasSleeper: true }),
    file: `${server}/space/ledger/recovered.ts`,
    find: ' || hasUndone(this.#history, commit.history)',
    put: '',
  },
  {
    name: 'second-restore-doubles',
    what: 'a recovered update runs although a later backup has it',
    breaks: 'no request is applied twice', home: after({ again: 'later', keptEntries: 6 }),
    file: `${server}/space/ledger/repeats.ts`,
    find: 'hasLooked && ',
    put: '',
  },
  {
    name: 'peers-not-awaited',
    what: 'a reissued update forgets which work of peers its author had seen',
    breaks: FOLLOWS, home: after({ hasPeers: true }),
    file: `${sdk}/replica/identity/reissue.ts`,
    find: 'rests.get(old), seen[index])',
    put: 'rests.get(old))',
  },
  {
    name: 'latecomer-overwrites',
    what: 'nothing records which rows were written ahead of a late device',
    breaks: FOLLOWS, home: after({ straggler: 'late' }),
    file: `${server}/space/shown/overtaken.ts`,
    find: 'if (seen.length === 0) return [];',
    put: 'return [];',
  },
  {
    name: 'new-work-replaced',
    what: 'a latecomer is not compared with the work since the restore',
    breaks: FOLLOWS, home: after({ straggler: 'late', worksOn: true }),
    file: `${server}/space/new-work.ts`,
    find: 'if (newer.length === 0) return false;',
    put: 'return false;',
  },
  {
    name: 'unplaced-never-late',
    what: 'an update of a device that had no commit of the space counts as new work',
    breaks: FOLLOWS, home: after({ hasCouriers: true, holds: true }),
    file: `${server}/space/review.ts`,
    find: 'was === undefined && csn === 0',
    put: 'false',
  },
  {
    name: 'closed-space-counts-as-same',
    what: 'rows without an old hash count as unchanged',
    breaks: STAYS, home: after({ hasBooks: true, isEager: true }),
    file: `${server}/space/review.ts`,
    find: 'lacksHash || ',
    put: '',
  },
  {
    name: 'hold-comes-back',
    what: 'a late device switches the hold on again',
    breaks: 'a hold that has ended stays ended', home: after({ straggler: 'late', holds: true }),
    file: `${server}/group/parts/recovery-period.ts`,
    find: 'if (!this.holds(space, now)) return;',
    put: 'if (!this.holds(space, now)) this.endsAt = now;',
  },
  {
    name: 'changed-rows-unsaid',
    what: 'a recovered update with other rows is no conflict',
    breaks: STAYS, home: after({ isEager: true }),
    file: `${server}/space/review.ts`,
    find: 'different.some((effects) => !this.#mayBeMigrated(update, effects))',
    put: 'false',
  },
  {
    name: 'same-result-listed',
    what: 'an alternative that comes back unchanged is listed again',
    breaks: STAYS, home: after({ backupAt: 0 }),
    file: `${sdk}/replica/identity/history-change.ts`,
    find: "? 'same' : 'result'",
    put: "? undefined : 'result'",
  },
  {
    name: 'alternative-moves-unsaid',
    what: 'an update that had an alternative gets another one without a new conflict',
    breaks: STAYS, home: after({ straggler: 'never' }),
    file: `${sdk}/replica/identity/history-change.ts`,
    find: "if (remark === 'result' || remark === 'order') return remark;",
    put: `if (update.context.was?.outcome?.kind === 'alternative') return 'same';
    if (remark === 'result' || remark === 'order') return remark;`,
  },
  {
    name: 'reads-have-no-place',
    what: 'a commit follows only the spaces to which it has written',
    breaks: 'with new work held, everything comes back exactly', home: after({ holds: true }),
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'named ?? []);',
    put: '[]);',
  },
];
