/**
 * What one open space must know and do if updates can write to several spaces. Until the server has
 * committed such an update, it waits in the log of the space in which it was made, and the logs of
 * the other spaces have a *part* of it (joint-log.ts).
 */
import { refusalByPredecessors } from '../../../model/run/predecessors.js';
import type { AppDefinition, Done, DoneThere, Execution, Reader } from '../../../model/index.js';
import { OtherSpaces } from '../../../model/run/other-spaces.js';
import { isDroppedHistory, isForeign, OxbowError, realHistory } from '../../../protocol/index.js';
import type {
  CommitEntry, Delays, Effect, Outcome, Sending, SpaceId, Update,
} from '../../../protocol/index.js';
import { neededElsewhere } from './needed-elsewhere.js';
import { isOverSpaces } from './placed.js';
import type { Predecessors } from './predecessors.js';
import type { SendOrder } from './send-order.js';
import type { Batch, ChangeLog, Layers, Neighbours } from '../../../replica/log/layers.js';
import { JointLog, noRows, PartEntry, type Joint, type Neighbour } from './joint-log.js';
import { JointRebase } from './joint-rebase.js';
import type { LogEntry } from '../../../replica/log/log.js';
import { rowsAt } from '../../../replica/log/overlay.js';

/** Keeps the updates of this device in their order across spaces. All spaces share it. */
export interface AuthorOrder {
  readonly predecessors: Predecessors;
  readonly sending: SendOrder;
}

export class JointSpace implements Neighbours, Joint {
  readonly space: SpaceId;
  readonly log: JointLog;
  readonly find: Joint['find'];
  readonly insertsAtRisk: Neighbours['insertsAtRisk'];
  readonly #order: AuthorOrder;
  /** See `mayUse`. It may have more spaces than that, until the log is empty. */
  readonly #used = new Set<SpaceId>();
  #isForbidden = false;

  constructor(
    space: SpaceId, find: Joint['find'], order: AuthorOrder,
    insertsAtRisk: Neighbours['insertsAtRisk'],
  ) {
    this.space = space;
    this.log = new JointLog(space, (entries) => order.predecessors.arrived(space, entries));
    this.#order = order;
    this.find = find;
    this.insertsAtRisk = insertsAtRisk;
  }

  get hasOwnWrites(): boolean {
    return this.log.parts.some(({ whole, execution }) => whole.own && execution.effects.length > 0);
  }

  begin(layers: Layers): Batch {
    return new JointRebase(this, layers);
  }

  onTop({ runner: { app } }: Layers): OtherSpaces {
    const rowsOf = (space: SpaceId) => this.layersOf(space)?.overlay.top ?? noRows(app);
    return new OtherSpaces({ home: this.space, rowsOf });
  }

  layersOf(space: SpaceId): Layers | undefined {
    return this.find(space)?.layers;
  }

  run(layers: Layers, entry: LogEntry): Execution {
    if (this.log.size === 0) this.#used.clear();
    const run = layers.runner.run(entry, layers.overlay.top, this.onTop(layers), true);
    let { lamport, context } = entry.update;
    // Only an update that repeats a lost commit has a date already. It is as old as that commit.
    const lostAt = context.dates?.[this.space] ?? Infinity;
    const lostIn = context.histories?.[this.space];
    for (const space of run.parts?.keys() ?? []) {
      const { clock, csn = 0, at = 0, history = '', isForbidden } = this.find(space) ?? {};
      lamport = Math.max(lamport, clock?.next() ?? 0);
      // A former reader has no rows and never hears of a deletion, so its last commit would get
      // all of its later updates rejected.
      const isFormerReader = isForbidden && isDroppedHistory(history);
      const knownIn = lostIn ?? (csn > 0 && !isFormerReader ? realHistory(history) : '');
      if (knownIn !== '') {
        context = { ...context, histories: { ...context.histories, [space]: knownIn } };
      }
      if (isFormerReader) continue;
      if (csn > 0) context = { ...context, spaces: { ...context.spaces, [space]: csn } };
      const date = Math.min(at, lostAt);
      if (csn > 0 && date > 0) context = { ...context, dates: { ...context.dates, [space]: date } };
    }
    if (run.parts !== undefined) entry.update = { ...entry.update, lamport, context };
    const made = { home: this.space, entry };
    this.#order.predecessors.record(made, run, neededElsewhere(made, run, this.find));
    return run;
  }

