/**
 * Faults of the network between programs that close no connection. Its links fall silent. Later
 * they recover with all their frames, or stay silent for ever.
 */
import { deviceNamed } from '../world/network.js';
import type { Random } from '../world/random.js';
import type { Turmoil } from '../world/turmoil.js';

export interface SilentLink {
  /** The two programs. */
  readonly names: readonly string[];
  silence(): void;
  recover(): void;
}

/** Probability that a link recovers when the network is back. */
const RECOVERS = 0.7;

export class Splits {
  readonly #random: Random;
  readonly #links: () => readonly SilentLink[];
  /** The part of the network in which each program or browser is. Missing: the part 0. */
  #parts: ReadonlyMap<string, number> = new Map();
  #silenced: readonly SilentLink[] = [];

  constructor(random: Random, links: () => readonly SilentLink[]) {
    this.#random = random;
    this.#links = links;
  }

  begin(turmoil: Turmoil, everyMs: number, programs: () => readonly string[]): void {
    turmoil.every(everyMs, () => {
      this.mend(RECOVERS);
      const count = this.#random.pick([1, 2, 2, programs().length]);
      this.split(programs(), () => this.#random.int(0, count));
    });
    turmoil.every(everyMs, () => {
      const links = this.#links();
      if (links.length > 0) this.#random.pick(links).silence();
    });
  }

  areApart([a = '', b = '']: readonly string[]): boolean {
    return (this.#parts.get(deviceNamed(a)) ?? 0) !== (this.#parts.get(deviceNamed(b)) ?? 0);
  }

  split(programs: readonly string[], partOf: (index: number) => number): void {
    this.#parts = new Map(programs.map((name, index) => [name, partOf(index)]));
    this.#silenced = this.#links().filter(({ names }) => this.areApart(names));
    for (const link of this.#silenced) link.silence();
  }

  /** New connections open again. `recovers`: the probability that an old one comes back. */
  mend(recovers: number): void {
    this.#parts = new Map();
    for (const link of this.#silenced) if (this.#random.chance(recovers)) link.recover();
    this.#silenced = [];
  }

  /** The present links between the two stay silent for ever, as after a change of address. */
  lose(a: string, b: string): void {
    for (const link of this.#links()) if (link.names.includes(a) && link.names.includes(b)) link.silence();
  }
}
