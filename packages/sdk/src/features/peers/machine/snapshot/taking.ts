/**
 * Takes a snapshot: sends the first markers (markers.ts), collects the notes, and works out which
 * updates only one device has. Pages load this file on demand.
 *
 * The snapshot ends when every link in every note leads to a replica that has answered, or when its
 * time is over. A link that ends takes the notes behind it along. So while notes are missing, new
 * markers follow, and find another way. Only the notes for the same markers describe one moment, so
 * those of several rounds are mixed only as a last resort, and the result says so.
 */
import {
  isForeign, OxbowError, profileOf, type ReplicaId, type SignedNote, type SpaceId,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import {
  decodeNote, type Note, type NotedLink, type UpdateRange,
} from '../../../../protocol/wire/snapshot-note.js';
import { mustKnowOptions } from '../../../../protocol/data/known-options.js';
import type {
  DeviceNote, MissingDevice, PeerSnapshot, SnapshotOptions, SpaceNote,
} from '../../../../replica/links/peer-snapshot.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import type { Markers, Timed } from '../markers.js';

const TIMEOUT_MS = 5_000;
/** The pause before the second markers. It doubles each time. */
const AGAIN_MS = 1_000;

interface Answer {
  readonly user: string | undefined;
  readonly note: Note;
  /** True for our own note while it waits for the disk. */
  readonly isEarly?: boolean;
}

/** The answers to the markers of one round in one space. */
type Round = Map<ReplicaId, Answer>;

/** `now`: the time of the machine. Calls `done` once. Errors: `bad-argument`. */
export function takeSnapshot(
  { markers }: { readonly markers: Markers }, options: SnapshotOptions, now: number,
  done: (snapshot: PeerSnapshot) => void,
): void {
  const { spaces, timeoutMs = TIMEOUT_MS } = checked(options);
  const { machine, spaces: open } = markers.parts;
  const asked = [...open.keys()].filter((space) => spaces?.includes(space) ?? true);
  machine.turn(now, () => new Taking(markers, asked, now + timeoutMs, done).tick());
}

/** Errors: `bad-argument`. */
export function checked(options: SnapshotOptions): SnapshotOptions {
  mustKnowOptions('peers.snapshot', options, { spaces: true, timeoutMs: true });
  const { spaces, timeoutMs = TIMEOUT_MS } = options;
  const isInRange = Number.isFinite(timeoutMs) && timeoutMs > 0
    && timeoutMs <= limits.snapshotMsMax;
  if (isInRange && (spaces === undefined || Array.isArray(spaces))) return { spaces, timeoutMs };
  throw new OxbowError('bad-argument', `Cannot take a snapshot: \`spaces\` must be a list of names, and \`timeoutMs\` above 0 and at most ${limits.snapshotMsMax}.`);
}

class Taking implements Timed {
  readonly #markers: Markers;
  readonly #self: ReplicaId;
  readonly #endsAtMs: number;
  readonly #done: (snapshot: PeerSnapshot) => void;
  readonly #rounds: ReadonlyMap<SpaceId, Round[]>;
  /** The answers that count. A space is here as soon as one of its rounds is complete. */
  readonly #answers = new Map<SpaceId, Round>();
  /** The spaces in which an answer is still expected. */
  readonly #waiting: Set<SpaceId>;
  #round = 0;
  #againAtMs = 0;

  constructor(
    markers: Markers, spaces: readonly SpaceId[], endsAtMs: number,
    done: (snapshot: PeerSnapshot) => void,
  ) {
    this.#markers = markers;
    this.#self = markers.parts.machine.replica;
    this.#endsAtMs = endsAtMs;
    this.#done = done;
    this.#rounds = new Map(spaces.map((space) => [space, []]));
    this.#waiting = new Set(spaces);
    markers.takings.add(this);
  }

  get deadlineMs(): number {
    return Math.min(this.#endsAtMs, this.#againAtMs);
  }

  tick(): void {
    const now = this.#markers.parts.now();
    if (now >= this.#endsAtMs) return this.#end();
    if (now < this.#againAtMs) return;
    this.#againAtMs = now + AGAIN_MS * 2 ** this.#round;
    for (const space of [...this.#waiting]) this.#sendMarker(space);
    this.#round += 1;
    if (this.#waiting.size === 0) this.#end();
  }

  #sendMarker(space: SpaceId): void {
    const { spaces, certificates, machine, random } = this.#markers.parts;
    const signed = spaces.get(space);
    // The app has closed the space meanwhile.
    if (signed === undefined) return void this.#waiting.delete(space);
    const user = certificates.ownOf(signed.open)?.certificate.user ?? machine.user ?? undefined;
    // An id that a liar could foresee would let it collect notes in advance.
    const id = `${this.#self.slice(0, 8)} ${random()} ${machine.nextNumber()}`;
    const round: Round = new Map();
    this.#rounds.get(space)?.push(round);
    const note = this.#markers.pass(
      signed, { kind: 'marker', space, id }, (theirs) => this.#onNote(theirs, round),
      (saved) => this.#add(space, round, this.#self, { user, note: saved }),
    );
    if (!round.has(this.#self)) round.set(this.#self, { user, note, isEarly: true });
  }

  #onNote({ space, replica, text }: SignedNote, round: Round): void {
    const { user } = this.#markers.parts.readerOf(space, replica) ?? {};
    let note;
    try {
      note = decodeNote(text);
    } catch (error) {
      // Its author has signed nonsense, and stays missing. The link that has brought it is honest.
      if (error instanceof OxbowError) return;
      throw error;
    }
    this.#add(space, round, replica, { user, note });
  }

  #add(space: SpaceId, round: Round, replica: ReplicaId, answer: Answer): void {
    if (!this.#waiting.has(space)) return;
    round.set(replica, answer);
    const isWaiting = round.get(this.#self)?.isEarly === true
      || unanswered(round).some(({ why = 'no-answer' }) => why === 'no-answer');
    if (isWaiting || !isOneMoment(round)) return;
    this.#answers.set(space, round);
    this.#waiting.delete(space);
    if (this.#waiting.size === 0) this.#end();
  }

  /** Chooses among incomplete rounds. Returns false if it had to mix them. */
  #choose(space: SpaceId, rounds: readonly Round[]): boolean {
    const mixed: Round = new Map();
    for (const [replica, answer] of rounds.flatMap((round) => [...round])) {
      if (!answer.isEarly || mixed.get(replica)?.note.isSaved !== true) mixed.set(replica, answer);
    }
    const isAsGood = (round: Round): boolean => round.size === mixed.size
      && round.get(this.#self)?.isEarly === mixed.get(this.#self)?.isEarly;
    const best = rounds.findLast((round) => isAsGood(round) && isOneMoment(round));
    this.#answers.set(space, best ?? mixed);
    return best !== undefined;
  }

  #end(): void {
    if (!this.#markers.takings.delete(this)) return;
    let isConsistent = true;
    for (const [space, rounds] of this.#rounds) {
      if (!this.#answers.has(space) && !this.#choose(space, rounds)) isConsistent = false;
    }
    const missing = new Map<ReplicaId, MissingDevice>();
    const others = new Set<ReplicaId>();
    for (const answers of this.#answers.values()) {
      for (const replica of answers.keys()) if (replica !== this.#self) others.add(replica);
      for (const { replica, user, why = 'no-answer' } of unanswered(answers)) {
        missing.set(replica, { replica, user: user ?? missing.get(replica)?.user, why });
      }
    }
    const self = this.#deviceOf(this.#self);
    this.#done({
      devices: [
        { ...self, user: self.user ?? this.#markers.parts.machine.user ?? undefined },
        ...[...others].sort().map((replica) => this.#deviceOf(replica)),
      ],
      missing: [...missing.values()],
      isConsistent,
    });
  }

  #deviceOf(replica: ReplicaId): DeviceNote {
    const links = new Set<ReplicaId>();
    const spaces: [SpaceId, SpaceNote][] = [];
    let user: string | undefined;
    let role: Note['role'];
    for (const [space, answers] of this.#answers) {
      const answer = answers.get(replica);
      if (answer === undefined) continue;
      user ??= answer.user;
      role ??= answer.note.role;
      const { note, note: { history, csn, hasServer, isSaved, tentative } } = answer;
      for (const link of note.links) links.add(link.replica);
      const only = onlyIn(note, [...answers.values()].map((one) => one.note));
      spaces.push([space, { history, csn, hasServer, isSaved, tentative, only }]);
    }
    return counted({ replica, user, role, links: [...links], spaces: Object.fromEntries(spaces) });
  }
}

/** The links that lead to replicas without a note. */
const unanswered = (round: Round): readonly NotedLink[] => [...round.values()]
  .flatMap(({ note }) => note.links.filter(({ replica }) => !round.has(replica)));

/**
 * False if a device has an update that its author had not made yet. A link that opens behind the
 * markers can bring it. An author with more commits may just have settled the update.
 */
function isOneMoment(round: Round): boolean {
  return [...round.values()].every(({ note }) => note.tentative.every(({ replica, to }) => {
    const author = round.get(profileOf(replica))?.note;
    if (author === undefined || author.csn > note.csn) return true;
    if (isForeign(author.history, note.history) || doubtOf(author, replica) <= to) return true;
    return author.tentative.some((range) => range.replica === replica && range.to >= to);
  }));
}

/**
 * The updates of `note` that no other one of `all` has on disk. A replica that holds an update has
 * the earlier ones of its author, too, perhaps as commits.
 */
function onlyIn(note: Note, all: readonly Note[]): readonly UpdateRange[] {
  const copied = new Map<ReplicaId, number>();
  for (const other of all) {
    if (other === note || !other.isSaved || isForeign(other.history, note.history)) continue;
    for (const { replica, to } of other.tentative) {
      const doubted = Math.min(doubtOf(other, replica), doubtOf(note, replica));
      copied.set(replica, Math.max(copied.get(replica) ?? 0, Math.min(to, doubted - 1)));
    }
  }
  return note.tentative.flatMap(({ replica, from, to }) => {
    const first = Math.max(from, (copied.get(replica) ?? 0) + 1);
    return first > to ? [] : { replica, from: first, to };
  });
}

const doubtOf = ({ doubted }: Note, replica: ReplicaId): number =>
  (Object.hasOwn(doubted, replica) ? doubted[replica] ?? 0 : Infinity);

const counted = (device: Omit<DeviceNote, 'onlyCount'>): DeviceNote => ({
  ...device,
  onlyCount: Object.values(device.spaces).flatMap(({ only }) => only)
    .reduce((sum, { from, to }) => sum + to - from + 1, 0),
});

/**
 * Adds the updates of the calling tab that this device's note lacks, and that have not left it.
 * They were made while the snapshot was taken, or were still on their way to the leader tab.
 */
export function withLateUpdates(
  { devices: [self, ...others], ...rest }: PeerSnapshot, open: ReadonlyMap<string, OpenSpace>,
): PeerSnapshot {
  const spaces = Object.entries(self.spaces).map(([space, note]) => {
    let { tentative, only } = note;
    const entries = open.get(space)?.replica.insides.state.layers.log.entries ?? [];
    for (const { own, stage, update: { id: { replica, seq } } } of entries) {
      if (!own || stage === 'shared') continue;
      if (tentative.some((range) => range.replica === replica && range.to >= seq)) continue;
      tentative = extended(tentative, replica, seq);
      only = extended(only, replica, seq);
    }
    return [space, { ...note, tentative, only }] as const;
  });
  const here = counted({ ...self, spaces: Object.fromEntries(spaces) });
  return { devices: [here, ...others], ...rest };
}

const extended = (
  ranges: readonly UpdateRange[], replica: ReplicaId, to: number,
): readonly UpdateRange[] => [
  ...ranges.filter((range) => range.replica !== replica),
  { replica, from: ranges.find((range) => range.replica === replica)?.from ?? to, to },
];
