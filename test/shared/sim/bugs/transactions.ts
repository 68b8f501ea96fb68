/** Planted bugs in updates over spaces of several groups. */
import type { PlantedBug } from './planted-bug.js';

const transactions = 'packages/server/src/transactions';
const home = `${transactions}/home.ts`;
const participant = `${transactions}/participant.ts`;

const bugs: readonly Omit<PlantedBug, 'home'>[] = [
  {
    name: 'aborted-without-a-barrier',
    what: 'a former leader says that a transaction was not committed',
    breaks: 'an update happens in all its spaces or in none',
    file: home,
    find: 'this.#around.prove(() => this.#release(transaction, space));',
    put: 'this.#release(transaction, space);',
  },
  {
    name: 'read-of-a-held-space',
    what: 'an up-to-date read lacks the commit for which its space is held',
    breaks: 'a read shows one moment',
    file: `${transactions}/transactions.ts`,
    find: 'return hold && keyOf(hold.transaction);',
    put: 'return undefined;',
  },
  {
    name: 'changed-rows-not-noticed',
    what: 'a space does not check whether the rows that an update has read are still the same',
    breaks: 'updates are serializable',
    file: participant,
    find: 'if (digest !== seen.digest) return',
    put: `if (digest === '') return`,
  },
  {
    name: 'changed-ranges-not-noticed',
    what: 'a space checks single rows that an update has read, but no ranges',
    breaks: 'updates are serializable',
    file: home,
    find: 'ranges: [...joined(reads.ranges), FORM]',
    put: 'ranges: [FORM]',
  },
  {
    name: 'attempts-with-the-same-name',
    what: 'a new leader gives its transactions the names of former ones',
    breaks: 'the commits of an update name each other',
    file: home,
    find: 'attempt: `${this.#leadership}/${this.#attempts}`',
    put: 'attempt: `${this.#attempts}`',
  },
  {
    name: 'home-not-held',
    what: 'the home executes other updates while it waits for votes',
    breaks: 'the commits of a space have no gaps and no doubles',
    file: home,
    find: 'for (const space of ran.here) this.#held.hold(space, keyOf(transaction));',
    put: '',
  },
  {
    name: 'forgotten-too-early',
    what: 'the home forgets a transaction when the first space has confirmed it',
    breaks: 'an update happens in all its spaces or in none',
    file: home,
    find: 'if (isNew && debt.left.size === 0)',
    put: 'if (isNew)',
  },
  {
    name: 'two-spaces-asked-once',
    what: 'a read of two spaces asks each of them only once',
    breaks: 'a read shows one moment',
    file: `${transactions}/testing/random-groups.ts`,
    find: 'const rounds = spaces.length === 1 ? 1 : 2;',
    put: 'const rounds = 1;',
  },
  {
    name: 'committed-twice-in-a-space',
    what: 'a space commits again when it was held again by a repeated message',
    breaks: 'an update is committed once',
    file: participant,
    find: 'if (csn === hold.prepared.csn)',
    put: 'if (csn !== undefined)',
  },
  {
    name: 'confirmed-by-a-former-leader',
    what: 'a former leader confirms a commit that its successor has not made yet',
    breaks: 'an update happens in all its spaces or in none',
    file: participant,
    find: 'this.#around.prove(() => {',
    put: '((then: () => void) => then())(() => {',
  },
  {
    name: 'confirmed-before-chosen',
    what: 'a space confirms its commit before a majority has it',
    breaks: 'an update happens in all its spaces or in none',
    file: participant,
    find: 'if (chosen !== undefined && keyOf(chosen) === keyOf(transaction)) return;',
    put: '',
  },
  {
    name: 'vote-before-chosen',
    what: 'a space votes before a majority knows that it is held',
    breaks: 'an update happens in all its spaces or in none',
    file: participant,
    find: 'if (!isChosen) return;',
    put: '',
  },
  {
    name: 'timestamp-below-a-vote',
    what: 'a transaction gets a timestamp below those of its votes',
    breaks: 'the timestamps of a space rise',
    file: home,
    find: 'least = Math.max(least, timestamp);',
    put: '',
  },
  {
    name: 'read-without-a-timestamp',
    what: 'a space that was only read gives later commits lower timestamps than the transaction',
    breaks: 'updates are serializable',
    file: participant,
    find: `propose({ word: 'dropped', transaction, space, timestamp });`,
    put: `propose({ word: 'dropped', transaction, space, timestamp: 0 });`,
  },
  {
    name: 'hold-lost-in-an-election',
    what: 'a new leader executes updates in a space that is held',
    breaks: 'only one transaction holds a space',
    file: participant,
    find: 'held.hold(prepared.space, keyOf(prepared.transaction));',
    put: '',
  },
];

export const TRANSACTION_BUGS: readonly PlantedBug[] = bugs.map((bug) => ({ ...bug, home: 'transactions' }));
