/**
 * Lets a file follow a row that an update of this device moves to another space. The device makes
 * the copy, so the user's rights to both spaces apply, and the server need not have the file yet.
 *
 * A move is saved as a note without bytes, which survives a restart. The copy is made only when a
 * committed row of the new space names the file, because a rejected update must not show it to the
 * readers there. An id that is only copied brings no file along, for the same reason.
 */
import { backoffMs } from '../../../protocol/data/backoff.js';
import { OxbowError, type FileId, type SpaceId } from '../../../protocol/index.js';
import type { LogEntry, TentativeLog } from '../../../replica/log/log.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { lacksRight } from '../../../replica/primitives/stall.js';
import { readsOf } from '../../../replica/links/reads.js';
import { UNNAMED_MS } from './cache.js';
import { fileName, isWhole, type Copies, type MoveNote } from './copies.js';
import { HOPELESS, isCurrent, stateOnServer, unavailable } from './file-server.js';
import { idsInRows, type NamedFiles } from './named-files.js';
import type { Copy, FileOutputs, Move } from './outputs.js';
import { call, run, type Task } from './task.js';

const MOVES_AT_ONCE = 4;
const PAUSES = { baseMs: 200, maxMs: 60_000 };
/** A single failure is normal on a mobile link, and the file's author may just be uploading it. */
const SILENT_FAILURES = 4;

export interface MoveParts {
  readonly machine: ReplicaMachine;
  readonly out: FileOutputs;
  readonly copies: Copies;
  readonly named: NamedFiles;
  newCopy(space: SpaceId): Copy;
  /** Adds the file to the space `to`. */
  copy(move: Move, to: SpaceId): Task<unknown>;
  /** See `FileServer.partsMoved`. */
  partsMoved(): number;
  /** Runs the task once the stored notes have been read. */
  whenLoaded(task: () => void): void;
  /** `plan` should be called after this time. */
  wake(delayMs: number): void;
}

export class Moves {
  readonly #parts: MoveParts;
  /** The executions of updates that were looked at. */
  readonly #seen = new WeakSet<object>();
  /** How often each log had run an update again at the last look. */
  readonly #reruns = new WeakMap<TentativeLog, number>();
  readonly #running = new Set<string>();
  /** The places of the moves for which an update waits. They do not wait for pending updates. */
  readonly #urgent = new Set<string>();
  /** Urgent moves whose row has not arrived. Its update may be behind the one that waits. */
  readonly #premature = new Set<string>();
  readonly #pauses = new Map<string, { readonly failures: number; readonly untilMs: number }>();

  constructor(parts: MoveParts) {
    this.#parts = parts;
  }

