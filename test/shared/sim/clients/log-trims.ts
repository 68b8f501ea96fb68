/**
 * Limits the size of the commits that a replica keeps. The runs of the simulation are too short to
 * reach the real limit, so the scenes with `keptChars` set a small one, and trim much more often
 * than the checkpoints would. Whatever leaves the log, the replica's own commits must stay, also
 * across a restart. In other scenes nothing is trimmed by size.
 */
import { updateKey, type SpaceId } from '@oxbow/sdk/internal';
import type { ExtendedHost } from '../../../../packages/sdk/src/host/host-config.js';
import type { OpenSpace } from '../../../../packages/sdk/src/replica/space/open-space.js';
import { Violation } from '../checks/checkers.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';

const PROMISE = 'own commits outlast the trimming of the log';
const TRIM_CHANCE = 0.2;

/** The csns of own commits, by the ids of their updates. */
type OwnCommits = ReadonlyMap<string, number>;

export class LogTrims {
  readonly #setting: Setting;
  readonly #name: string;
  readonly #random: Random;
  /** What the disk must have of each space, as far as it has the commits at all. */
  readonly #written = new Map<SpaceId, { readonly history: string; readonly own: OwnCommits }>();

  constructor(setting: Setting, name: string) {
    this.#setting = setting;
    this.#name = name;
    this.#random = setting.seeds.fork(`log trims of ${name}`);
  }

  extend({ machine, now }: ExtendedHost, isAlone: boolean): void {
    const { keptChars = Infinity, gatherRunsMin } = this.#setting.swarm;
    machine.extend('observer', {
      onOpened: (space) => {
        const open = machine.spaces.get(space);
        if (open === undefined) return;
        open.keptChars = keptChars;
        open.gatherRunsMin = gatherRunsMin ?? open.gatherRunsMin;
        this.#checkReopened(open);
      },
      endTurn: (news) => {
        if (keptChars === Infinity) return;
        // A busy replica would wait for longer than a run lasts.
        machine.saving.checkpointNow(now());
        for (const open of machine.spaces.values()) {
          if (isAlone) this.#noteWritten(open);
          if (!news.includes(open.space) || !this.#random.chance(TRIM_CHANCE)) continue;
          this.#trim(open);
          machine.endTurnSoon();
        }
      },
    });
  }

  #trim(open: OpenSpace): void {
    const before = ownCommitsOf(open);
    const { isLeaderTab, csn } = open.replica;
    open.trimLog(isLeaderTab ? undefined : csn - this.#random.int(1, 10));
    this.#mustHave(open, [...before.keys()]);
  }

  #noteWritten(open: OpenSpace): void {
    // A store that was written anew has only the rows.
    const own = open.stores === 0 ? ownCommitsOf(open) : new Map();
    this.#written.set(open.space, { history: open.replica.head.history, own });
  }

  #checkReopened(open: OpenSpace): void {
    const { history, csn } = open.replica.head;
    const written = this.#written.get(open.space);
    if (written?.history !== history || open.damage !== undefined) return;
    // A group also has a space of its own, which is never erased.
    const isOfApp = this.#setting.swarm.spaces.includes(open.space);
    if (isOfApp && truthOf(this.#setting, open.space).wasErased) return;
    this.#mustHave(open, [...written.own].flatMap(([key, at]) => (at <= csn ? key : [])));
  }

  #mustHave(open: OpenSpace, keys: readonly string[]): void {
    const own = ownCommitsOf(open);
    const missing = keys.find((key) => !own.has(key));
    if (missing !== undefined) throw new Violation(PROMISE, `${missing} is gone from ${this.#name}`);
  }
}

function ownCommitsOf({ replica }: OpenSpace): OwnCommits {
  const own = replica.insides.state.kept.entries().filter(({ id }) => replica.wasOurs(id.replica));
  return new Map(own.map(({ id, csn }) => [updateKey(id), csn]));
}
