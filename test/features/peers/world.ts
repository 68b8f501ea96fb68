/**
 * Replicas that sync with each other, and a server that may be away. Keys and signatures are real.
 * Frames between replicas wait until somebody delivers them, and a test can change them on their
 * way.
 */
import { createHash } from 'node:crypto';
import {
  encodeUpdate, signableUpdate, type ReplicaId, type SignedUpdate, type Update,
} from '../../../packages/sdk/src/protocol/index.js';
import type { AppDefinition } from '../../../packages/sdk/src/model/index.js';
import { PeerMachine } from '../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import type { PeerOutputs } from '../../../packages/sdk/src/features/peers/machine/outputs.js';
import type { LinkId } from '../../../packages/sdk/src/replica/primitives/outputs.js';
import { isSigned, replicaOfKey, SigningKey } from '../../../packages/server/src/drivers/peers/ed25519.js';
import type { Certifier } from '../../../packages/server/src/clients/certifier.js';
import type { NodeLimits } from '../../../packages/server/src/clients/limits.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';
import { testCertifier } from '../../../packages/server/src/group/testing/test-certifier.js';
import { FIRST_HISTORY, spaceOf, TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { Device, STEPS } from '../spaces/world.js';

/** The keys of one profile: a new one for each replica id. */
class Keys {
  readonly #name: string;
  /** Ids without a key, as profiles have them from before they used peers. */
  oldIds = 0;
  readonly #byReplica = new Map<string, SigningKey>();

  constructor(name: string) {
    this.#name = name;
  }

  newId(): string {
    if (this.oldIds > 0) return `old-${this.#name}-${this.oldIds--}`;
    const text = `${this.#name} ${this.#byReplica.size}`;
    const key = new SigningKey(createHash('sha256').update(text).digest());
    const replica = replicaOfKey(key.publicKey) ?? '';
    this.#byReplica.set(replica, key);
    return replica;
  }

  get ids(): readonly ReplicaId[] {
    // reason: they were made from keys.
    return [...this.#byReplica.keys()] as ReplicaId[];
  }

  of(replica: string): SigningKey | undefined {
    return this.#byReplica.get(replica);
  }
}

/** One end of a link between two replicas. */
interface End {
  readonly far: Member;
  readonly farLink: LinkId;
}

export class Member extends Device {
  readonly user: string;
  /** Where others reach this replica without an introduction. */
  readonly address: string | undefined;
  readonly peers: PeerMachine<Device['machine']['app']>;
  readonly #world: World;
  readonly #keys: Keys;
  readonly #ends = new Map<LinkId, End>();
  readonly #tasks: (() => void)[] = [];
  /** Changes the frames that leave towards other replicas. A liar uses it. */
  lie: (frame: string) => string = (frame) => frame;
  /** By how much the clock is ahead with which this replica judges certificates. */
  clockAheadMs = 0;
  /** False: the store is only in memory. */
  hasDisk = true;
  /** While this is true, no write is completed. */
  isDiskSlow = false;
  /** True while frames to and from the server wait. The connection stays open. */
  isServerSilent = false;
  /** True while the page runs no code at all. */
  isFrozen = false;
  readonly #sent: string[] = [];
  /** Why links between replicas ended here. */
  readonly cuts: string[] = [];

  constructor(world: World, user: string, keys: Keys, address: string | undefined) {
    super(world.server, user, world.members.length + 1, () => keys.newId(), world.deviceApp);
    this.user = user;
    this.address = address;
    this.#world = world;
    this.#keys = keys;
    const { machine } = this;
    this.peers = new PeerMachine({
      machine, out: this.#peerOutputs(keys), random: () => 0.5, address, hasDisk: () => this.hasDisk,
    });
  }

  override step(kind: typeof STEPS[number]): boolean {
    const isHeld = kind === 'disk' ? this.isDiskSlow : kind !== 'turn' && this.isServerSilent;
    return !isHeld && !this.isFrozen && super.step(kind);
  }

  /** Signs another update with its own key in place of the signed one. */
  resigned({ history, afterAt }: SignedUpdate, update: Update): SignedUpdate {
    const text = encodeUpdate(update);
    const place = { app: this.machine.app.name, space: spaceOf('team'), history, afterAt };
    const key = this.#keys.of(this.machine.replica);
    return { text, signature: key?.sign(signableUpdate(place, this.user, text)) ?? '', history, afterAt };
  }

  /** How many messages of this kind have left towards other replicas. */
  framesOf(kind: string): number {
    return this.#sent.filter((frame) => frame.startsWith(`{"kind":"${kind}"`)).length;
  }

  /** The server can be reached again. */
  override online(): void {
    this.isAway = false;
    super.online();
  }

  /** The server is lost. The app has not gone offline by itself. */
  override offline(): void {
    this.isAway = true;
    this.cut();
  }

  get linkCount(): number {
    return this.#ends.size;
  }

  /** The links to other replicas. */
  get links(): readonly LinkId[] {
    return [...this.#ends.keys()];
  }

  endsTo(other: Member): readonly End[] {
    return [...this.#ends.values()].filter(({ far }) => far === other);
  }

  link(link: LinkId, end: End): void {
    this.#ends.set(link, end);
  }

  /** Does one thing that waits for the peers. */
  stepPeers(): boolean {
    const task = this.isFrozen ? undefined : this.#tasks.shift();
    task?.();
    return task !== undefined;
  }

  add(by: number, space = 'team'): void {
    this.open(space).mutate('add', { id: 'c', by }, this.#world.server.now);
  }

  total(view: 'tentative' | 'committed' = 'tentative', space = 'team'): number {
    return this.open(space).query((tx) => tx.counter.get('c')?.total ?? 0, { view });
  }

  /** A frame on its way to this replica. */
  arrive(link: LinkId, frame: string): void {
    this.#tasks.push(() => {
      if (this.#ends.has(link)) this.machine.frame(link, frame, this.#world.server.now);
    });
  }

  /** Cuts all links to other replicas. Frames on their way are lost. */
  leavePeers(): void {
    const { now } = this.#world.server;
    for (const [link, { far, farLink }] of [...this.#ends]) {
      this.#ends.delete(link);
      far.unlink(farLink);
      this.machine.linkClosed(link, 'the page leaves', now);
    }
  }

  /** Loses its links to other replicas, as a closed tab does. The others do not notice it. */
  vanish(): void {
    for (const link of [...this.#ends.keys()]) {
      this.#ends.delete(link);
      this.machine.linkClosed(link, 'the tab is closed', this.#world.server.now);
    }
  }

  unlink(link: LinkId): void {
    this.#tasks.push(() => {
      if (this.#ends.delete(link)) this.machine.linkClosed(link, 'the other end has closed', this.#world.server.now);
    });
  }

  #peerOutputs(keys: Keys): PeerOutputs {
    const { server } = this.#world;
    return {
      describe: (meeting, offer) => this.#tasks.push(() => {
        this.peers.described(meeting, this.#world.describe(this, offer), server.now);
      }),
      dial: (_meeting, address) => this.#tasks.push(() => this.#world.dial(this, address)),
      accept: (_meeting, answer) => this.#tasks.push(() => this.#world.accept(answer)),
      abandon: () => undefined,
      hasNextKey: true,
      get ids() { return keys.ids; },
      publicKeyOf: (replica) => keys.of(replica)?.publicKey,
      sign: (replica, texts, token) => this.#tasks.push(() => {
        const key = keys.of(replica);
        this.peers.signed(token, key === undefined ? [] : texts.map((text) => key.sign(text)), server.now);
      }),
      check: (checks, token) => this.#tasks.push(() => {
        this.peers.checked(token, checks.map(isSigned), server.now + this.clockAheadMs, server.now);
      }),
      send: (link, frame) => {
        const end = this.#ends.get(link);
        this.#sent.push(frame);
        if (end === undefined) return;
        const told = this.lie(frame);
        this.#world.carry(this, end, () => end.far.arrive(end.farLink, told));
      },
      cut: (link, reason) => {
        this.cuts.push(reason);
        const end = this.#ends.get(link);
        this.#ends.delete(link);
        if (end !== undefined) this.#world.carry(this, end, () => end.far.unlink(end.farLink));
      },
    };
  }
}