  /** Call this in each turn, because a committed update leaves the log. */
  noteUpdates(): void {
    const { joint, spaces } = this.#parts.machine;
    if (joint === undefined) return;
    const found: (readonly [SpaceId, LogEntry])[] = [];
    for (const { space, replica } of spaces.values()) {
      const { log: tentative } = replica.insides.state.layers;
      // An update that has run again may have other rows, wherever it is in the log.
      const isRebased = this.#reruns.get(tentative) !== tentative.reruns;
      this.#reruns.set(tentative, tentative.reruns);
      const log = tentative.all;
      const known = isRebased ? -1 : log.findLastIndex((entry) => this.#seen.has(entry.execution));
      for (const entry of log.slice(known + 1)) {
        const { execution, isAwaited, isPart } = entry;
        if (this.#seen.has(execution)) continue;
        this.#seen.add(execution);
        if (isAwaited && !isPart && execution.parts !== undefined) found.push([space, entry]);
      }
    }
    found.sort(([, a], [, b]) => a.update.lamport - b.update.lamport);
    for (const [home, entry] of found) this.#noteMoves(home, entry);
  }

  /** The space from which the file can be read until it has arrived in this one. */
  sourceOf(space: SpaceId, id: FileId): SpaceId {
    const from = this.#parts.copies.moves.get(fileName(space, id))?.move.from;
    return from === undefined || this.#has(space, id) ? space : from;
  }

  /** The spaces that must stay open. */
  spaces(): SpaceId[] {
    return [...this.#parts.copies.moves.values()].flatMap(({ space, move }) => [space, move.from]);
  }

  /** True if a copy needs one of these spaces, and neither waits for an update nor has failed. */
  isUnderWay(isMeant: (space: SpaceId) => boolean): boolean {
    const { copies, named } = this.#parts;
    const due = [...copies.moves.values()].filter(({ place, space, move }) =>
      (isMeant(space) || isMeant(move.from)) && move.isReported !== true
      && !(this.#premature.has(place) && named.isPending(move.id)));
    for (const { place } of due) this.#urgent.add(place);
    return due.length > 0;
  }

  /** A move that has failed must not bring back a space that the app has forgotten. */
  dropSpace(dropped: SpaceId): void {
    const { copies } = this.#parts;
    for (const { place, space, move: { from, isReported } } of [...copies.moves.values()]) {
      if (isReported === true && (space === dropped || from === dropped)) copies.remove(place);
    }
  }

  plan(): void {
    const { machine, out, copies, named, wake } = this.#parts;
    for (const places of [this.#pauses, this.#urgent, this.#premature]) {
      for (const place of places.keys()) if (!copies.all.has(place)) places.delete(place);
    }
    // Spaces with pending updates are still being opened.
    if (machine.joint?.order.isHeld === true) return;
    for (const note of [...copies.moves.values()]) {
      if (this.#running.size >= MOVES_AT_ONCE) return;
      if (this.#running.has(note.place)) continue;
      const pauseMs = (this.#pauses.get(note.place)?.untilMs ?? 0) - out.now();
      if (pauseMs > 0) wake(pauseMs);
      else if (this.#urgent.has(note.place) || !named.isPending(note.move.id)) this.#begin(note);
    }
  }

  #noteMoves(home: SpaceId, entry: LogEntry): void {
    const { execution } = entry;
    const written = [[home, execution] as const, ...execution.parts ?? []]
      .map(([space, { effects }]) => ({ space, effects, ids: idsInRows(effects) }));
    if (written.every(({ ids }) => ids.size === 0)) return;
    for (const left of written) {
      const layers = this.#parts.machine.space(left.space)?.insides.state.layers;
      const before = left.effects.map(({ table, key }) => {
        // Each space numbers its own updates, so an id does not tell them apart.
        const own = layers?.overlay.written(table, key)?.versions
          .find(({ entry: writer }) => ('whole' in writer ? writer.whole : writer) === entry);
        return { table, row: layers?.overlay.rowBelow(table, key, own?.entry.rank ?? -Infinity) };
      });
      for (const id of idsInRows(before)) {
        if (left.ids.has(id)) continue;
        const targets = written.filter(({ ids }) => ids.has(id)).map(({ space }) => space);
        // The update may commit, and leave the log, before the stored notes have been read.
        this.#parts.whenLoaded(() => this.#noteMove(id, left.space, targets));
      }
    }
  }

  #noteMove(id: FileId, left: SpaceId, targets: readonly SpaceId[]): void {
    const { copies, newCopy } = this.#parts;
    const from = this.sourceOf(left, id);
    for (const space of targets) {
      if (copies.moves.has(fileName(space, id))) continue;
      // A row that returns needs no copy, but the user must still learn if its file is missing.
      if (space === from && this.#has(space, id)) continue;
      copies.note({ ...newCopy(space), move: { id, from } });
    }
  }

  #begin(note: MoveNote): void {
    const { machine, out, copies, wake, partsMoved } = this.#parts;
    const { place, move, usedAt } = note;
    const moved = partsMoved();
    this.#running.add(place);
    run(this.#bring(note), (result) => {
      this.#running.delete(place);
      wake(0);
      // An update that ends the user's access may have waited for this.
      machine.endTurnSoon();
      if (result.ok && result.value) return copies.remove(place);
      const isHopeless = !result.ok && this.#isHopeless(note, result.error);
      const failures = !isHopeless && partsMoved() > moved ? 0
        : (this.#pauses.get(place)?.failures ?? 0) + (result.ok ? 0 : 1);
      this.#pauses.set(place, { failures, untilMs: out.now() + backoffMs(PAUSES, failures) });
      if (result.ok || failures <= SILENT_FAILURES) return;
      if (!isHopeless) out.report(result.error);
      else if (move.isReported !== true) {
        out.report(notMoved(note, result.error));
        copies.change(place, { move: { ...move, isReported: true }, usedAt: out.wallNow() });
      } else if (out.wallNow() - usedAt > UNNAMED_MS) copies.remove(place);
    });
  }

  /** Only the server's word ends the waiting. A link or a disk that fails may work again. */
  #isHopeless({ space, move: { from } }: MoveNote, { code }: OxbowError): boolean {
    const { machine } = this.#parts;
    if (HOPELESS.includes(code) || this.#isRefused(space) || this.#isRefused(from)) return true;
    return code === 'file-missing' && isCurrent(machine, from);
  }

  #isRefused(space: SpaceId): boolean {
    const { spaces, syncLinks } = this.#parts.machine;
    return spaces.get(space)?.isDetached === true
      || [...syncLinks.values()].some((peer) => lacksRight(peer.freshRefusalOf(space)));
  }

  /** Returns true if nothing is left to do, and false if it is too early to tell. */
  *#bring({ place, space, move }: MoveNote): Task<boolean> {
    const { machine, copies, named, copy } = this.#parts;
    const open = machine.spaces.get(space);
    if (open === undefined || !machine.spaces.has(move.from)) return false;
    // The verdict on the update may have arrived before its rows in this space.
    const csn = yield* call<number | undefined>((done) => readsOf(machine).ask(open, (answer) =>
      done({ ok: true, value: answer?.kind === 'barrier-at' ? answer.csn : undefined })));
    if (open.right.value === 'r' || (csn === undefined && this.#isRefused(space))) {
      throw new OxbowError('forbidden', `This user may not add files to '${space}'.`);
    }
    if (csn === undefined) throw unavailable('no answer');
    if (open.replica.csn < csn) return false;
    const isNamed = named.inRows(open.replica, 'committed')?.has(move.id);
    if (isNamed === undefined) return false;
    if (!isNamed) {
      if (this.#urgent.delete(place)) this.#premature.add(place);
      return !named.isPending(move.id);
    }
    if (!this.#has(space, move.id)) yield* copy(move, space);
    // If the row is about to move on, its first space may be out of reach by then.
    for (const next of named.isPending(move.id) ? [...copies.moves.values()] : []) {
      const { id, from } = next.move;
      if (next.place === place || id !== move.id || from !== move.from) continue;
      copies.change(next.place, { move: { ...next.move, from: space } });
    }
    return true;
  }

  #has(space: SpaceId, id: FileId): boolean {
    const { machine, copies } = this.#parts;
    return isWhole(copies.of(space, id)) || stateOnServer(machine.space(space), id) === 'stored';
  }
}

const notMoved = ({ space, move: { id, from } }: MoveNote, cause: OxbowError): OxbowError =>
  new OxbowError(
    'file-not-moved',
    `The file ${id} has not followed its row from '${from}' to '${space}'. ${cause.message} ` +
      'This device tries for another week. A user with the right to both spaces can call copyIn.',
    { cause },
  );
