/**
 * A lost day (`--world recovery`). Three people found a workspace, invite and remove each other and
 * write in several spaces. Then the server is restored with `--recover`, and they come back in any
 * order, with most spaces closed and with work that they have done offline.
 */
import { isDeepStrictEqual } from 'node:util';
import { realHistory } from '@oxbow/sdk/internal';
import { invitationId, workspaceId } from '../../../../packages/sdk/src/features/workspaces/machine/spaces.js';
import { mayReturn } from '../../../../packages/sdk/src/protocol/wire/returning.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { datedHistory, withRecovery } from '../../../../packages/server/src/space/ledger/history-ids.js';
import { Violation } from '../checks/checkers.js';
import type { Coverage } from '../checks/coverage.js';
import { ShownChecks, type Screen } from '../checks/shown.js';
import { awaited } from '../train/cast.js';
import { Network, QUIET_NETWORK } from '../world/network.js';
import type { Random } from '../world/random.js';
import { EPOCH_MS, type World } from '../world/world.js';
import { checkJobs, lockBooks, startBackend } from './backend.js';
import { BOOKS, Device, PRICES, Server, type app, type Scenery, type Word, type WordRow } from './cast.js';
import { CALM, STEPS, type Disaster } from './draw.js';

const WORKSPACE = workspaceId('home/ann', 'nonce');
const [MEMBERS, TEAM, DIARY] = [`{${WORKSPACE}}`, `{${WORKSPACE}}/team`, 'open/diary'];
const OPEN = ['open/a', 'open/b'];
const WITH_WORDS = [TEAM, ...OPEN];
/** Nobody writes here before the couriers come. */
const FRESH = 'open/fresh';
/** A mistake in this space was undone on purpose. */
const DOOR = 'open/door';
const WATCHED = [...WITH_WORDS, PRICES, MEMBERS, FRESH];
const SETTLE_MS = 180_000;

type Backup = ReturnType<Server['backUp']>;

interface Said {
  readonly by: Device;
  readonly space: string;
  readonly word: string;
}

export class LostDay {
  readonly #world: World;
  readonly #random: Random;
  readonly #disaster: Disaster;
  readonly #network: Network;
  readonly #server: Server;
  readonly #devices: readonly [Device, Device, Device];
  readonly #newcomer: Device;
  readonly #members = new Set<Device>();
  /** In the order in which they were made. */
  readonly #said: Said[] = [];
  /** The words of the open spaces, in their order before the loss. */
  readonly #orders = new Map<string, readonly string[]>();
  readonly #shown = new ShownChecks((entry) => this.#server.partsOf(entry));
  readonly #watched = new WeakSet<object>();
  readonly #scenery: Scenery;
  #backend: Device | undefined;
  #restores = 0;

  constructor(world: World, random: Random, disaster: Disaster) {
    this.#world = world;
    this.#random = random.fork('day');
    this.#disaster = disaster;
    this.#network = new Network(world, { random: random.fork('network'), faults: QUIET_NETWORK });
    const reported: Scenery['reported'] = (user, { code, message }) => {
      if (code === 'recovery-unverified') this.#shown.unverified(user, message.split("'")[1] ?? '');
    };
    const scenery = this.#scenery = { world, random, disaster, reported, network: this.#network };
    this.#server = new Server(scenery);
    this.#devices = [new Device('ann', scenery), new Device('bob', scenery), new Device('cid', scenery)];
    this.#newcomer = new Device('dan', scenery);
    if (disaster.hasBooks) lockBooks(scenery);
    if (disaster.hasJobs) this.#backend = startBackend(scenery, 'backend');
  }