  layOnTop(whole: LogEntry, { outcome, opaque, inserted, parts }: Execution): void {
    const partsIn = new Set<SpaceId>();
    for (const [space, { effects, reads }] of parts ?? []) {
      const neighbour = this.find(space);
      if (neighbour === undefined) continue;
      const { joint: { log }, layers: { overlay } } = neighbour;
      const part = new PartEntry(whole, this.space);
      log.addPart(part);
      neighbour.clock.saw(whole.update.lamport);
      partsIn.add(space);
      const changes = effects.map((effect) => overlay.putOnTop(effect, part));
      const laid = effects.map(({ table, key }, i) =>
        ({ table, key, row: changes[i]?.now ?? null }));
      part.ran({ outcome, opaque, effects: laid, reads, inserted });
      neighbour.wrote(changes.filter(({ before, now }) => before !== now));
    }
    if (partsIn.size > 0) whole.partsIn = partsIn;
    this.#noteUsed(whole, parts);
    this.#order.predecessors.add({ home: this.space, entry: whole });
  }

  ranAgain(entry: LogEntry): void {
    this.#noteUsed(entry, entry.execution.parts);
    if (!entry.isAwaited) this.#order.predecessors.ofPeers.ranAgain({ home: this.space, entry });
  }

  /** False if no update of this log reads or writes that space, or needs an update made there. */
  mayUse(space: SpaceId): boolean {
    return this.#used.has(space);
  }

  #noteUsed({ update }: LogEntry, parts: Execution['parts']): void {
    for (const space of parts?.keys() ?? []) this.#used.add(space);
    for (const one of update.order?.follows ?? []) if (one.isNeeded) this.#used.add(one.space);
    for (const { space } of update.edits ?? []) if (space !== this.space) this.#used.add(space);
  }

  done({ runner: { app } }: Layers, whole: LogEntry, parts?: CommitEntry['parts']): Done['others'] {
    const { parsed } = whole;
    const spaces = parsed?.kind === 'ready' ? parsed.definition.spaces : undefined;
    if (spaces === undefined) return undefined;
    return (home, args, readerOf) => {
      const rowsOf = (space: SpaceId): Reader => {
        const done = this.#doneIn(app, space, whole, parts);
        return done === undefined ? UNKNOWN_ROWS : readerOf(done);
      };
      const others = new OtherSpaces({ home: this.space, rowsOf });
      others.name(home, spaces, args);
      return others;
    };
  }

  /**
   * What the update has done in another space. Undefined if this device cannot know. `parts`: if
   * the update is committed, the numbers of its commits in the other spaces. A space whose commit
   * has not arrived yet still has the part in its log.
   */
  #doneIn(
    app: AppDefinition, space: SpaceId, whole: LogEntry, parts: CommitEntry['parts'],
  ): DoneThere | undefined {
    const csn = parts?.[space];
    const neighbour = this.find(space);
    // A device that has never met a server has no other rows than its own, in any space.
    const isGuess = neighbour === undefined || neighbour.isForbidden
      || (!neighbour.isLoaded && this.find(this.space)?.isLoaded === true);
    if (parts !== undefined && csn === undefined) {
      const rows = isGuess ? UNKNOWN_ROWS : neighbour.layers.base;
      return { effects: [], before: [], rowsWith: () => rows };
    }
    if (neighbour === undefined) return undefined;
    const { entry, before } = neighbour.committed(csn ?? 0) ?? {};
    if (entry !== undefined && before !== undefined) {
      const rowsWith = rowsAt(app, whole, neighbour.layers.base, neighbour.writtenAfter(entry.csn));
      return { effects: entry.effects, before, rowsWith };
    }
    if (isGuess) return undefined;
    if (csn !== undefined) {
      const arriving = arrivingIn(app, neighbour, whole, csn);
      if (arriving !== undefined) return arriving;
      // The commits in between may have edits that the update has replaced and its undo erases.
      if (csn > neighbour.csn + 1) return undefined;
    }
    const { joint: { log }, layers: { overlay } } = neighbour;
    const part = log.partOf(whole);
    if (part === undefined) return undefined;
    const { rank, execution: { effects } } = part;
    const below = overlay.readerAt(rank);
    const replaced = effects.map(({ table, key }) => below.row(table, key));
    return { effects, before: replaced, rowsWith: rowsAt(app, whole, below) };
  }

  replaced(csn: number, isNewHistory: boolean): (change: ChangeLog) => void {
    const { log } = this;
    const left = log.entries.filter(({ removed, partsIn }) => removed && partsIn);
    for (const part of log.parts) {
      const { dueCsn } = part;
      // A restored server will not send the commits that were expected before.
      const isDone = dueCsn !== undefined && (isNewHistory || dueCsn <= csn);
      if (isDone) log.removePart(part);
    }
    if (isNewHistory) for (const entry of log.entries) entry.isDecided = false;
    return (change) => {
      change((batch) => {
        if (batch instanceof JointRebase) for (const entry of left) batch.removeParts(entry);
      });
      const parts = log.parts.map(({ whole }) => whole);
      this.rerun([...log.entries.filter(isOverSpaces), ...parts], change);
    };
  }

  /**
   * A space without a history cannot notice a restore in `replaced`. So it stops waiting for an
   * announced commit if its first history is another one, or if the announcing space gets another
   * one first. The latter is all that it ever hears if it is empty on the restored server.
   */
  dropLostAnnouncements(change: ChangeLog): void {
    const { announced } = this.log;
    for (const [entry, { space, history }] of announced) {
      const own = this.find(this.space)?.history ?? '';
      const present = own || (this.find(space)?.history ?? '');
      const isLost = isForeign(realHistory(history), realHistory(present));
      if (isLost || entry.removed || own !== '') announced.delete(entry);
      if (!isLost || entry.removed) continue;
      if (entry instanceof PartEntry) dropParts([entry], change);
      else {
        entry.isDecided = false;
        this.rerun([entry], change);
      }
    }
  }

  /**
   * Must be called in a space that was opened, and in those that may use it. Adds the parts that
   * other logs lack, and returns the updates that must run again afterwards. The runs would add the
   * parts one by one, and each would move the rest of a log.
   */
  addLackingParts(): readonly LogEntry[] {
    const lacking = new Map<SpaceId, PartEntry[]>();
    for (const whole of this.log.entries) {
      if (whole.isDecided === true) continue;
      for (const space of whole.execution.parts?.keys() ?? []) {
        const neighbour = this.find(space);
        if (neighbour === undefined || neighbour.joint.log.partOf(whole) !== undefined) continue;
        const parts = lacking.get(space) ?? [];
        lacking.set(space, parts);
        parts.push(new PartEntry(whole, this.space));
        whole.partsIn = new Set([...whole.partsIn ?? [], space]);
        whole.stale = true;
        neighbour.clock.saw(whole.update.lamport);
      }
    }
    for (const [space, parts] of lacking) this.find(space)?.joint.log.addParts(parts);
    // The new space may know that a needed update was refused, or has inserted other rows.
    return this.log.entries.filter(({ stale, update }) => stale || (update.order && update.needs)
      || update.edits?.some(({ space }) => space !== this.space));
  }

  /** Must be called when that space was closed. Removes what its updates have written here. */
  closed(space: SpaceId, change: ChangeLog): void {
    dropParts(this.log.parts.filter(({ home }) => home === space), change);
  }

  get isForbidden(): boolean {
    return this.#isForbidden;
  }

  /**
   * A space that the user may not read gets no commits. So what a committed update has written here
   * is a guess that nothing would ever correct, and it is removed.
   */
  setForbidden(isForbidden: boolean, change: ChangeLog): void {
    this.#isForbidden = isForbidden;
    if (isForbidden) dropParts(this.log.parts.filter(({ dueCsn }) => dueCsn !== undefined), change);
  }

  /** Runs these updates again. They were made in this space, or also write to it. */
  rerun(entries: readonly LogEntry[], change: ChangeLog): void {
    if (entries.length === 0) return;
    for (const entry of entries) entry.stale = true;
    change(() => undefined);
  }

  refusalOf(entry: LogEntry): Outcome | undefined {
    if (entry.update.order === undefined) return undefined;
    return refusalByPredecessors(entry.update, (one) => {
      const standing = this.find(one.space)?.layers.standingOf(one);
      // The space of a refused update may have been closed since.
      if (standing === undefined) return entry.refusal === undefined ? 'stands' : 'refused';
      return standing === 'refused' ? standing : 'stands';
    });
  }

  delays(link: Sending, mustWait?: (update: Update) => boolean): Delays {
    return this.#order.sending.delays(this.space, link, mustWait);
  }
}

