/** Checks the guarantees for programs that sync with each other, without a server. */
import {
  byReplica, decodeCertificate, decodePeerMessage, decodeUpdate, profileOf, updateKey,
  type ReplicaId, type UpdateId,
} from '@oxbow/sdk/internal';
import { neededBy } from '../../../../packages/sdk/src/model/run/needs.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import type { app } from '../clients/app.js';
import { FORGED } from '../clients/liar.js';
import type { OpenSpace } from '../clients/open-space.js';
import type { Mesh } from '../mesh.js';
import type { Setting } from '../setting.js';
import { checkEqualRows, Violation, type Truth } from './checkers.js';
import { tentativeRows } from './oracle.js';

interface Written {
  readonly user: string;
  readonly space: string;
  readonly id: UpdateId;
  /** The ids of the tentative updates of others that the author had seen. */
  readonly seen: readonly string[];
}

/** The server waits ten seconds for a carried update's predecessor, but its clock may be fast. */
const CARRIED_WAIT_MS = 9_000;

export class MeshChecks {
  readonly #setting: Setting;
  readonly #mesh: Mesh;
  readonly #owners = new Map<string, string>();
  /** By the argument `wish`, which no two calls share. */
  readonly #written = new Map<unknown, Written>();
  /** Programs that have passed on the news of a revocation since they were started. */
  readonly #warned = new Set<string>();
  /** When each signature was first sent to a server. */
  readonly #broughtAt = new Map<string, number>();
  /** The author of the update with each signature. */
  readonly #signers = new Map<string, ReplicaId>();
  /** For each program, the certificates that its present link has lost, as space and replica. */
  readonly #lostCertificates = new Map<string, Set<string>>();

  constructor(setting: Setting, mesh: Mesh) {
    this.#setting = setting;
    this.#mesh = mesh;
  }

  owns(user: string, replica: ReplicaId): void {
    this.#owners.set(replica, user);
  }

  crashed(name: string): void {
    this.#warned.delete(name);
  }