export class World {
  readonly server: TestServer;
  readonly members: Member[] = [];
  #links = 0;
  /** Between these members the network loses all packets. */
  #areApart: (a: Member, b: Member) => boolean = () => false;
  readonly #silent = new Set<End>();
  readonly #held: (() => void)[] = [];

  constructor(more?: Partial<Certifier>, app?: AppDefinition, readonly deviceApp?: AppDefinition, limits: Partial<NodeLimits> = {}) {
    this.server = new TestServer({ app, limits, history: FIRST_HISTORY, certifier: testCertifier(more) }).start();
  }

  /** A replica that has met the server and left it again, with the space 'team' open. */
  member(
    user: string, spaces: Claims['spaces'] = { '*': 'rw' }, oldIds = 0, address?: string,
    keysOf = user,
  ): Member {
    const member = this.newcomer(user, oldIds, address, keysOf);
    this.server.tokens.set(user, { user, spaces });
    member.open('team');
    member.online();
    this.settle();
    member.offline();
    // A short loss of the server does not count.
    this.pass(3);
    return member;
  }

  /**
   * A replica that has never met the server, and has no space open. Replicas with the same `keysOf`
   * have the same keys.
   */
  newcomer(user: string, oldIds = 0, address?: string, keysOf = user): Member {
    const keys = new Keys(keysOf);
    keys.oldIds = oldIds;
    const member = new Member(this, user, keys, address);
    member.isAway = true;
    this.members.push(member);
    return member;
  }

