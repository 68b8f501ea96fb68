/**
 * Connections between programs and browsers, which go on together while no server can be reached.
 * Their keys and signatures are real. Frames arrive in their order until the connection is cut.
 * Then those that are on their way are lost.
 *
 * The last programs of a run may be liars (liar.ts), and the one before them a newcomer that does
 * not reach a server until the faults end.
 */
import { limits, type ReplicaId, type SpaceId } from '@oxbow/sdk/internal';
import type { Transport } from '../../../../packages/sdk/src/drivers/transport/transport.js';
import { Keeping } from '../../../../packages/sdk/src/features/peers/machine/keep/keeping.js';
import { PeerMachine } from '../../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import type { PeerOutputs } from '../../../../packages/sdk/src/features/peers/machine/outputs.js';
import type { SignedPart } from '../../../../packages/sdk/src/features/peers/machine/signed-file.js';
import { peerStore } from '../../../../packages/sdk/src/features/peers/peer-store.js';
import type { ExtendedHost } from '../../../../packages/sdk/src/host/host-config.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { LinkId } from '../../../../packages/sdk/src/replica/primitives/outputs.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import type { SigningKey } from '../../../../packages/server/src/drivers/peers/ed25519.js';
import { keyNamed, replicaWith } from '../../../../packages/server/src/group/testing/test-certifier.js';
import type { Truth } from '../checks/checkers.js';
import { checkHealing } from '../checks/healing.js';
import { checkCarrierGoesOn, checkSameRows, checkWordsCountNothing, MeshChecks, namesRetiredReplica, showsOnlyShared } from '../checks/mesh.js';
import type { Pair } from '../checks/service.js';
import { checkSilenceExplained, SignatureRequests } from '../checks/silence.js';
import { SnapshotChecks } from '../checks/snapshot.js';
import { isSignedOnce, type Mesh } from '../mesh.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { deviceNamed, tapped, userOf } from '../world/network.js';
import type { Turmoil } from '../world/turmoil.js';
import { EPOCH_MS, type Process } from '../world/world.js';
import type { app } from './app.js';
import { Liar } from './liar.js';
import { spaceId, type OpenSpace } from './open-space.js';
import type { SimProgram } from './program.js';
import { Splits, type SilentLink } from './splits.js';

/** A running program, or a tab. */
interface Neighbour {
  readonly process: Process;
  readonly host: ExtendedHost;
  readonly peers: PeerMachine;
  readonly links: Map<LinkId, End>;
  /** Runs an input that has come from a peer, and checks what it does. */
  readonly receives: (input: () => void) => void;
}

/** One side of a connection. */
interface End {
  readonly link: Link;
  readonly of: Neighbour;
  readonly id: LinkId;
  /** When the last frame arrives that is on its way to this side. */
  lastAt: number;
}

export class Nearby {
  readonly snapshots: SnapshotChecks | undefined;
  readonly #setting: Setting;
  readonly #mesh: Mesh;
  readonly #random: Random;
  readonly #checks: MeshChecks;
  readonly #signatureRequests = new SignatureRequests();
  /** The keys of each program, by replica id. They outlast its crashes. */
  readonly #keys = new Map<string, Map<ReplicaId, SigningKey>>();
  readonly #neighbours = new Map<string, Neighbour>();
  readonly #onceCertified = new Set<string>();
  readonly #liars = new Map<string, Liar>();
  readonly #splits: Splits;
  #newcomer: string | undefined;
  /** No program can reach a server. */
  #areAlone = false;
  #links = 0;
  /** The program that stays at a fixed address, where others call it. */
  #office: string | undefined;
  #isOfficeShut = false;