  wrote(user: string, space: string, { id, args }: Receipt, replica: SpaceReplica<typeof app>): void {
    const wish = wishIn(args);
    if (wish === undefined || this.#written.has(wish)) return;
    const seen = replica.pending().filter(({ own }) => !own).map((pending) => updateKey(pending.id));
    this.#written.set(wish, { user, space, id, seen });
  }

  /** Checks a frame that leaves the program `name` towards a peer. */
  leaves(name: string, to: { readonly user: string; readonly isCertified: boolean }, frame: string): void {
    const { user: revoked } = this.#mesh.revoked ?? {};
    if (frame.startsWith('{"kind":"revocations"') && frame.includes('user')) this.#warned.add(name);
    const isData = /^\{"kind":"(signed-|rival|marker|note)/.test(frame);
    if (isData && (!to.isCertified || (to.user === revoked && this.#warned.has(name)))) {
      throw new Violation('nothing leaves towards a replica without the right', `from ${name} to ${to.user}`);
    }
  }

  /**
   * Unlike a real link, a simulated one can lose a certificate and deliver later frames. The server
   * then cannot check the signatures of that author, so it must give the updates back at once.
   */
  swallowed(name: string, frame: string): void {
    const certified = certifiedBy(frame);
    if (certified !== undefined) this.#lostCertificates.get(name)?.add(certified);
  }

  /**
   * Call it for each frame between a program and a server, if all updates are valid. The server may
   * then give one back only after it has waited, because a fault may keep its author away.
   */
  checkGivenBack(name: string, frame: string): void {
    if (frame.startsWith('{"kind":"hello"')) this.#lostCertificates.set(name, new Set());
    const lost = this.#lostCertificates.get(name);
    const certified = certifiedBy(frame);
    if (certified !== undefined) lost?.delete(certified);
    if (!/^\{"kind":"(signed-updates|refused)"/.test(frame)) return;
    const message = decodePeerMessage(frame);
    const { now } = this.#setting.world;
    if (message.kind === 'signed-updates') {
      for (const update of message.updates) {
        const signature = 'signature' in update ? update.signature : undefined;
        if (signature === undefined || this.#broughtAt.has(signature)) continue;
        this.#broughtAt.set(signature, now);
        this.#signers.set(signature, profileOf(decodeUpdate(update.text).id.replica));
      }
    } else if (message.kind === 'refused') {
      const isEarly = message.signatures
        .filter((one) => lost?.has(`${message.space} ${this.#signers.get(one) ?? ''}`) !== true)
        .some((one) => now < (this.#broughtAt.get(one) ?? now) + CARRIED_WAIT_MS);
      if (isEarly) throw new Violation('the server takes the valid updates that a peer brings', `${name} in ${message.space}`);
    }
  }

  /** Checks the tentative updates and the newest commits that a program has. */
  look(name: string, { name: space, replica }: OpenSpace): void {
    const { kept, csn } = replica.insides.state;
    const bodies = kept.since(Math.max(0, csn - 20)).flatMap(({ entry }) => entry.body ?? []);
    for (const { args, needs } of [...replica.tentative, ...bodies]) {
      if (needs?.undoes === undefined) this.#mustBeGenuine(args, space, name);
    }
  }

  #mustBeGenuine(args: unknown, space: string, where: string): void {
    checkNotForged(args, space, where);
    if ((this.#written.get(wishIn(args))?.space ?? space) !== space) throw forgery(args, space, where);
  }

  /** Each update must be committed in the name of its author, whoever has brought it. */
  check(space: string, truth: Truth): void {
    for (const { id, user, body } of truth.entries) {
      const isUndo = body?.needs?.undoes !== undefined;
      if (!isUndo) this.#mustBeGenuine(body?.args, space, 'the server');
      const authors = [
        this.#owners.get(id.replica), body?.formerly && this.#owners.get(body.formerly.replica),
        isUndo ? undefined : this.#written.get(wishIn(body?.args))?.user,
      ];
      const author = authors.find((one) => one !== undefined && one !== user);
      if (author === undefined) continue;
      throw new Violation('an update is committed in the name of its author', `${updateKey(id)} of ${author}: ${user}`);
    }
    this.#checkOrder(space, truth);
  }

  /**
   * Each update must be committed after those that its author had seen, even if somebody else has
   * brought these. That does not hold for updates that were shown by a file, or whose ids were used
   * twice: by a copy, a liar, a program that lost its last writes, or a restored server.
   */
  #checkOrder(space: string, { entries }: Truth): void {
    const { programs: { files, isCopied, powerLoss, store }, restore } = this.#setting.swarm;
    const mayReuseIds = isCopied || powerLoss > 0 || store.fullEveryMs > 0 || restore !== undefined;
    if (files.everyMs > 0 || mayReuseIds || this.#mesh.liars > 0) return;
    const places = new Map(entries.map(({ id }, place) => [updateKey(id), place]));
    entries.forEach(({ id, body }, place) => {
      const written = this.#written.get(wishIn(body?.args));
      if (written?.space !== space || updateKey(written.id) !== updateKey(id)) return;
      const late = written.seen.find((key) => (places.get(key) ?? 0) > place);
      if (late === undefined) return;
      throw new Violation('an update is committed after those that its author had seen', `${updateKey(id)} before ${late}`);
    });
  }
}

/** The space and the replica that a frame certifies. Undefined if it is not a certificate. */
function certifiedBy(frame: string): string | undefined {
  const message = frame.startsWith('{"kind":"certificate"') ? decodePeerMessage(frame) : undefined;
  if (message?.kind !== 'certificate') return undefined;
  const { space, replica } = decodeCertificate(message.text);
  return `${space} ${replica}`;
}

const wishIn = (args: unknown): unknown =>
  (typeof args === 'object' && args !== null && 'wish' in args ? args.wish : undefined);

const forgery = (args: unknown, space: string, where: string): Violation =>
  new Violation('nobody accepts what a liar has forged', `${JSON.stringify(args)} in ${space} at ${where}`);

export function checkNotForged(args: unknown, space: string, where: string): void {
  if (wishIn(args) === FORGED) throw forgery(args, space, where);
}

/** A peer may say anything about our own updates. That must not make us hold them back. */
export function checkWordsCountNothing(machine: ReplicaMachine, frame: string, deliver: () => void): void {
  if (!frame.startsWith('{"kind":"open')) return deliver();
  const sound = [...machine.spaces.values()].filter(({ replica }) => replica.lost === undefined);
  deliver();
  const lost = sound.find(({ replica }) => replica.lost !== undefined);
  if (lost !== undefined) throw new Violation('only a signature makes a replica doubt its id', `${lost.space} at ${lost.self}`);
}

/** All tokens allow everything. So a missing right can only be that of another author. */
export function checkCarrierGoesOn(name: string, machine: ReplicaMachine): void {
  const space = machine.spaceIds.find((one) => machine.spaceRefusal(one)?.code === 'forbidden');
  if (space !== undefined) throw new Violation('no replica is refused for what it carries', `${name} in ${space}`);
}

/**
 * True if a pending update names a replica that another program knows nothing of, because the rows
 * came to it without the retired ones. Only a server can tell it which of their updates are new.
 */
export function namesRetiredReplica(
  replicas: readonly SpaceReplica<typeof app>[], { entries }: Truth, activeMax: number,
): boolean {
  if (new Set(entries.map(({ id }) => id.replica)).size <= activeMax) return false;
  const states = replicas.map(({ insides }) => insides.state);
  return states.some((giver) => {
    const isUnlisted = (replica: ReplicaId): boolean => giver.settledSeq(replica) > 0
      && states.some((taker) => taker.csn === giver.csn && taker.knownSeq(replica) === 0);
    return giver.layers.log.entries.some(({ update: { id, context } }) =>
      isUnlisted(id.replica) || byReplica(context.vector).some(([replica]) => isUnlisted(replica)));
  });
}

/**
 * The pending updates that a replica's peers must have too. They refuse an update from before a
 * deletion, which its author shows until it is rejected, and so they lack the author's later ones.
 */
function sharedAt({ insides: { state } }: SpaceReplica<typeof app>): string[] {
  const { entries } = state.layers.log;
  const refused = entries.find(({ own, update: { context: { csn } } }) => own && csn > 0 && csn < state.deletedCsn);
  return entries.filter(({ own, update }) => !own || update.id.seq < (refused?.update.id.seq ?? Infinity))
    .map(({ update }) => updateKey(update.id));
}

export const showsOnlyShared = (replica: SpaceReplica<typeof app>): boolean =>
  sharedAt(replica).length === replica.tentative.length;

/**
 * The pending updates that a replica shows as `dependency-unknown`, and that need an update whose
 * commit it has skipped or dropped. The manual allows that until the server decides.
 */
function undecidedAt(replica: SpaceReplica<typeof app>): string {
  const { state } = replica.insides;
  const kept = new Set([...state.kept.entries()].map(({ id }) => updateKey(id)));
  const isGone = (id: UpdateId): boolean => id.seq <= state.settledSeq(id.replica) && !kept.has(updateKey(id));
  return state.layers.log.entries
    .filter(({ execution: { outcome } }) => outcome.kind === 'rejected' && outcome.code === 'dependency-unknown')
    .filter(({ update: { needs } }) => needs !== undefined && [...neededBy(needs)].some(isGone))
    .map(({ update }) => updateKey(update.id)).join();
}

/**
 * Call it when these programs have been connected for a while. If two of them differ in which
 * updates they cannot decide, or one also shows updates that its peers refuse, they need only have
 * the same other updates in the same order.
 */
export function checkSameRows(
  programs: readonly { readonly name: string; readonly replica: SpaceReplica<typeof app> }[],
): void {
  const [first, ...others] = programs;
  if (first === undefined) return;
  const promise = 'honest peers show the same rows without a server';
  const comparable = programs.filter(({ replica }) => showsOnlyShared(replica));
  for (const program of others) {
    const { name, replica } = program;
    const undecided = undecidedAt(replica);
    const alike = comparable.find((one) => showsOnlyShared(replica) && undecidedAt(one.replica) === undecided) ?? program;
    const describe = (one: SpaceReplica<typeof app>): string => {
      const shared = sharedAt(one);
      return `csn ${one.csn}, ${shared.length} pending${alike === first ? '' : `: ${shared.join()}`}`;
    };
    const expected = describe(first.replica);
    const found = describe(replica);
    if (found !== expected) throw new Violation(promise, `${first.name}: ${expected} / ${name}: ${found}`);
    checkEqualRows(tentativeRows(alike.replica), tentativeRows(replica), `${promise}: ${alike.name}, ${name}`);
  }
}