  /**
   * The member starts again without the server. Of its disk it has only what it knew about
   * certificates and rights in the space 'team'.
   */
  restarted({ user, meta: stored }: Member): Member {
    const member = this.newcomer(user);
    const meta = [...stored].filter(([key]) => /^team.(head|certificate|forbidden)/.test(key));
    member.machine.openSpace(spaceOf('team'), { meta, updates: [], entries: [], pages: [] }, this.server.now);
    member.machine.goOnline(this.server.now);
    this.pass(3);
    return member;
  }

  /**
   * The description of a connection that does not exist yet. It contains the numbers of those who
   * connect.
   */
  describe(member: Member, offer: string | undefined): string {
    const own = this.members.indexOf(member);
    return offer === undefined ? `o ${own}` : `a ${offer.slice(2)} ${own}`;
  }

  accept(answer: string): void {
    const [a, b] = answer.slice(2).split(' ').map((one) => this.members[Number(one)]);
    if (a !== undefined && b !== undefined) this.#open(a, b);
  }

  /** Connects with the member that has this fixed address, if that program runs. */
  dial(from: Member, address: string): void {
    const to = this.members.find((member) => member.address === address);
    if (to !== undefined) this.#open(from, to);
  }

  /** From now on the links between such members are silent, and no new ones open. */
  part(areApart: (a: Member, b: Member) => boolean): void {
    this.#areApart = (a, b) => areApart(a, b) || areApart(b, a);
  }

  /** The present links between the two fall silent, as after a change of address. New ones work. */
  silence(a: Member, b: Member): void {
    for (const end of [...a.endsTo(b), ...b.endsTo(a)]) this.#silent.add(end);
  }

  /** The silent links recover, and deliver what was sent meanwhile. */
  mend(): void {
    this.part(() => false);
    this.#silent.clear();
    for (const arrive of this.#held.splice(0)) arrive();
  }

  carry(from: Member, end: End, arrive: () => void): void {
    if (this.#areApart(from, end.far) || this.#silent.has(end)) this.#held.push(arrive);
    else arrive();
  }

  /** Connects two replicas, and lets them exchange everything. */
  connect(a: Member, b: Member, isRelayed = false): void {
    if (a === b) return;
    this.#open(a, b, isRelayed);
    this.settle();
  }

  /** `isRelayed`: somebody sits in between, so each side sees the fingerprint of that one. */
  #open(a: Member, b: Member, isRelayed = false): void {
    if (this.#areApart(a, b)) return;
    const [here, there] = [`link ${++this.#links}`, `link ${++this.#links}`];
    const { now } = this.server;
    const [aLink, bLink] = [a.machine.nextNumber(), b.machine.nextNumber()];
    a.link(aLink, { far: b, farLink: bLink });
    b.link(bLink, { far: a, farLink: aLink });
    a.peers.linkOpened(aLink, { here, there: isRelayed ? 'relay' : there }, now);
    b.peers.linkOpened(bLink, { here: there, there: isRelayed ? 'relay' : here }, now);
  }

  settle(): void {
    for (let round = 0; ; round++) {
      if (round > 20_000) throw new Error('the world never comes to rest');
      let hasMoved = this.server.endTurn();
      this.server.settle();
      for (const member of this.members) {
        for (const kind of STEPS) hasMoved = member.step(kind) || hasMoved;
        hasMoved = member.stepPeers() || hasMoved;
      }
      if (!hasMoved) return;
    }
  }

  pass(seconds: number): void {
    for (let half = 0; half < 2 * seconds; half++) {
      this.settle();
      this.server.pass(500);
    }
    this.settle();
  }

  /** The commits of 'team', with their authors. */
  get commits(): readonly (string | null)[] {
    return (this.server.store.stored(spaceOf('team'))?.entries ?? []).map(({ user }) => user);
  }
}