  play(coverage: Coverage): void {
    const { straggler, again, keptEntries, isDeaf, erasure, hasPeers, isEager, hasJobs, holds, hasCouriers, worksOn } = this.#disaster;
    const sleeper = this.#disaster.hasSleeper ? this.#undoMistake() : undefined;
    const backups = this.#work();
    if (hasCouriers) this.#sendCouriers();
    const before = this.#rows();
    for (const space of OPEN) this.#orders.set(space, this.#words(space).map(({ word }) => word));
    const applied = this.#said.filter((one) => this.#rowOf(one));
    const rejected = this.#said.filter((one) => !this.#rowOf(one));
    const hasHiddenGap = this.#hasHiddenGap();
    this.#server.crash();
    if (hasPeers) this.#workAsPeers();
    const offline = this.#workOffline();

    this.#restore(backups.same);
    const order = this.#devices.map((device) => ({ device, key: this.#random.unit() })).sort((a, b) => a.key - b.key)
      .map(({ device }) => device);
    const away = straggler === 'none' ? undefined : order.pop();
    const againAfter = this.#random.pick(order);
    for (const device of order) {
      device.switchOn();
      if (isEager && device === order[0]) this.#workEagerly();
      this.#suffer();
      if (worksOn && device === order[0]) this.#workOn(device);
      if (this.#backend?.isOn && device === againAfter) {
        this.#backend.switchOff();
        this.#backend = startBackend(this.#scenery, 'backend+next');
      }
      if (again === 'no' || device !== againAfter) continue;
      const backup = again === 'recovering' ? this.#server.backUp() : backups[again];
      this.#suffer();
      this.#restore(backup);
    }
    // A device that got all rows at once cannot know that the commit before its own stays lost.
    const hasGaps = away !== undefined || keptEntries < STEPS || isDeaf || hasCouriers || again !== 'no' || erasure !== 'none';
    if (!this.#settles(30_000)) {
      if (!hasGaps && !holds && !hasHiddenGap) throw new Violation('nobody waits once all devices are back', this.#state);
      this.#server.endWaiting();
    }
    this.#settle();
    if (straggler === 'late') {
      this.#server.endWaiting();
      if (worksOn) this.#workOn(againAfter);
      this.#settle();
      if (holds) this.#checkHoldIsOver(away);
      else away?.switchOn();
      this.#settle();
    }

    this.#checkWords(rejected);
    this.#checkDevices([...applied, ...offline]);
    this.#checkShown(coverage, hasGaps);
    if (sleeper) this.#checkStaysUndone(sleeper);
    if (hasJobs) {
      this.#pass(60_000);
      checkJobs(this.#server, OPEN);
    }
    if (away !== undefined || isDeaf) return;
    const after = this.#rows(offline);
    if (!isDeepStrictEqual(after, before)) {
      const space = Object.keys(before).find((name) => !isDeepStrictEqual(before[name], after[name])) ?? '';
      throw new Violation('a recovery brings the rows back as they were', JSON.stringify({ space, before: before[space], after: after[space] }));
    }
    const failed = offline.find((one) => !this.#rowOf(one));
    if (failed) throw new Violation('offline work waits for the lost commits that it builds on', failed.word);
  }

  // The day before.

  /** Returns the device that has made the mistake, and has some more work pending. */
  #undoMistake(): Device {
    const sleeper = new Device('eve', this.#scenery);
    sleeper.switchOn();
    this.#commit(sleeper, DOOR, 'say', { word: 'guest' });
    const backup = this.#server.backUp();
    this.#commit(sleeper, DOOR, 'clear', null);
    this.#pass(1_000);
    this.#server.crash();
    this.#mutate(this.#open(sleeper, DOOR), 'count', 'days');
    this.#pass(1_000);
    sleeper.switchOff();
    this.#server.restore(backup, datedHistory(EPOCH_MS + this.#world.now, 'undone'));
    this.#server.listen();
    return sleeper;
  }

  // The day.

  #work(): Record<'same' | 'later', Backup> {
    const [ann, bob, cid] = this.#devices;
    const { backupAt, isDeaf } = this.#disaster;
    const backups = { same: this.#server.backUp(), later: this.#server.backUp() };
    const invite = ({ user }: Device): void => this.#commit(ann, MEMBERS, 'createInvitation', { id: invitationId(user), role: 'member' });
    const join = (guest: Device): void => {
      this.#commit(guest, `home/${guest.user}`, 'acceptInvitation', { workspace: WORKSPACE, secret: guest.user, memberName: guest.user });
      this.#members.add(guest);
    };
    const events: Record<number, () => void> = {
      0: () => {
        this.#commit(ann, 'home/ann', 'foundWorkspace', { nonce: 'nonce', name: 'Crew', memberName: 'ann' });
        this.#members.add(ann);
      },
      2: () => invite(cid), 4: () => join(cid), 8: () => invite(bob), 14: () => join(bob),
      20: () => this.#missCommits(this.#random.pick(this.#devices), isDeaf),
      24: () => void (backups.later = this.#server.backUp()),
      30: () => {
        this.#open(ann, TEAM);
        this.#settle();
        this.#commit(ann, MEMBERS, 'removeMember', { user: 'cid' });
        this.#members.delete(cid);
      },
    };
    for (const device of this.#devices) device.switchOn();
    for (let step = 0; step < STEPS; step++) {
      if (step === backupAt) backups.same = this.#server.backUp();
      events[step]?.();
      this.#say(this.#random.pick(this.#devices));
      this.#trade(this.#random.pick(this.#devices), step);
      if (this.#disaster.hasBooks && step % 6 === 1) this.#commit(this.#random.pick(this.#devices), this.#random.pick(OPEN), 'bill', `bill ${step}`);
    }
    this.#settle();
    this.#erase();
    return backups;
  }

  /** While one device is away or deaf, the others write more than a short log keeps. */
  #missCommits(device: Device, isDeaf: boolean): void {
    const [space = ''] = OPEN;
    this.#say(device, space);
    this.#settle();
    if (isDeaf) {
      device.stopEars(true);
      this.#say(device, space);
    } else device.switchOff();
    for (let i = 0; i < 8; i++) this.#say(this.#random.pick(this.#devices.filter((one) => one !== device)), space);
    this.#pass(200);
    device.stopEars(false);
    device.switchOn();
    this.#open(device, space);
    this.#settle();
  }

  /** One device sees what the couriers have brought, and corrects it. */
  #sendCouriers(): void {
    const present = this.#devices.filter(({ isOn }) => isOn);
    const [witness, space] = [this.#random.pick(present), this.#random.pick([FRESH, ...OPEN])];
    const authors = present.filter((device) => device !== witness);
    for (const device of present) this.#open(device, space);
    this.#settle();
    for (const author of authors) author.goOffline();
    this.#pass(200);
    for (const [value, author] of authors.entries()) {
      const replica = this.#open(author, space);
      this.#mutate(replica, 'set', { id: 'pump', value });
      this.#mutate(replica, 'count', 'tickets');
      const courier = new Device(author.user, { ...this.#scenery, disaster: CALM }, `${author.user}+courier`);
      courier.switchOn();
      const bag: SpaceReplica<typeof app> = awaited(this.#world, (done) => courier.hosts[0]?.open(space, done));
      this.#pass(500);
      bag.receiveUpdates(replica.tentative.map((update) => ({ ...update, rescued: true })));
      this.#pass(500);
      const isDelivered = this.#server.rows(space, 'cell').some((cell) => cell['id'] === 'tickets' && cell['value'] === value + 1);
      if (!isDelivered) throw new Violation('everything settles once the faults are over', `the courier of ${author.user}`);
      for (const device of [author, courier]) device.switchOff();
    }
    this.#commit(witness, space, 'count', 'tickets');
    this.#commit(witness, space, 'set', { id: 'pump', value: 2 });
    this.#pass(200);
  }

  #erase(): void {
    const { erasure, missesErasure } = this.#disaster;
    if (erasure === 'none') return;
    const [ann, bob] = this.#devices;
    for (const device of [ann, bob]) this.#commit(device, DIARY, 'say', { word: `secret of ${device.user}` });
    this.#pass(2_000);
    bob.switchOff();
    this.#commit(ann, DIARY, 'clear', null);
    this.#server.erase(erasure, DIARY);
    if (!missesErasure) {
      for (let i = this.#random.pick([0, 8]); i > 0; i--) this.#commit(ann, DIARY, 'say', { word: `harmless ${i}` });
      bob.switchOn();
      this.#open(bob, DIARY);
    }
    this.#settle();
  }

  /** Makes an update whose result depends on its place in the order. */
  #trade(by: Device, value: number): void {
    const random = this.#random;
    const shop = random.pick(OPEN);
    const [space, name, args] = random.pick<[string, string, unknown]>([
      [shop, 'count', 'invoices'], [shop, 'set', { id: 'pump', value }], [shop, 'remove', 'pump'], [shop, 'claim', { id: 'desk', value }],
      [PRICES, 'set', { id: 'price', value }], [shop, 'sell', `sale ${value}`], [shop, this.#disaster.hasJobs ? 'order' : 'sell', `order ${value}`],
    ]);
    if (name === 'sell' && random.chance(0.7)) this.#open(by, PRICES);
    const replica = this.#open(by, space);
    this.#pass(100);
    this.#mutate(replica, name, args);
    this.#pass(100);
  }

  /** People take turns at one row, and each has seen the pending updates of the others. */
  #workAsPeers(): void {
    const space = this.#random.pick(OPEN);
    for (const device of this.#devices) device.switchOn();
    const replicas = this.#devices.map((device) => this.#open(device, space));
    for (let value = 0; value < 5; value++) {
      const author = this.#random.pick(replicas);
      if (this.#random.chance(0.3)) this.#mutate(author, 'remove', 'valve');
      else this.#mutate(author, 'set', { id: 'valve', value });
      this.#pass(200);
      for (const peer of replicas) if (peer !== author) peer.receiveUpdates(author.tentative);
    }
  }

  /** Somebody who has lost nothing goes to work before the others are back. */
  #workEagerly(): void {
    this.#newcomer.switchOn();
    for (const space of OPEN) this.#mutate(this.#open(this.#newcomer, space), 'count', 'invoices');
    if (this.#disaster.hasBooks) this.#mutate(this.#open(this.#newcomer, 'home/dan'), 'bill', 'eager');
  }

  #workOn(device: Device): void {
    for (const space of [...OPEN, PRICES]) {
      const replica = this.#open(device, space);
      this.#pass(500);
      this.#mutate(replica, 'set', { id: space === PRICES ? 'price' : 'pump', value: Math.round(this.#world.now) });
    }
    this.#pass(500);
  }

  #workOffline(): Said[] {
    const from = this.#said.length;
    for (const device of this.#devices) {
      device.switchOn();
      const by = { by: device, space: this.#random.pick(OPEN), word: `${this.#said.length} ${device.user} offline` };
      const replica = this.#open(device, by.space);
      this.#mutate(replica, 'say', { word: by.word, needs: this.#lastWord(replica) } satisfies Word);
      this.#said.push(by);
      this.#pass(1_000);
      device.switchOff();
    }
    return this.#said.slice(from);
  }

  #say(by: Device, space = this.#random.pick(this.#members.has(by) ? [TEAM, ...WITH_WORDS] : OPEN)): void {
    const random = this.#random;
    const word = `${this.#said.length} ${by.user}`;
    const other = random.chance(0.2) ? random.pick(OPEN.filter((name) => name !== space)) : undefined;
    if (other !== undefined) this.#open(by, other);
    const replica = this.#open(by, space);
    const last = this.#lastWord(replica);
    if (other !== undefined) this.#mutate(replica, 'sayInBoth', { word, other });
    else this.#mutate(replica, 'say', { word, ...last && random.pick([{}, {}, { needs: last }, { needs: last }, { unless: last }]) });
    this.#said.push({ by, space, word });
    this.#pass(random.pick([30, 100]));
  }

  #lastWord(replica: SpaceReplica<typeof app>): string | undefined {
    return replica.query((tx) => tx.word.all(), { view: 'committed' }).toSorted((a, b) => b.position - a.position)[0]?.word;
  }

  #open({ hosts }: Device, space: string): SpaceReplica<typeof app> {
    const replica: SpaceReplica<typeof app> = awaited(this.#world, (done) => this.#random.pick(hosts).open(space, done));
    if (this.#watched.has(replica) || !WATCHED.includes(space)) return replica;
    this.#watched.add(replica);
    const look = (): void => this.#shown.look(this.#screenOf(replica));
    replica.subscribe(look);
    look();
    return replica;
  }

  #screenOf(replica: SpaceReplica<typeof app>): Screen {
    const { space, user, history } = replica.insides.state;
    return { device: String(user), space, replica, commits: this.#server.commits(space, realHistory(history)) };
  }

  #mutate(replica: SpaceReplica<typeof app>, name: string, args: unknown): Receipt {
    this.#world.trace(`${replica.insides.state.user} in ${replica.insides.state.space}: ${name} ${JSON.stringify(args)}`);
    const receipt = replica.mutate(name, args, EPOCH_MS + this.#world.now);
    this.#shown.wrote(this.#screenOf(replica), receipt, this.#restores > 0);
    return receipt;
  }

  #commit(device: Device, space: string, name: string, args: unknown): void {
    const receipt = this.#mutate(this.#open(device, space), name, args);
    for (const endMs = this.#world.now + SETTLE_MS; receipt.stage !== 'committed'; this.#pass(20)) {
      if (this.#world.now > endMs) throw new Violation('everything settles once the faults are over', this.#state);
    }
  }

  /** Expiry makes commits of its own, which a device cannot recognise in a closed space. */
  #hasHiddenGap(): boolean {
    const closed = [BOOKS, MEMBERS, 'home/cid'];
    return this.#disaster.keptMs !== undefined && closed.some((space) => this.#server.commits(space).some((entry, index, all) =>
      entry.user === null && !mayReturn(entry) && all[index + 1]?.of !== undefined));
  }

  // The day after.

  #restore(backup: Backup): void {
    const { erasure, missesErasure } = this.#disaster;
    this.#world.trace('the server is restored');
    const id = datedHistory(EPOCH_MS + this.#world.now, `after${++this.#restores}`);
    this.#server.restore(backup, withRecovery(id, this.#disaster.holds ? 'hold' : 'recover', this.#server.history));
    if (erasure !== 'none' && missesErasure) this.#server.erase(erasure, DIARY);
    this.#server.listen();
  }

  #suffer(): void {
    const random = this.#random;
    for (let faults = this.#disaster.crashes ? 4 : 0; faults > 0; faults--) {
      this.#pass(random.exponential(120));
      const fault = random.pick(['server', 'links', 'tab', 'tab'] as const);
      const device = random.pick(this.#devices.filter(({ isOn }) => isOn));
      if (fault === 'server') this.#server.restart();
      else if (fault === 'links') this.#network.cutWhere(() => true, 'a tunnel');
      else {
        device.crashOldestTab();
        device.switchOn();
      }
    }
    this.#pass(random.pick([50, 300, 3_000, 15_000]));
  }

  #pass(ms: number): void {
    this.#world.run(this.#world.now + ms);
  }

  /** What the devices and the backend still wait for, except in spaces that are refused to them. */
  get #state(): string {
    const clients = this.#backend ? [...this.#devices, this.#backend] : this.#devices;
    return clients.flatMap(({ user, hosts }) => hosts.flatMap((host) => host.machine.spaceIds.flatMap((space) => {
      const { pending = 0, behind, stalled, links = [] } = host.facts(space) ?? {};
      const isLive = links.every(({ state }) => state === 'live');
      const isDone = isLive && (stalled?.code === 'access-ended' || (pending === 0 && !behind && stalled === undefined));
      return isDone ? [] : `${user} in ${space}: ${pending} pending, ${stalled?.message}`;
    }))).join('; ');
  }

  #settles(withinMs: number): boolean {
    const endMs = this.#world.now + withinMs;
    for (let calm = 0; calm < 3; calm = this.#state === '' ? calm + 1 : 0) {
      if (this.#world.now > endMs) return false;
      this.#pass(400);
    }
    return true;
  }

  #settle(): void {
    if (!this.#settles(SETTLE_MS)) throw new Violation('everything settles once the faults are over', this.#state);
  }

  // The checks.

  /** Somebody else keeps working while a late device brings its work back. */
  #checkHoldIsOver(away: Device | undefined): void {
    this.#newcomer.switchOn();
    this.#commit(this.#newcomer, 'home/dan', 'count', 'days');
    away?.switchOn();
    for (let second = 0; second < 5; second++) {
      const receipt = this.#mutate(this.#open(this.#newcomer, 'home/dan'), 'count', 'days');
      this.#pass(1_000);
      if (receipt.stage !== 'committed') throw new Violation('a hold that has ended stays ended', this.#state);
    }
  }

  #checkStaysUndone(sleeper: Device): void {
    sleeper.switchOn();
    const door = this.#open(sleeper, DOOR);
    this.#pass(30_000);
    const isTold = door.conflicts().some(({ name }) => name === 'clear');
    if (this.#words(DOOR).length === 0 || !isTold) throw new Violation('what a plain restore has undone stays undone', this.#server.text(DOOR));
    if (door.pending().length > 0) throw new Violation('nobody waits for what a plain restore has undone', DOOR);
  }

  #words(space: string): WordRow[] {
    return (this.#server.rows(space, 'word') as unknown as WordRow[]).toSorted((a, b) => a.position - b.position);
  }

  #rowOf({ space, word }: Said): WordRow | undefined {
    return this.#words(space).find((row) => row.word === word);
  }

  /** Offline work may come between lost updates that its author had not seen. */
  #rows(leftOut: readonly Said[] = []): Record<string, unknown> {
    const isKept = ({ word }: WordRow): boolean => !leftOut.some((one) => one.word === word);
    return Object.fromEntries([
      ...[MEMBERS, ...this.#devices.map(({ user }) => `home/${user}`)].map((space) => [space, this.#server.rows(space)]),
      ...WITH_WORDS.map((space) => [space, this.#words(space).filter(isKept).map(({ word, drawn }) => `${word} ${drawn}`)]),
    ]);
  }

  #checkWords(rejected: readonly Said[]): void {
    const twice = WITH_WORDS.flatMap((space) => this.#words(space)).find(({ times }) => times > 1);
    if (twice) throw new Violation('no request is applied twice', twice.word);
    const revived = rejected.find((one) => this.#rowOf(one));
    if (revived) throw new Violation('a rejected update stays rejected', revived.word);
    if (this.#server.text(DIARY).includes('secret')) throw new Violation('no erased data comes back from a device', this.#server.text(DIARY));
    // Work in a space without a right cannot keep its place, and a late device has lost its own.
    const present = this.#disaster.straggler === 'never' && !this.#disaster.crashes && this.#disaster.again === 'no' && !this.#disaster.isDeaf;
    for (const [space, order] of this.#orders) {
      const words = this.#words(space).map(({ word }) => word).filter((word) => order.includes(word)
        && this.#said.some((one) => one.word === word && one.space !== TEAM));
      for (const user of [...this.#devices.map((device) => device.user), ...present ? [''] : []]) {
        const own = words.filter((word) => word.includes(user));
        if (isDeepStrictEqual(own, order.filter((word) => own.includes(word)))) continue;
        throw new Violation(user ? 'lost updates return in the order of their author' : 'waiting updates run in their old order', `${space}: ${own.join()}`);
      }
    }
  }

  #checkShown(coverage: Coverage, hasGaps: boolean): void {
    const { isDeaf, crashes, again, holds, worksOn } = this.#disaster;
    for (const device of this.#devices) {
      if (!device.isOn) this.#shown.forgot(device.user);
      else for (const space of WATCHED) this.#open(device, space);
    }
    this.#settle();
    for (const { user, hosts } of this.#devices) {
      // `replica.unfinished` tells of the work in a space that its user can no longer open.
      for (const { space, lost } of hosts[0]?.unfinished ?? []) if (lost) this.#shown.forgot(user, space);
    }
    for (const space of WATCHED) {
      const commits = this.#server.commits(space);
      this.#shown.check(space, commits, coverage);
      // A deaf device never saw its commits, and a tab may crash before it shows one.
      if (!isDeaf && again === 'no') this.#shown.checkNoFalseAlarm(space, commits);
      if (hasGaps || crashes || (worksOn && !holds)) continue;
      this.#shown.checkInOrder(space, commits);
      const [changed] = holds ? this.#shown.changedIn(space, commits) : [];
      if (changed) throw new Violation('with new work held, everything comes back exactly', `${changed} in ${space}`);
    }
  }

  #checkDevices(wanted: readonly Said[]): void {
    const present = this.#devices.filter(({ isOn }) => isOn);
    const missing = wanted.filter((one) => one.by.isOn && !this.#rowOf(one));
    const opened = present.flatMap((device) => WITH_WORDS.map((space) => ({ device, space, replica: this.#open(device, space) })));
    // A commit over several spaces waits a moment for its part in a space that is refused.
    this.#pass(10_000);
    this.#settle();
    for (const { device, space, replica } of opened) {
      const isWaiting = device.hosts[0]?.unfinished?.some((one) => one.space === space && one.lost);
      const listed = replica.conflicts().map(({ args }) => (args as Word).word);
      const silent = missing.find((one) => one.by === device && one.space === space && !listed.includes(one.word));
      if (silent && !isWaiting) throw new Violation('lost work returns, or its author is told', `${silent.word} in ${space}`);
      const passedOn = JSON.stringify(replica.entriesAfter((replica.insides.state.kept.since(0)[0]?.entry.csn ?? 1) - 1, Infinity));
      if (passedOn.includes('"was"')) throw new Violation('a commit is passed on without its place', `${device.user} in ${space}`);
      // Work that waits for its right in another space may show pending rows in this one.
      const hasPending = device.hosts[0]?.unfinished?.some(({ lost, pending }) => lost && pending > 0);
      const shown = replica.query((tx) => tx.word.all(), hasPending ? { view: 'committed' } : {});
      if (replica.isLoaded && !isWaiting && !isDeepStrictEqual(shown, this.#server.rows(space, 'word'))) {
        throw new Violation('no current client is healthy with rows that the server lacks', `${device.user} in ${space}`);
      }
    }
  }
}
