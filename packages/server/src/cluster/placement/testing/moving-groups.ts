/**
 * Groups that follow the map, for tests of the placer. Their leaders change one member at a time,
 * as in a real cluster, but without messages and data.
 */
import type { GroupReport } from '../group-report.js';
import { withWish, type MapNode, type PartitionRow } from '../partition-map.js';
import { COPIES, placedNodes, Placer, type Placement } from '../placer.js';
import { copiesOn, planTable } from '../plan.js';

interface Group {
  /** Ids of members: the node, its disk, and the number of its join. */
  voters: string[];
  learners: string[];
  /** Ids whose promises are forgotten. */
  readonly left: Set<string>;
}

const nameOf = (id: string): string => id.slice(0, id.indexOf('.'));

export class MovingGroups {
  readonly nodes = new Map<string, MapNode>();
  readonly down = new Set<string>();
  readonly rows: PartitionRow[];
  readonly groups: readonly Group[];
  reports = new Map<number, GroupReport>();
  /** How many copies were sent to another node. */
  sent = 0;
  /** The most members that were joining groups on one node at the same time. */
  mostJoining = 0;
  placer = new Placer();
  readonly #partitions: number;
  #dice: number;

  constructor(names: readonly string[], partitions: number, seed = 1) {
    this.#partitions = partitions;
    this.#dice = seed;
    for (const name of names) this.join(name);
    const table = planTable({ nodes: placedNodes([...this.nodes.values()]), partitions, copies: COPIES });
    const first = { number: 0, fromSlot: 1, voters: [], learners: [] };
    this.rows = table.map((wish, number) => ({ number, group: number + 1, first, wish, joins: {} }));
    this.groups = table.map((wish) => ({ voters: wish.map((name) => `${name}.0`), learners: [], left: new Set() }));
  }

  join(name: string, machine: string | null = null): void {
    this.nodes.set(name, { name, machine, zone: null, isDrained: false });
  }

  drain(name: string, isDrained = true): void {
    const node = this.nodes.get(name);
    if (node !== undefined) this.nodes.set(name, { ...node, isDrained });
  }

  /** The node is gone for good, with its disk. */
  lose(name: string): void {
    this.nodes.delete(name);
    this.down.add(name);
  }

  /** Another node leads group 0. It has not heard of any group yet. */
  changeLeader(): void {
    this.placer = new Placer();
    this.reports = new Map();
  }

  get placement(): Placement {
    return {
      partitions: this.#partitions, rows: this.rows, nodes: [...this.nodes.values()],
      reports: this.reports, away: this.down,
    };
  }

  /** How many copies each partition should have now. */
  get wanted(): number {
    return copiesOn(placedNodes([...this.nodes.values()]), COPIES);
  }

  /** For each node that may get partitions: in how many groups it votes. */
  get loads(): readonly number[] {
    const counts = new Map([...this.nodes.values()].filter(({ isDrained }) => !isDrained).map(({ name }) => [name, 0]));
    for (const { voters } of this.groups) {
      for (const id of voters) counts.set(nameOf(id), (counts.get(nameOf(id)) ?? 0) + 1);
    }
    return [...counts.values()];
  }

  /** Whether every group could go on without the node. */
  canSpare(name: string): boolean {
    return this.groups.every(({ voters }) =>
      this.#up(voters).filter((id) => nameOf(id) !== name).length > voters.length / 2);
  }

  /**
   * The placer runs once, and each leader changes at most one member. Returns true if nothing has
   * changed.
   */
  step(): boolean {
    const changes = this.placer.next(this.placement);
    for (const { number, from, wish } of changes) {
      const row = this.rows[number];
      if (row === undefined || row.wish.join() !== from.join()) throw new Error('a wish from an old map');
      this.rows[number] = withWish(row, wish);
    }
    const wasChanged = this.rows.map((row) => this.#govern(row)).includes(true);
    const joining = new Map<string, number>();
    for (const { learners } of this.groups) {
      for (const id of this.#up(learners)) joining.set(nameOf(id), (joining.get(nameOf(id)) ?? 0) + 1);
    }
    this.mostJoining = Math.max(this.mostJoining, ...joining.values());
    return changes.length === 0 && !wasChanged;
  }

  /** Runs until nothing changes any more. */
  settle(): void {
    for (let quiet = 0, steps = 0; quiet < 20; steps++) {
      if (steps > 2_000) throw new Error('the partitions never come to rest');
      quiet = this.step() ? quiet + 1 : 0;
    }
  }

  #govern({ number, group, wish, joins }: PartitionRow): boolean {
    const state = this.groups[number];
    if (state === undefined) return false;
    const up = this.#up(state.voters);
    const [leader] = up;
    if (leader === undefined || up.length <= state.voters.length / 2) {
      this.reports.delete(group);
      return false;
    }
    const isChanging = this.#random() < 0.7 && this.#change(state, wish, joins);
    if (this.#up(state.voters).length < Math.min(up.length, wish.length)) {
      throw new Error('a copy was given up too early');
    }
    const report = this.#report(leader, state, wish);
    const isNews = JSON.stringify(report) !== JSON.stringify(this.reports.get(group));
    // The report of a leader may come late.
    if (isNews && this.#random() < 0.7) this.reports.set(group, report);
    return isChanging || isNews;
  }

  #report(leader: string, { voters, learners }: Group, wish: readonly string[]): GroupReport {
    const names = voters.map(nameOf);
    const isSettled = learners.length === 0 && names.toSorted().join() === wish.toSorted().join();
    return { leader: nameOf(leader), voters: names, learners: learners.map(nameOf), isSettled };
  }

  #change(group: Group, wish: readonly string[], joins: PartitionRow['joins']): boolean {
    const isWished = (id: string): boolean => wish.includes(nameOf(id));
    const unwished = group.learners.find((id) => !isWished(id));
    if (unwished !== undefined) {
      this.#leave(group, unwished);
      return true;
    }
    const up = this.#up(group.voters);
    const [surplus] = group.voters.filter((id) => !isWished(id))
      .sort((a, b) => Number(up.includes(a)) - Number(up.includes(b)));
    const [learner] = this.#up(group.learners);
    if (learner !== undefined) {
      group.learners = group.learners.filter((id) => id !== learner);
      group.voters.push(learner);
      if (surplus !== undefined) this.#leave(group, surplus);
      return true;
    }
    const members = [...group.voters, ...group.learners].map(nameOf);
    const missing = wish.find((name) => !members.includes(name) && !this.down.has(name));
    if (missing !== undefined) {
      const id = `${missing}.${joins[missing] ?? 0}`;
      if (group.left.has(id)) throw new Error(`${id} has forgotten its promises`);
      group.learners.push(id);
      this.sent += 1;
      return true;
    }
    const isComplete = wish.every((name) => up.map(nameOf).includes(name));
    if (surplus !== undefined && isComplete) this.#leave(group, surplus);
    return surplus !== undefined && isComplete;
  }

  #leave(group: Group, member: string): void {
    group.voters = group.voters.filter((id) => id !== member);
    group.learners = group.learners.filter((id) => id !== member);
    group.left.add(member);
  }

  #up(members: readonly string[]): readonly string[] {
    return members.filter((id) => !this.down.has(nameOf(id)));
  }

  #random(): number {
    this.#dice = this.#dice * 48_271 % 0x7fff_ffff;
    return this.#dice / 0x7fff_ffff;
  }
}
