/**
 * A random test of the cluster's time. Six nodes lead four groups and give timestamps to commits,
 * while everything goes wrong that can go wrong with clocks: nodes crash, sleep, and start with
 * wrong dates; wall clocks jump; messages are lost or much slower in one direction; disks are slow
 * or lost; leaders and timekeepers change; all nodes lose power at once.
 *
 * It checks three things:
 *
 * - If anybody was told of commit A before commit B was submitted, in any group, then A has the
 *   lower timestamp. This need not hold while a leader says that its clocks are unbound.
 * - The timestamps in the log of each group rise.
 * - If only one node ever starts with a wrong date, no timestamp has that date. Wall clocks that
 *   jump for a few seconds do not count, however many they are.
 *
 * One step is a millisecond. Samples count for a shorter time than in the product, and the clocks
 * differ more in speed. So a short run shows what otherwise takes hours.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { MemberId } from '../../paxos/data/ballot.js';
import { seeded } from '../../paxos/testing/random-cluster.js';
import { timeLimitsOf, type TimeLimits } from '../limits.js';
import { TimeMachine } from '../machine.js';
import type { TimekeeperList, TimeMessage } from '../message.js';
import { TimekeeperChange } from '../timekeeper-change.js';
import { Timestamps } from '../timestamps.js';

const MS = 1_000;
const STEPS = 8_000;
const NODES = 6;
const GROUPS = 4;
const BEGIN_US = 1_700_000_000_000_000;
const WRONG_DATE_US = 1_000_000 * MS;
/** The timekeepers change their speed by up to 100 ppm each, which `driftPpm` must include. */
const SLEWED_PPM = 250;
/** How exact the wall clock of a node is, as its time service claims. The truth is different. */
const CLAIMS = [undefined, 0, 10, undefined, 5_000, 1e15];
const CUTS = ['0-1', '0-2', '1-2', '0-3', '1-4', '2-5', '3-4', '2-3'];

export interface Tally {
  commits: number;
  /** Commits that were chosen before anybody could be told. */
  waited: number;
  /** Commits whose timestamps the leaders did not vouch for. */
  unbound: number;
  changes: number;
  lostDisks: number;
  wrongDatesLeft: number;
  jumps: number;
  /** How often all nodes started together, and one timekeeper had a wrong date. */
  wrongStarts: number;
}

class Node {
  time: TimeMachine;
  /** Counts the starts. What was on the way to an earlier process is lost. */
  starts = 0;
  isUp = true;
  downSince = 0;
  returnsAt = 0;
  sleepsUntil = 0;
  nextTickAt = 0;
  /** How far the wall clock has jumped since the start. */
  jumpedUs = 0;
  monotonicUs = 0;
  /** How fast the monotonic clock runs. */
  speed = 1;
  /** A ceiling that is on its way to the disk. */
  savingUs: number | undefined;
  /** The ceiling and the list on the disk. */
  ceilingUs: number | undefined;

  constructor(
    readonly index: number, public id: MemberId, public list: TimekeeperList,
    public wallErrorUs: number, start: (node: Node) => TimeMachine,
  ) {
    this.time = start(this);
  }
}

interface Commit {
  readonly submittedAt: number;
  timestampUs: number | undefined;
  isStampBound: boolean;
  chosenAt: number;
  toldAt: number | undefined;
  isToldBound: boolean;
}

interface Group {
  leader: Node;
  time: TimeMachine | undefined;
  timestamps: Timestamps | undefined;
  /** The commits that nobody was told about yet. */
  open: Commit[];
  lastUs: number;
}

interface Task {
  readonly at: number;
  readonly node: Node;
  readonly start: number;
  readonly run: () => void;
}

export class RandomClocks {
  readonly tally: Tally = {
    commits: 0, waited: 0, unbound: 0, changes: 0, lostDisks: 0, wrongDatesLeft: 0, jumps: 0,
    wrongStarts: 0,
  };
  readonly #random: () => number;
  readonly #limits: TimeLimits;
  /** True if messages are so fast that the speed of the clocks matters more. */
  readonly #isNear: boolean;
  /** The only node that starts with wrong dates, and it always does. Undefined: any node may. */
  readonly #wrongIndex: number | undefined;
  readonly #nodes: Node[] = [];
  readonly #groups: readonly Group[];
  readonly #commits: Commit[] = [];
  readonly #cuts = new Set<string>();
  #tasks: Task[] = [];
  #now = 0;
  /** After a power cut, no machine knows the date. */
  #wallErrorUs = 0;
  #newestList: TimekeeperList;
  /** The next change of the timekeepers, and the time machine of the node that decides about it. */
  #change: { readonly time: TimeMachine; readonly rule: TimekeeperChange } | undefined;
  #violation: string | undefined;