/** What the commit `csn` will do in that space, if it has come with all commits before it. */
function arrivingIn(
  app: AppDefinition, neighbour: Neighbour, whole: LogEntry, csn: number,
): DoneThere | undefined {
  const { effects } = neighbour.arriving(csn) ?? {};
  if (effects === undefined || csn <= neighbour.csn) return undefined;
  const between: Effect[] = [];
  for (let next = neighbour.csn + 1; next < csn; next++) {
    const commit = neighbour.arriving(next);
    if (commit === undefined) return undefined;
    for (const effect of commit.effects) between.push(effect);
  }
  const below = rowsAt(app, whole, neighbour.layers.base)(between);
  const before = effects.map(({ table, key }) => below.row(table, key));
  return { effects, before, rowsWith: rowsAt(app, whole, below) };
}

const unknown = (): never => {
  throw new OxbowError('undo-unknown', 'This device does not know the rows of that space.');
};
/** An inverse that took these rows for missing ones would delete or blank them. */
const UNKNOWN_ROWS: Reader = { row: unknown, scan: unknown };

function dropParts(parts: readonly PartEntry[], change: ChangeLog): void {
  if (parts.length === 0) return;
  change((batch) => {
    if (batch instanceof JointRebase) for (const part of parts) batch.dropPart(part);
  });
}