  /** `names`: the programs that run from the start. */
  constructor(setting: Setting, mesh: Mesh, names: readonly string[]) {
    this.#setting = setting;
    this.#mesh = mesh;
    this.#random = setting.seeds.fork('nearby');
    this.#checks = new MeshChecks(setting, mesh);
    if (mesh.snapshotEveryMs !== undefined) this.snapshots = new SnapshotChecks();
    const honest = names.length - mesh.liars;
    for (const name of names.slice(honest)) {
      this.#liars.set(name, new Liar({
        random: setting.seeds.fork(`lies of ${name}`), keys: this.#keysOf(name), lies: mesh.lies,
        spaces: setting.swarm.spaces.map(spaceId),
      }));
    }
    this.#splits = new Splits(setting.seeds.fork('splits'), () =>
      [...new Set([...this.#neighbours.values()].flatMap(({ links }) => [...links.values()].map(({ link }) => link)))]);
    if (mesh.hasNewcomer) this.#newcomer = names[honest - 1];
  }

  /** Plans the meetings and the faults. `programs`: their names, also if they are down. */
  begin(turmoil: Turmoil, programs: () => readonly string[]): void {
    const { meetEveryMs, stallEveryMs, aloneEveryMs, aloneFromMs } = this.#mesh;
    const beAlone = (areAlone: boolean): void => this.beAlone(areAlone, programs());
    beAlone(false);
    turmoil.every(meetEveryMs, () => this.#meet());
    turmoil.every(4 * meetEveryMs, () => {
      for (const { link } of this.#someEnds()) link.cut();
    });
    turmoil.every(stallEveryMs, () => {
      for (const end of this.#someEnds()) {
        end.lastAt = this.#setting.world.now + this.#random.exponential(8_000);
        end.link.stalledUntil = Math.max(end.link.stalledUntil, end.lastAt);
      }
    });
    this.#splits.begin(turmoil, this.#mesh.splitEveryMs ?? 0, programs);
    turmoil.every(aloneEveryMs, () => {
      beAlone(true);
      turmoil.later(aloneEveryMs, () => beAlone(false));
    });
    if (aloneFromMs < Infinity) turmoil.at(aloneFromMs, () => beAlone(true));
    if (this.#newcomer !== undefined) turmoil.every(meetEveryMs, () => this.#handOver());
    turmoil.every(this.#mesh.snapshotEveryMs ?? 0, () => this.#takeSnapshot());
  }

  /** Takes the servers away from all clients, or gives them back. */
  beAlone(areAlone: boolean, programs: readonly string[]): void {
    const { network } = this.#setting;
    this.#areAlone = areAlone;
    for (const name of new Set([...programs, ...this.#neighbours.keys()])) network.partition(name, this.isCutOff(name));
    network.cutWhere((client) => this.isCutOff(client), 'the servers are away');
  }

  /** True if the program must not reach a server at present. */
  isCutOff(name: string): boolean {
    return this.#areAlone || name === this.#newcomer;
  }

  /** The liars stop. Otherwise they could keep the others busy for ever. */
  heal(): void {
    this.#liars.clear();
    this.#splits.mend(1);
    this.#areAlone = false;
    this.#newcomer = undefined;
  }

  /** The tabs of a browser share their keys. Their names begin with that of their profile. */
  #keysOf(process: string): Map<ReplicaId, SigningKey> {
    const name = deviceNamed(process);
    const keys = this.#keys.get(name) ?? new Map<ReplicaId, SigningKey>();
    this.#keys.set(name, keys);
    return keys;
  }

  /** Makes a replica id with a key of its own. */
  newId(process: Process): string {
    const keys = this.#keysOf(process.name);
    const key = keyNamed(`${process.name} ${keys.size}`);
    keys.set(replicaWith(key), key);
    this.#checks.owns(userOf(process), replicaWith(key));
    return replicaWith(key);
  }

  /** The copy of a program has the same keys. */
  copied(original: string, copy: string): void {
    this.#keys.set(copy, new Map(this.#keysOf(original)));
  }

  /** Returns the transport to the servers that this program must use. */
  watch(name: string, transport: Transport): Transport {
    if (this.#mesh.isMorning !== true) return transport;
    this.#setting.network.onSwallowed ??= (client, frame) => this.#checks.swallowed(client, frame);
    return tapped(transport, (frame) => {
      this.#signatureRequests.note(name, frame);
      this.#checks.checkGivenBack(name, frame);
    });
  }

  /** Called when the program has started. */
  arrived(process: Process, host: ExtendedHost): void {
    // A page that comes back starts a new replica.
    this.gone(process.name);
    if (this.isCutOff(process.name)) this.#setting.network.partition(process.name, true);
    const links = new Map<LinkId, End>();
    this.#office ??= process.name;
    const peers: PeerMachine = new PeerMachine({
      address: this.#office === process.name ? process.name : undefined,
      machine: host.machine, random: () => this.#random.unit(),
      store: peerStore(host, (error) => host.machine.report(error)),
      out: this.#outputs(process, host, links, () => peers),
    });
    if (this.#setting.swarm.keep !== undefined) new Keeping(host.machine, peers);
    this.#neighbours.set(process.name, { process, host, peers, links, receives: (input) => this.#receives(process, host, input) });
    if (this.#random.chance(0.7)) peers.prepare(host.now());
    host.machine.onHealthChange(() => {
      if (this.#setting.swarm.sharing === undefined) checkCarrierGoesOn(process.name, host.machine);
      if (peers.isCertified) this.#onceCertified.add(process.name);
      this.#tellTabs(process);
    });
  }

  #receives({ name }: Process, { machine }: ExtendedHost, input: () => void): void {
    if (this.snapshots === undefined) input();
    else this.snapshots.receives(name, machine, input);
  }

  /** The tab with the connections tells the other tabs of its browser what they need to know. */
  #tellTabs({ name }: Process): void {
    const tabs = [...this.#neighbours.values()].filter(({ process }) => this.#keysOf(process.name) === this.#keysOf(name));
    const leaderTab = tabs.find(({ peers }) => peers.isLeaderTab && peers.isCertified);
    if (leaderTab === undefined || tabs.length === 1) return;
    const { notes } = leaderTab.peers;
    for (const { process, peers } of tabs) {
      this.#setting.world.after(1, process.bound(() => {
        if (!peers.isLeaderTab) peers.told(notes);
      }));
    }
  }

  /** Called when the program has crashed. */
  gone(name: string): void {
    const neighbour = this.#neighbours.get(name);
    this.#neighbours.delete(name);
    this.#checks.crashed(name);
    for (const { link } of [...neighbour?.links.values() ?? []]) link.cut();
  }

  /** Connects two programs or tabs, unless they have a connection. */
  link(one: string, other: string): void {
    const [a, b] = [this.#neighbours.get(one), this.#neighbours.get(other)];
    if (a === undefined || b === undefined) return;
    if (![...a.links.values()].some((end) => end.link.otherThan(end).of === b)) this.#connect(a, b);
  }

  /** Separates these devices from all others, until the next call. */
  isolate(devices: readonly string[]): void {
    this.#setting.world.trace(`cut off: ${devices.join(', ') || 'nobody'}`);
    this.#splits.mend(1);
    this.#splits.split(devices, () => 1);
  }

  /** Two people connect their devices. */
  #meet(): void {
    const all = [...this.#neighbours.values()];
    if (all.length > 1) this.#connect(this.#random.pick(all), this.#random.pick(all));
  }

  #takeSnapshot(): void {
    const all = [...this.#neighbours.values()];
    if (all.length === 0) return;
    const { process, host, peers } = this.#random.pick(all);
    process.bound(() => this.snapshots?.take(process, host, peers, (text) => this.#setting.world.trace(text)))();
  }

  /** The connections of one program. */
  #someEnds(): readonly End[] {
    const all = [...this.#neighbours.values()];
    return all.length === 0 ? [] : [...this.#random.pick(all).links.values()];
  }

  /** The newcomer asks whomever it is connected with, and they vouch for it if they may. */
  #handOver(): void {
    for (const { process, host, peers } of this.#neighbours.values()) {
      process.bound(() => {
        for (const { replica, asks, handOver } of peers.list) {
          if (asks?.isAllowed === true) peers.vouch(replica, asks.user, host.now());
          if (process.name === this.#newcomer && handOver === undefined) peers.handOver(replica, host.now());
        }
      })();
    }
  }

  writeFile(
    name: string, [space, ...others]: readonly SpaceId[],
    done: (parts: Map<SpaceId, SignedPart | undefined>) => void,
  ): void {
    if (space === undefined) return done(new Map());
    this.#neighbours.get(name)?.peers.writeFile(space, (part) => {
      this.writeFile(name, others, (parts) => done(parts.set(space, part)));
    });
  }

  hasServerKeys(name: string): boolean {
    return this.#neighbours.get(name)?.peers.isCertified === true;
  }

  readFile(name: string, ...file: Parameters<PeerMachine['readFile']>): void {
    this.#neighbours.get(name)?.peers.readFile(...file);
  }

  wrote(process: Process, space: string, receipt: Receipt, replica: SpaceReplica<typeof app>): void {
    this.#checks.wrote(userOf(process), space, receipt, replica);
  }

  /** Checks what a program shows. */
  look(name: string, open: OpenSpace): void {
    this.#checks.look(name, open);
  }

  check(space: string, truth: Truth): void {
    this.#checks.check(space, truth);
  }

  /**
   * Connects the programs in a ring that can exchange everything without a server. Returns the
   * function that checks later whether they show the same rows.
   */
  gather(programs: readonly SimProgram[]): () => void {
    const space = spaceId(this.#setting.swarm.spaces[0] ?? '');
    const able = (): readonly SimProgram[] => programs.filter((program) => this.#isAble(program, space));
    const ring = able();
    this.#splits.mend(1);
    const neighbours = ring.flatMap(({ name }) => this.#neighbours.get(name) ?? []);
    for (const { links } of neighbours) for (const { link } of [...links.values()]) link.cut();
    const liars = [...this.#liars.keys()].flatMap((name) => this.#neighbours.get(name) ?? []);
    neighbours.forEach((one, i) => {
      for (const other of [neighbours.at(i - 1) ?? one, ...(i < 2 ? liars : [])]) this.#connect(one, other);
    });
    return () => {
      this.checkSilences();
      const still = able();
      // The reasons say that only a server can help.
      const needsServer = neighbours.some(({ peers }) => peers.list.some(({ why }) => why === 'too-far-behind' || why === 'other-history'));
      if (needsServer || !ring.every((program) => still.includes(program))) return;
      const shown = ring.flatMap(({ name, replicas }) => [...replicas].flatMap(([id, replica]) =>
        (id === space ? { name, replica } : [])));
      const { activeMax } = this.#setting.swarm.programs.runs;
      if (namesRetiredReplica(shown.map(({ replica }) => replica), truthOf(this.#setting, space), activeMax)) return;
      this.#setting.world.trace(`${ring.length} programs have gathered`);
      checkSameRows(shown);
      // Peers take no new update from an author whose earlier one they refuse.
      const canAllWrite = ring.length === programs.length && shown.every(({ replica }) => showsOnlyShared(replica));
      if (this.#mesh.splitEveryMs !== undefined && canAllWrite) this.#checkHealing(ring, space);
    };
  }

  /** Call it when the peers have long been without a server, and have come to rest. */
  checkSilences(): void {
    const honest = [...this.#neighbours.values()]
      .filter(({ process: { name } }) => !this.#liars.has(name) && deviceNamed(name) === name);
    for (const taker of honest) {
      const linked = [...taker.links.values()].map((end) => end.link.otherThan(end).of);
      for (const giver of honest.filter((one) => linked.includes(one))) {
        // A server that keeps crashing may never have been there for one of them.
        const haveMetServer = [giver, taker].every(({ process }) => this.#onceCertified.has(process.name));
        checkSilenceExplained(giver, taker, this.#mesh.isMorning === true && haveMetServer, this.#signatureRequests);
      }
    }
  }

  #checkHealing(programs: readonly SimProgram[], space: SpaceId): void {
    for (const { process, host, peers } of this.#neighbours.values()) process.bound(() => peers.prepare(host.now()))();
    // The fixed address would heal the group whatever the links do, so nobody answers there.
    this.#isOfficeShut = true;
    checkHealing({
      setting: this.#setting, splits: this.#splits, space,
      members: programs.flatMap((program) => {
        const { peers } = this.#neighbours.get(program.name) ?? {};
        return peers === undefined ? [] : { program, peers };
      }),
      connectByHand: (...names) => {
        const [a, b] = names.map((name) => this.#neighbours.get(name));
        if (a !== undefined && b !== undefined) this.#connect(a, b);
      },
    });
  }

  /** Connects two programs that can exchange updates without a server, if there are such. */
  linkPair(programs: readonly SimProgram[]): Pair | undefined {
    // Certificates may have ended for a program whose clock is wrong by weeks.
    if (this.#mesh.skewMs > 0) return undefined;
    const spacesOf = (program: SimProgram): readonly string[] =>
      program.openSpaces.filter((space) => this.#isAble(program, spaceId(space)));
    const [one, ...others] = programs.filter((program) => spacesOf(program).length > 0);
    const other = others.find(({ version }) => version === one?.version);
    const [a, b] = [one, other].map((program) => program && this.#neighbours.get(program.name));
    if (one === undefined || other === undefined || a === undefined || b === undefined) return undefined;
    // The two may keep using an older link, whose stall must not outlast the other faults.
    for (const { link } of [...a.links.values()]) {
      if (link.stalledUntil > this.#setting.world.now) link.cut();
    }
    this.#connect(a, b);
    return { peers: [one, other], spaces: spacesOf(one).filter((space) => spacesOf(other).includes(space)) };
  }

  #isAble({ name, process, replicas }: SimProgram, space: SpaceId): boolean {
    const { peers, host } = this.#neighbours.get(name) ?? {};
    const replica = replicas.get(space);
    if (peers === undefined || replica === undefined || this.#liars.has(name)) return false;
    // By a copy's clock all certificates have ended, even after it has lost its store.
    if (process.clock.now() > EPOCH_MS + this.#setting.world.now + limits.clockErrorMs) return false;
    const isCopy = [...this.#keys].some(([other, keys]) => other !== name && keys.has(replica.profile));
    // Others may have built on updates under a former id, which their author no longer takes.
    const hasOneId = replica.lost === undefined && replica.head.former === undefined
      && host?.machine.replica === replica.profile;
    return hasOneId && !isCopy && peers.isCertifiedIn(space) && userOf(process) !== this.#mesh.revoked?.user;
  }

  #connect(a: Neighbour, b: Neighbour): void {
    if (a === b || this.#splits.areApart([a.process.name, b.process.name])) return;
    const { world } = this.#setting;
    const [here, there] = [`connection ${++this.#links}`, `connection ${++this.#links}`];
    world.trace(`${a.process.name} and ${b.process.name} connect`);
    const link = new Link(this.#setting, this.#random, [a, b]);
    for (const end of link.ends) {
      const { of, id } = end;
      of.links.set(id, end);
      const binding = of === a ? { here, there } : { here: there, there: here };
      of.process.bound(() => of.peers.linkOpened(id, binding, of.host.now()))();
    }
  }

  #outputs(
    process: Process, host: ExtendedHost, links: Map<LinkId, End>, peers: () => PeerMachine,
  ): PeerOutputs {
    const { world } = this.#setting;
    const keys = this.#keysOf(process.name);
    // Only the code for peers sees this error of the clock. Other checks cannot bear weeks.
    const aheadMs = this.#random.pick([-1, 0, 0, 1]) * this.#mesh.skewMs;
    const later = (task: () => void): void => {
      world.after(this.#random.exponential(1), process.bound(task));
    };
    return {
      hasNextKey: true,
      get ids() { return [...keys.keys()]; },
      publicKeyOf: (replica) => keys.get(replica)?.publicKey,
      sign: (replica, texts, token) => {
        for (const text of texts) this.snapshots?.signs(process.name, text);
        later(() => {
          const key = keys.get(replica);
          peers().signed(token, key === undefined ? [] : texts.map((text) => key.sign(text)), host.now());
        });
      },
      check: (checks, token) => later(() => {
        peers().checked(token, checks.map(isSignedOnce), process.clock.now() + aheadMs, host.now());
      }),
      send: (id, frame) => {
        const end = links.get(id);
        if (end === undefined) return;
        const to = end.link.otherThan(end).of.process;
        this.#checks.leaves(process.name, { user: userOf(to), isCertified: to.name !== this.#newcomer }, frame);
        this.snapshots?.sends(process.name, frame);
        const frames = this.#liars.get(process.name)?.tell(frame, userOf(process)) ?? [frame];
        for (const one of frames) end.link.send(end, one);
      },
      cut: (id, reason) => {
        world.trace(`${process.name} ends a connection: ${reason}`);
        const end = links.get(id);
        end?.link.close(end);
      },
      describe: (meeting, offer) => later(() => {
        const text = offer === undefined ? `o ${process.name}` : `a ${process.name}`;
        peers().described(meeting, text, host.now());
      }),
      dial: (_meeting, address) => later(() => {
        const [a, b] = [process.name, address].map((name) => this.#neighbours.get(name));
        if (a !== undefined && b !== undefined && !this.#isOfficeShut) this.#connect(a, b);
      }),
      accept: (_meeting, answer) => later(() => {
        const [a, b] = [process.name, answer.slice(2)].map((name) => this.#neighbours.get(name));
        if (a !== undefined && b !== undefined) this.#connect(a, b);
      }),
      abandon: () => undefined,
    };
  }
}

class Link implements SilentLink {
  stalledUntil = 0;
  readonly ends: readonly End[];
  readonly #setting: Setting;
  readonly #random: Random;
  #isLost = false;
  /** What was sent since the link fell silent. Undefined: it is not silent. */
  #held: (() => void)[] | undefined;

  constructor(setting: Setting, random: Random, sides: readonly Neighbour[]) {
    this.#setting = setting;
    this.#random = random;
    this.ends = sides.map((of) => ({ link: this, of, id: of.host.machine.nextNumber(), lastAt: 0 }));
  }

  get names(): readonly string[] {
    return this.ends.map(({ of }) => of.process.name);
  }

  silence(): void {
    this.#setting.world.trace(`the link of ${this.names.join(' and ')} falls silent`);
    this.#held ??= [];
  }

  recover(): void {
    this.#setting.world.trace(`the link of ${this.names.join(' and ')} recovers`);
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const send of held) send();
  }

  send(near: End, frame: string): void {
    if (this.#held !== undefined) return void this.#held.push(() => this.send(near, frame));
    const { world } = this.#setting;
    const far = this.otherThan(near);
    far.lastAt = Math.max(far.lastAt + 0.001, world.now + this.#random.exponential(3));
    world.trace(`${far.of.process.name} <~ ${near.of.process.name} ${frame}`);
    world.after(far.lastAt - world.now, far.of.process.bound(() => {
      if (this.#isLost || !far.of.links.has(far.id)) return;
      const { host } = far.of;
      far.of.receives(() => checkWordsCountNothing(host.machine, frame, () => host.machine.frame(far.id, frame, host.now())));
    }));
  }

  /** One side ends the connection. What it has sent before still arrives. */
  close(near: End): void {
    const { world } = this.#setting;
    const far = this.otherThan(near);
    near.of.links.delete(near.id);
    if (this.#held !== undefined) return void this.#held.push(() => this.close(near));
    world.after(Math.max(0, far.lastAt - world.now), () => this.#end(far));
  }

  cut(): void {
    this.#isLost = true;
    for (const end of this.ends) this.#end(end);
  }

  #end({ of, id }: End): void {
    of.process.bound(() => {
      if (of.links.delete(id)) of.host.machine.linkClosed(id, 'cut', of.host.now());
    })();
  }

  otherThan(near: End): End {
    const far = this.ends.find((end) => end !== near);
    if (far === undefined) throw new Error('a connection has two ends');
    return far;
  }
}