  constructor(seed: number) {
    this.#random = seeded(seed);
    this.#limits = timeLimitsOf({
      askEveryUs: 20 * MS, sampleLifeUs: 300 * MS, widthMaxUs: 200 * MS, offUs: 20 * MS,
      driftPpm: this.#chance(0.5) ? 50_000 : 5_000,
    });
    this.#isNear = this.#chance(0.5);
    this.#wrongIndex = seed % 4 === 2 ? Math.floor(this.#between(0, 3)) : undefined;
    const ids = Array.from({ length: NODES }, (_, index) => idOf(index, 0));
    this.#newestList = { number: 0, ids: ids.slice(0, 3) };
    for (const [index, id] of ids.entries()) {
      const errorUs = this.#between(-5, 5) * MS;
      this.#nodes.push(new Node(index, id, this.#newestList, errorUs, (node) => this.#started(node)));
    }
    this.#groups = this.#nodes.slice(0, GROUPS).map((leader) =>
      ({ leader, time: undefined, timestamps: undefined, open: [], lastUs: 0 }));
  }

  /** Returns what was wrong, or undefined. */
  run(): string | undefined {
    while (this.#now < STEPS && this.#violation === undefined) {
      this.#now += 1;
      for (const node of this.#nodes) this.#live(node);
      this.#disturb();
      this.#runTasks();
      this.#changeTimekeepers();
      for (const group of this.#groups) this.#lead(group);
    }
    return this.#violation ?? this.#wrongOrder();
  }

  #started(node: Node): TimeMachine {
    node.starts += 1;
    node.isUp = true;
    node.savingUs = undefined;
    node.jumpedUs = 0;
    node.monotonicUs = Math.floor(this.#between(0, 1_000)) * MS;
    node.speed = this.#speed();
    node.nextTickAt = this.#now + this.#between(0, 20);
    const config = { self: node.id, limits: this.#limits, ceilingUs: node.ceilingUs, highestUs: 0 };
    const time = new TimeMachine(config, {
      send: (to, message) => this.#send(node, to, message),
      saveCeiling: (ceilingUs) => this.#save(node, ceilingUs),
    }, this.#wallUs(node), node.monotonicUs);
    time.configured(node.list, node.monotonicUs);
    return time;
  }

  #speed(): number {
    const most = (this.#limits.driftPpm - SLEWED_PPM) / 2.1 / 1_000_000;
    return 1 + this.#between(-most, most);
  }

  #wallUs(node: Node): number {
    return BEGIN_US + this.#now * MS + Math.round(node.wallErrorUs) + node.jumpedUs;
  }

  #live(node: Node): void {
    if (!node.isUp) {
      if (this.#now < node.returnsAt) return;
      const errorMs = this.#chance(0.3) ? this.#between(-3_000, 300) : this.#between(-5, 5);
      const isWrong = this.#wrongIndex === undefined ? this.#chance(0.15) : node.index === this.#wrongIndex;
      node.wallErrorUs = this.#wallErrorUs + errorMs * MS + (isWrong ? WRONG_DATE_US : 0);
      node.time = this.#started(node);
    }
    if (node.sleepsUntil > this.#now) return;
    if (node.sleepsUntil === this.#now) node.time.slept(this.#wallUs(node), node.monotonicUs);
    node.monotonicUs += MS * node.speed;
    if (this.#chance(0.002)) node.speed = this.#speed();
    if (node.nextTickAt <= this.#now) {
      node.nextTickAt = this.#now + 20;
      const claim = CLAIMS[(node.index + Math.floor(this.#now / 500)) % CLAIMS.length];
      node.time.tick(this.#wallUs(node), node.monotonicUs, claim);
    }
    if (this.#chance(0.0002)) this.#crash(node);
    else if (this.#chance(0.0003)) {
      node.sleepsUntil = this.#now + Math.ceil(this.#chance(0.7) ? this.#between(5, 40) : this.#between(40, 600));
    }
  }

  #crash(node: Node): void {
    if (!node.isUp) return;
    node.isUp = false;
    node.sleepsUntil = 0;
    node.downSince = this.#now;
    node.returnsAt = this.#now + (this.#chance(0.75) ? this.#between(5, 150) : this.#between(800, 2_500));
    if (node.savingUs !== undefined && this.#chance(0.5)) node.ceilingUs = node.savingUs;
  }

  #disturb(): void {
    if (this.#chance(this.#wrongIndex === undefined ? 0.0001 : 0.0002)) {
      for (const node of this.#nodes) this.#crash(node);
      this.#wallErrorUs = this.#between(-3_000, 0) * MS;
      const wrong = this.#nodes.find(({ index }) => index === this.#wrongIndex);
      if (wrong !== undefined && this.#newestList.ids.includes(wrong.id)) this.tally.wrongStarts += 1;
    }
    if (this.#wrongIndex !== undefined && this.#chance(0.0003)) {
      this.#jump(this.#chance(0.3) ? this.#nodes : [this.#pick(this.#nodes)]);
    }
    if (this.#chance(0.002)) this.#cuts.add(this.#pick(CUTS));
    if (this.#chance(0.004)) this.#cuts.clear();
  }

  /** The wall clocks of these nodes jump to a wrong date, or back from it. */
  #jump(nodes: readonly Node[]): void {
    this.tally.jumps += 1;
    for (const node of nodes.filter((one) => this.#isAwake(one))) {
      node.jumpedUs = node.jumpedUs === 0 ? WRONG_DATE_US : 0;
      // To the node, a jump forward looks like a sleep.
      if (node.jumpedUs > 0) node.time.slept(this.#wallUs(node), node.monotonicUs);
    }
  }

  #send(from: Node, to: MemberId, message: TimeMessage): void {
    const node = this.#nodes.find(({ id }) => id === to);
    if (node === undefined || this.#chance(0.02)) return;
    const [low, high] = from.index < node.index ? [from, node] : [node, from];
    if (this.#cuts.has(`${low.index}-${high.index}`)) return;
    const usual = this.#isNear ? this.#between(0, 2) : this.#between(1, 6) + (from === low ? 6 : 0);
    const delay = this.#chance(0.1) ? this.#between(20, 120) : usual;
    const { id } = from;
    this.#later(node, delay, () => {
      node.time.message(id, message, node.monotonicUs);
      node.list = node.time.list;
    });
  }

  #save(node: Node, ceilingUs: number): void {
    if (ceilingUs < (node.ceilingUs ?? 0) - WRONG_DATE_US / 2) this.tally.wrongDatesLeft += 1;
    node.savingUs = ceilingUs;
    const delay = this.#chance(0.02) ? this.#between(100, 400) : this.#between(1, 8);
    this.#later(node, delay, () => {
      node.savingUs = undefined;
      node.ceilingUs = ceilingUs;
      node.time.ceilingSaved(ceilingUs);
    });
  }

  #later(node: Node, delay: number, run: () => void): void {
    this.#tasks.push({ at: this.#now + delay, node, start: node.starts, run });
  }

  /** What arrives during a sleep is handled after it. */
  #runTasks(): void {
    const due = this.#tasks.filter(({ at, node }) => at <= this.#now && node.sleepsUntil <= this.#now);
    if (due.length === 0) return;
    const taken = new Set(due);
    this.#tasks = this.#tasks.filter((task) => !taken.has(task));
    for (const { node, start, run } of due) if (node.isUp && node.starts === start) run();
  }

  #isAwake(node: Node): boolean {
    return node.isUp && node.sleepsUntil <= this.#now;
  }

  #changeTimekeepers(): void {
    const { number, ids } = this.#newestList;
    if (this.#change === undefined) {
      const able = this.#nodes.filter((node) => this.#isAwake(node) && node.list.number === number);
      if (able.length === 0) return;
      const { time, monotonicUs } = this.#pick(able);
      this.#change = { time, rule: new TimekeeperChange(this.#limits, time, monotonicUs) };
    }
    const { time, rule } = this.#change;
    const by = this.#nodes.find((node) => node.time === time && node.isUp);
    if (by === undefined) this.#change = undefined;
    if (by === undefined || !this.#isAwake(by)) return;
    if (rule.state(by.monotonicUs) !== 'ready' || !this.#chance(0.1)) return;
    this.#change = undefined;
    this.#newestList = { number: number + 1, ids: this.#nextIds(ids) };
    by.list = this.#newestList;
    by.time.configured(by.list, by.monotonicUs);
    this.tally.changes += 1;
  }

  /** Removes a node whose disk is lost, or else the oldest of four, or else adds one. */
  #nextIds(ids: readonly MemberId[]): readonly MemberId[] {
    const lost = this.#nodes.find((node) =>
      ids.includes(node.id) && !node.isUp && node.downSince < this.#now - 600);
    if (lost !== undefined && ids.length > 2) {
      const left = ids.filter((id) => id !== lost.id);
      lost.id = idOf(lost.index, lost.starts);
      lost.ceilingUs = undefined;
      this.tally.lostDisks += 1;
      return left;
    }
    if (ids.length > 3) return ids.slice(1);
    const outside = this.#nodes.filter((node) => !ids.includes(node.id));
    return [...ids, this.#pick(outside).id];
  }

  #lead(group: Group): void {
    if (this.#chance(group.leader.isUp ? 0.001 : 0.05)) this.#elect(group, this.#pick(this.#nodes));
    const { leader } = group;
    if (!this.#isAwake(leader)) return;
    if (group.time !== leader.time) this.#elect(group, leader);
    const { timestamps } = group;
    if (timestamps === undefined) return;
    if (this.#chance(0.05)) {
      const commit: Commit = {
        submittedAt: this.#now, timestampUs: undefined, isStampBound: false, chosenAt: Infinity,
        toldAt: undefined, isToldBound: false,
      };
      group.open.push(commit);
      this.#commits.push(commit);
    }
    for (const commit of group.open) this.#stamp(group, timestamps, commit);
    for (const commit of group.open) if (!this.#isTold(leader, timestamps, commit)) break;
    group.open = group.open.filter(({ toldAt }) => toldAt === undefined);
  }

  /** Some of the commits that are under way are lost. The new leader proposes the others again. */
  #elect(group: Group, leader: Node): void {
    const left = group.open.filter(({ timestampUs }) => timestampUs !== undefined && this.#chance(0.5));
    for (const commit of left) commit.chosenAt = this.#now + this.#between(4, 30);
    const { time, monotonicUs } = leader;
    const timestamps = new Timestamps(this.#limits, time, group.lastUs, monotonicUs);
    group.leader = leader;
    group.time = time;
    group.timestamps = timestamps;
    group.open = left;
  }

  #stamp(group: Group, timestamps: Timestamps, commit: Commit): void {
    if (commit.timestampUs !== undefined) return;
    const now = group.leader.monotonicUs;
    const timestampUs = timestamps.next(now);
    if (timestampUs === undefined) return;
    if (timestampUs <= group.lastUs) this.#violation = 'the timestamps in the log of one group do not rise';
    if (this.#wrongIndex !== undefined && timestampUs > BEGIN_US + WRONG_DATE_US / 2) {
      this.#violation = `one wrong clock has set the time ahead: a commit at ${this.#now} has timestamp ${timestampUs}`;
    }
    group.lastUs = timestampUs;
    commit.timestampUs = timestampUs;
    commit.isStampBound = !timestamps.isUnbound(now);
    commit.chosenAt = this.#now + this.#between(4, 30);
  }

  #isTold(leader: Node, timestamps: Timestamps, commit: Commit): boolean {
    const { timestampUs, chosenAt } = commit;
    if (timestampUs === undefined || this.#now < chosenAt) return false;
    const now = leader.monotonicUs;
    if (timestamps.waitUs(timestampUs, now) > 0) return false;
    commit.toldAt = this.#now;
    commit.isToldBound = !timestamps.isUnbound(now);
    this.tally.commits += 1;
    if (this.#now > chosenAt + 1) this.tally.waited += 1;
    if (!commit.isToldBound || !commit.isStampBound) this.tally.unbound += 1;
    return true;
  }

  /** Compares each commit with the highest timestamp that was told before it was submitted. */
  #wrongOrder(): string | undefined {
    const told = this.#commits.filter(({ toldAt }) => toldAt !== undefined);
    const first = told.filter(({ isToldBound }) => isToldBound)
      .toSorted((a, b) => (a.toldAt ?? 0) - (b.toldAt ?? 0));
    let next = 0;
    let highest: Commit | undefined;
    for (const commit of told) {
      for (; (first[next]?.toldAt ?? Infinity) < commit.submittedAt; next++) {
        if ((first[next]?.timestampUs ?? 0) > (highest?.timestampUs ?? 0)) highest = first[next];
      }
      const { timestampUs = 0, submittedAt, isStampBound } = commit;
      if (!isStampBound || highest?.timestampUs === undefined || timestampUs > highest.timestampUs) continue;
      return `timestamps follow real time: a commit submitted at ${submittedAt} has timestamp ${timestampUs}, ` +
        `but one told at ${highest.toldAt} has ${highest.timestampUs}`;
    }
    return undefined;
  }

  #chance(probability: number): boolean {
    return this.#random() < probability;
  }

  #between(low: number, high: number): number {
    return low + this.#random() * (high - low);
  }

  #pick<T>(list: readonly T[]): T {
    const item = list[Math.floor(this.#random() * list.length)];
    invariant(item !== undefined, 'a list to pick from is not empty');
    return item;
  }
}

// reason: `MemberId` is a branded string of this form.
const idOf = (index: number, disk: number): MemberId => `node-${index}.${disk}` as MemberId;
