/**
 * Plans which nodes hold which partition. The plan is a table with the nodes of each partition.
 * Each table follows from the last one, so that few copies move:
 *
 * 1. Copies on nodes that are gone are dropped.
 * 2. Missing copies go to the nodes that hold least. In the first table, they go to the next nodes
 *    on the ring (ring.ts).
 * 3. A copy that shares a machine or zone with another copy moves, if there is a better node. Two
 *    copies on one machine protect nothing, so there are no more copies than machines.
 * 4. Nodes with less than their share take copies from the fullest nodes.
 * 5. Each partition's first node should lead it. These are chosen so that all nodes lead equally.
 *
 * The rules for every plan are in `plan.test.ts`.
 */
import { invariant } from '@oxbow/sdk/protocol';
import { Ring } from './ring.js';
import { startOf } from './space-hash.js';
import { spreadLeaders } from './spread-leaders.js';

export interface PlacedNode {
  readonly name: string;
  /** Nodes with the same label fail together. Undefined: the node has a machine of its own. */
  readonly machine?: string;
  /** Undefined: the zone is not known, and does not matter. */
  readonly zone?: string;
  /** True: the node keeps its copies, but cannot take others now. */
  readonly isAway?: boolean;
}

/** The names of each partition's nodes. The first one should lead the partition. */
export type Table = readonly (readonly string[])[];

export interface PlanOptions {
  readonly nodes: readonly PlacedNode[];
  /** A power of two. */
  readonly partitions: number;
  /** How many nodes hold each partition, if there are enough machines. */
  readonly copies: number;
  /** Undefined: this is the first table. */
  readonly last?: Table;
}

export function planTable({ nodes, partitions, copies, last }: PlanOptions): Table {
  const [first] = nodes;
  invariant(first !== undefined, 'a table needs nodes');
  invariant(last === undefined || last.length === partitions, 'the number of partitions never changes');
  const plan = new Plan(nodes, last ?? Array.from({ length: partitions }, () => []));
  const possible = copiesOn(nodes, copies);
  plan.reduce(possible);
  plan.fill(possible, last === undefined);
  plan.separate();
  // When one copy has moved, there may be a better place for another copy of the same partition.
  // This ends, because `balance` never puts copies closer together.
  do plan.balance();
  while (plan.separate());
  return spreadLeaders(plan.sets);
}

/** How many copies of each partition the nodes can have: at most one on each machine. */
export function copiesOn(nodes: readonly PlacedNode[], copies: number): number {
  const alone = nodes.filter(({ machine }) => machine === undefined).length;
  const machines = new Set(nodes.flatMap(({ machine }) => machine ?? []));
  return Math.min(copies, alone + machines.size);
}

/** A copy that a new table has, and the last one had not. */
export interface Move {
  readonly partition: number;
  readonly to: string;
  /** The node that gives its copy up. Undefined: a copy was missing. */
  readonly from: string | undefined;
}

export function movesBetween(last: Table, next: Table): readonly Move[] {
  return next.flatMap((nodes, partition) => {
    const former = last[partition] ?? [];
    const left = former.filter((node) => !nodes.includes(node));
    return nodes.filter((node) => !former.includes(node))
      .map((to, i) => ({ partition, to, from: left[i] }));
  });
}

/** Sharing a machine is worse than sharing zones with all other copies. */
const SAME_MACHINE = 1_000;
const SAME_ZONE = 1;

class Plan {
  /** The nodes of each partition. */
  readonly sets: string[][];
  readonly #nodes: ReadonlyMap<string, PlacedNode>;
  /** How many copies each node holds. */
  readonly #loads: Map<string, number>;
  /** It is made only when it is needed, because most plans change nothing. */
  #ring: Ring | undefined;
  /** For each partition, all nodes clockwise from its start. */
  readonly #clockwise: (readonly string[])[] = [];

