/**
 * A member that lies to its peers. Its program is an honest one. This class changes the frames that
 * leave it, and signs with its keys where that helps.
 */
import {
  decodeCertificate, decodeEntry, decodeMessage, decodePeerMessage, decodeUpdate, encodeEntry,
  encodeMessage, encodePeerMessage, encodeUpdate, isPeerFrame, isSignedUpdate, signableUpdate,
  type ReplicaId, type SignedCommits, type SignedUpdate, type SignedUpdates, type SpaceId,
  type Update,
} from '@oxbow/sdk/internal';
import { isGroupFrame } from '../../../../packages/sdk/src/features/group/machine/frames.js';
import type { SigningKey } from '../../../../packages/server/src/drivers/peers/ed25519.js';
import type { Random } from '../world/random.js';
import { app } from './app.js';

export const LIES = [
  'rival', 'forged-author', 'other-space', 'again', 'silence', 'boast', 'unsigned-commit',
  'changed-commit', 'high-counter', 'strangers', 'false-first-id', 'unsettleable',
] as const;
export type Lie = typeof LIES[number];

/** The argument `wish` of updates that nobody may accept. */
export const FORGED = -1;
/** Probability that a frame is changed, if one of the lies fits it. */
const OFTEN = 0.25;

export interface LiarParts {
  readonly random: Random;
  readonly keys: ReadonlyMap<ReplicaId, SigningKey>;
  readonly lies: readonly Lie[];
  readonly spaces: readonly SpaceId[];
}

export class Liar {
  readonly #parts: LiarParts;
  /** Earlier frames with updates, to be sent again. */
  readonly #said: string[] = [];
  /** The last update of another member that has passed through here. */
  #victim: Update | undefined;
  readonly #certified: ReplicaId[] = [];

  constructor(parts: LiarParts) {
    this.#parts = parts;
  }

  /** Returns the frames that leave instead of this one. */
  tell(frame: string, user: string): readonly string[] {
    // serverless/liars.ts has the lies of a group.
    if (isGroupFrame(frame)) return [frame];
    const { random, lies } = this.#parts;
    const message = isPeerFrame(frame) ? decodePeerMessage(frame) : decodeMessage(frame);
    const lie = random.chance(OFTEN) ? random.pick(lies) : undefined;
    switch (message.kind) {
      case 'signed-updates':
        this.#said.push(frame);
        return this.#aboutUpdates(message, lie, user) ?? [frame];
      case 'signed-commits':
        return [aboutCommits(message, lie) ?? frame];
      case 'certificate':
        this.#certified.push(decodeCertificate(message.text).replica);
        return [frame];
      case 'signed-presence':
        // Its own value under the name of a replica whose certificate it has passed on.
        return [lie === undefined ? frame : encodePeerMessage({ ...message, replica: random.pick(this.#certified) })];
      case 'open':
      case 'opened': {
        if (!lies.includes('boast') || !random.chance(OFTEN)) return [frame];
        const newest = { seq: 999, lamport: 9_999, madeAt: 9 };
        return [encodeMessage({ ...message, settledSeq: 999, newest })];
      }
      default:
        return [frame];
    }
  }

  #aboutUpdates(message: SignedUpdates, lie: Lie | undefined, user: string): readonly string[] | undefined {
    const { random, keys, spaces } = this.#parts;
    const { space } = message;
    const all = message.updates.filter(isSignedUpdate).map((signed) => ({ signed, update: decodeUpdate(signed.text) }));
    this.#victim = all.findLast(({ update }) => !keys.has(update.id.replica))?.update ?? this.#victim;
    /** Replaces the first own update, or the first one of another member, and signs it. */
    const changing = (isOwn: boolean, change: (update: Update) => Update): readonly string[] | undefined => {
      const target = all.find(({ update }) => keys.has(update.id.replica) === isOwn);
      const key = target && (keys.get(target.update.id.replica) ?? [...keys.values()].at(-1));
      if (target === undefined || key === undefined) return undefined;
      const { history, afterAt } = target.signed;
      const text = encodeUpdate(change(target.update));
      const changed: SignedUpdate = {
        text, history, afterAt,
        signature: key.sign(signableUpdate({ app: app.name, space, history, afterAt }, user, text)),
      };
      return [encodePeerMessage({ ...message, updates: all.map((one) => (one === target ? changed : one.signed)) })];
    };
    /** Another update with the same number. It comes from the first version of the app. */
    const other = ({ id, lamport, context, at }: Update, wish = random.uint32()): Update => ({
      id, context, lamport: lamport + random.int(0, 3), at: at + random.int(1, 1_000_000),
      name: 'add', version: 1, args: { id: 'x', by: 1, wish },
    });
    switch (lie) {
      case 'rival':
        return changing(true, (update) => other(update));
      case 'forged-author':
        return changing(false, (update) => other(update, FORGED));
      case 'high-counter':
        return changing(true, (update) => ({ ...other(update, FORGED), lamport: 2 ** 31 }));
      case 'strangers': {
        const vector = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`nobody${i}`, 1]));
        return changing(true, (update) => ({ ...other(update, FORGED), context: { ...update.context, vector } }));
      }
      case 'false-first-id':
        return changing(true, (update) => ({ ...other(update), formerly: this.#victim?.id }));
      case 'unsettleable':
        // Peers take it for a mutation that they do not know yet. The server knows better.
        return changing(true, (update) => ({ ...other(update), version: 99 }));
      case 'other-space':
        return [encodePeerMessage({ ...message, space: random.pick(spaces) })];
      case 'again':
        return [random.pick(this.#said), encodePeerMessage(message)];
      case 'silence':
        return [encodePeerMessage({ ...message, updates: [] })];
      default:
        return undefined;
    }
  }
}

function aboutCommits(message: SignedCommits, lie: Lie | undefined): string | undefined {
  const changed = message.entries.map(({ text, signature }) => {
    const entry = decodeEntry(text);
    const body = entry.body && { ...entry.body, args: { id: 'x', by: 1, wish: FORGED } };
    return { entry: { ...entry, ...(body && { body }) }, signature };
  });
  if (lie === 'unsigned-commit') {
    return encodeMessage({ ...message, kind: 'commits', entries: changed.map(({ entry }) => entry) });
  }
  const entries = changed.map(({ entry, signature }) => ({ text: encodeEntry(entry), signature }));
  return lie === 'changed-commit' ? encodePeerMessage({ ...message, entries }) : undefined;
}
