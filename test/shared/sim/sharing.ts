/**
 * Draws what happens in a run whose users work across spaces that they share: which spaces their
 * programs have open, which rights they have, and whether an operator deletes spaces meanwhile.
 */
import type { Money } from './money.js';
import type { Random } from './world/random.js';

/** What the caller may fix. The seed draws the rest. */
export interface SharingScene {
  /** 0: everybody may do everything. 1: some have only the right `w`. 2: also, rights end. */
  readonly rights?: number;
  /** 1: an operator deletes spaces. If the seed draws this, runs with browsers are spared. */
  readonly erasure?: number;
  /** 1: people carry files of unsynced updates, unless the app is upgraded. */
  readonly files?: number;
  /** 1: programs and tabs close spaces, and open them again. */
  readonly closing?: number;
}

/** Names that end in `EveryMs` give a mean time in ms. 0 means never. */
export interface Sharing {
  /** Probability that a mutation is a post to other spaces, or an answer to one. */
  readonly posts: number;
  /** Probability that a program leaves a space closed, for each space and each start. */
  readonly unopened: number;
  /** How often a program or a tab closes a space, or opens one. */
  readonly closeEveryMs: number;
  /** Probability that a user has only the right `w` to one of the spaces. */
  readonly writeOnly: number;
  /** How often a user loses the right to a space. */
  readonly revokeEveryMs: number;
  /** How often an operator deletes a space, or its history. */
  readonly eraseEveryMs: number;
  /** How often the user of a program writes or reads a file. */
  readonly fileEveryMs: number;
  /** Probability that a program's store fails to read the unsent updates of a space, or of all. */
  readonly unreadable?: number;
}

export function drawSharing(random: Random, scene: SharingScene): Sharing {
  const {
    rights = random.fork('rights').int(0, 3),
    erasure = Number(random.fork('erasure').chance(0.3)),
    files = Number(random.fork('files').chance(0.4)),
    closing = Number(random.fork('closing').chance(0.5)),
  } = scene;
  return {
    posts: random.fork('posts').pick([0.3, 0.7]),
    unopened: random.fork('unopened').pick([0, 0.3, 0.5]),
    closeEveryMs: closing > 0 ? random.fork('close').pick([200, 1_000]) : 0,
    writeOnly: rights > 0 ? 0.5 : 0,
    revokeEveryMs: rights > 1 ? random.fork('revoke').pick([1_000, 3_000]) : 0,
    eraseEveryMs: erasure > 0 ? random.fork('erase').pick([1_500, 4_000]) : 0,
    fileEveryMs: files > 0 ? random.fork('file').pick([300, 1_000]) : 0,
  };
}

/** Nobody swaps or counts money in such a run: that needs all spaces, and all rights to them. */
export const SHARED_MONEY: Money = { gifts: 0.3, appends: 0.5, swapEveryMs: 0, countEveryMs: 0, few: 0 };
