/**
 * On the leader of group 0, begins each step of the regroupings (regrouper.ts). It stores nothing:
 * the map has the intentions, and the nodes repeat how far they have come.
 */
import { nextStep, type IntentionView, type Progress } from '../cluster/placement/intention.js';
import type { Intention } from '../cluster/placement/partition-map.js';
import type { RegroupingStatus } from '../cluster/status/partitions-status.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { Logger } from '../drivers/process/log.js';
import type { MapChange } from '../group/spaces/map-writer.js';

export interface CoordinatorParts extends Pick<IntentionView, 'isLinked' | 'isLed'> {
  readonly clock: Pick<HostClock, 'after'>;
  readonly monotonicMs: () => number;
  readonly logger: Logger;
  /** Whether this node leads group 0. */
  readonly isLeading: () => boolean;
  readonly members: () => IntentionView['members'];
  /** See `RegroupingStatus.isFailing`. */
  readonly isFailing: (group: number) => boolean;
  readonly write: (change: MapChange) => void;
}

/** One step of a regrouping, as this node sees it. */
interface Seen {
  intention: Intention;
  readonly sinceMs: number;
  readonly progress: Map<string, Progress>;
  /** What this node has written last, and when. */
  written?: { readonly name: string; readonly atMs: number };
}

const TICK_MS = 100;
/** If a step is not in the map after this time, it is written again. */
const LOST_MS = 1_000;

export class Coordinator {
  readonly #parts: CoordinatorParts;
  /** By the number of the new group. */
  #seen = new Map<number, Seen>();
  #cancelTick = (): void => undefined;

  constructor(parts: CoordinatorParts) {
    this.#parts = parts;
  }

  stop(): void {
    this.#seen.clear();
    this.#cancelTick();
  }

  /** Call this with the intentions of each map. Every node logs their steps. */
  follow(intentions: readonly Intention[]): void {
    const { logger, monotonicMs } = this.#parts;
    const before = this.#seen;
    this.#seen = new Map(intentions.map((intention) => {
      const { group, step, seal, sources, slots, reopened } = intention;
      const known = before.get(group);
      if (known?.intention.step === step && known.intention.seal === seal) {
        return [group, Object.assign(known, { intention })];
      }
      const fields = { group, sources: sources.length, partitions: slots.length };
      if (step === 'sealing') logger.log('info', 'partitions-leave', fields);
      else if (step === 'beginning') logger.log('info', 'group-named', fields);
      else if (reopened > 0) logger.log('warn', 'partitions-stay', fields);
      else logger.log('info', 'regrouping-started', fields);
      return [group, { intention, sinceMs: monotonicMs(), progress: known?.progress ?? new Map() }];
    }));
    for (const [group, { intention: { step } }] of before) {
      if (this.#seen.has(group)) continue;
      logger.log('info', 'regrouping-ended', { group, isCancelled: step === 'copying' });
    }
    this.#step();
  }

  heard(node: string, all: readonly Progress[]): void {
    for (const progress of all) this.#seen.get(progress.group)?.progress.set(node, progress);
    this.#step();
  }

  status(): readonly RegroupingStatus[] {
    const { monotonicMs, isLinked, isLed, isFailing } = this.#parts;
    return [...this.#seen.values()].map(({ intention, sinceMs }) => {
      const { group, sources, slots, wish, step, reopened } = intention;
      return {
        group, step, reopened, sources: sources.length, partitions: slots.length,
        forMs: Math.round(monotonicMs() - sinceMs),
        isFailing: isFailing(group),
        missing: wish.filter((name) => !isLinked(name)),
        leaderless: (step === 'beginning' ? [group] : sources).filter((one) => !isLed(one)),
      };
    });
  }

  #step(): void {
    const { clock, isLeading } = this.#parts;
    this.#cancelTick();
    if (this.#seen.size === 0) return;
    this.#cancelTick = clock.after(TICK_MS, () => this.#step());
    if (isLeading()) for (const seen of this.#seen.values()) this.#maybeWrite(seen);
  }

  #maybeWrite(seen: Seen): void {
    const { monotonicMs, isLinked, isLed, members, write } = this.#parts;
    const now = monotonicMs();
    for (const node of seen.progress.keys()) if (!isLinked(node)) seen.progress.delete(node);
    const next = nextStep(seen.intention, {
      isLinked, isLed, progress: seen.progress, members: members(), forMs: now - seen.sinceMs,
    });
    if (next === undefined) return;
    if (seen.written?.name === next.name && now - seen.written.atMs < LOST_MS) return;
    seen.written = { name: next.name, atMs: now };
    write(next);
  }
}