  constructor(nodes: readonly PlacedNode[], last: Table) {
    // The plan must not depend on the order in which the nodes are given.
    const byName = nodes.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    this.#nodes = new Map(byName.map((node) => [node.name, node]));
    this.#loads = new Map(byName.map(({ name }) => [name, 0]));
    this.sets = last.map((set) => set.filter((name) => this.#nodes.has(name)));
    for (const set of this.sets) for (const name of set) this.#add(name, 1);
  }

  /** Drops copies that are too many, because nodes turned out to share a machine. */
  reduce(copies: number): void {
    for (const set of this.sets) {
      while (set.length > copies) {
        const cost = (name: string): number =>
          this.#shared(name, set.filter((other) => other !== name));
        const worst = set.reduce((last, name) => (cost(name) >= cost(last) ? name : last));
        set.splice(set.indexOf(worst), 1);
        this.#add(worst, -1);
      }
    }
  }

  /**
   * Adds missing copies. They wait if all nodes that could take them are away. `isFirst`: take the
   * next nodes on the ring, however much they hold already.
   */
  fill(copies: number, isFirst: boolean): void {
    for (const [partition, set] of this.sets.entries()) {
      while (set.length < copies) {
        const node = this.#best(partition, set, (name) => (isFirst ? 0 : this.#load(name)));
        if (node === undefined || this.#shared(node, set) >= SAME_MACHINE) break;
        set.push(node);
        this.#add(node, 1);
      }
    }
  }

  /** Moves copies apart that share a machine or a zone. Returns true if any copy has moved. */
  separate(): boolean {
    let hasMoved = false;
    for (const [partition, set] of this.sets.entries()) {
      for (const [at, node] of set.entries()) {
        const others = set.filter((other) => other !== node);
        const shared = this.#shared(node, others);
        if (shared === 0) continue;
        const better = this.#best(partition, others, (name) => this.#load(name));
        const isBetter = better !== undefined && this.#shared(better, others) < shared;
        if (!isBetter) continue;
        this.#move(set, at, better);
        hasMoved = true;
      }
    }
    return hasMoved;
  }

  /**
   * Moves copies from full nodes to nodes that have less than their share. If that would put copies
   * of a partition on the same machine or zone, the nodes stay unequal.
   */
  balance(): void {
    const mean = this.sets.reduce((sum, set) => sum + set.length, 0) / this.#nodes.size;
    const least = Math.floor(mean);
    const most = Math.ceil(mean) + 1;
    /** Nodes that can take no more, or give no more, until another copy has moved. */
    const [full, stuck] = [new Set<string>(), new Set<string>()];
    for (;;) {
      const byLoad = [...this.#loads].sort(([, a], [, b]) => a - b);
      const [to, low] = byLoad.find(([name]) => !full.has(name) && !this.#isAway(name)) ?? [];
      const [from, high] = byLoad.findLast(([name]) => !stuck.has(name)) ?? [];
      if (to === undefined || low === undefined || from === undefined || high === undefined) return;
      if (high - low < 2 || (low >= least && high <= most)) return;
      const isTaking = low < least;
      const hasMoved = isTaking
        ? byLoad.toReversed().some(([name]) => this.#gives(name, to))
        : byLoad.some(([name]) => this.#gives(from, name));
      if (hasMoved) {
        full.clear();
        stuck.clear();
      } else if (isTaking) full.add(to);
      else stuck.add(from);
    }
  }

  /**
   * Moves one copy from `from` to `to`, if that makes the nodes more equal and puts no copies of a
   * partition closer together. Returns false if there is no such copy.
   */
  #gives(from: string, to: string): boolean {
    if (this.#isAway(to) || this.#load(from) - this.#load(to) < 2) return false;
    for (const set of this.sets) {
      const at = set.indexOf(from);
      if (at < 0 || set.includes(to)) continue;
      const others = set.filter((other) => other !== from);
      if (this.#shared(to, others) > this.#shared(from, others)) continue;
      this.#move(set, at, to);
      return true;
    }
    return false;
  }

  #move(set: string[], at: number, to: string): void {
    const from = set[at];
    if (from !== undefined) this.#add(from, -1);
    set[at] = to;
    this.#add(to, 1);
  }

  /** The best node for another copy. Of equal ones, the first on the ring. */
  #best(
    partition: number, set: readonly string[], loadOf: (name: string) => number,
  ): string | undefined {
    let best: { readonly name: string; readonly shared: number; readonly load: number } | undefined;
    for (const name of this.#from(partition)) {
      if (set.includes(name) || this.#isAway(name)) continue;
      const [shared, load] = [this.#shared(name, set), loadOf(name)];
      const isBetter = best === undefined || shared < best.shared ||
        (shared === best.shared && load < best.load);
      if (isBetter) best = { name, shared, load };
    }
    return best?.name;
  }

  #from(partition: number): readonly string[] {
    this.#ring ??= new Ring([...this.#nodes.keys()]);
    return this.#clockwise[partition] ??= this.#ring.from(startOf(partition, this.sets.length));
  }

  /**
   * How badly a copy on this node would be separated from the other copies. 0: the nodes share no
   * machine and no zone.
   */
  #shared(name: string, others: readonly string[]): number {
    const { machine, zone } = this.#nodes.get(name) ?? {};
    if (machine === undefined && zone === undefined) return 0;
    let shared = 0;
    for (const other of others) {
      const node = this.#nodes.get(other);
      if (machine !== undefined && node?.machine === machine) shared += SAME_MACHINE;
      if (zone !== undefined && node?.zone === zone) shared += SAME_ZONE;
    }
    return shared;
  }

  #isAway(name: string): boolean {
    return this.#nodes.get(name)?.isAway === true;
  }

  #load(name: string): number {
    return this.#loads.get(name) ?? 0;
  }

  #add(name: string, by: number): void {
    this.#loads.set(name, this.#load(name) + by);
  }
}
