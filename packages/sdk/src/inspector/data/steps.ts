/**
 * Records rebase steps for the inspector. A rebase runs tentative updates again after something
 * that they have read has changed. It leaves no record of its own, so a recorder must be attached
 * while it happens. Without a recorder this costs nothing. Only the newest steps are kept, and only
 * the first updates of a large one.
 */
import type { ReadSet } from '../../model/index.js';
import type { KeyText, Row, UpdateId } from '../../protocol/index.js';
import type { LogEntry } from '../../replica/log/log.js';
import { isWithin } from '../../replica/log/index-keys.js';
import type { RebaseWatch } from '../../replica/log/layers.js';
import type { FinalOutcome } from '../../replica/log/receipt.js';
import type { Touches } from '../../replica/log/touch.js';
import { keyWords, rangeWords } from './key-words.js';
import type { InspectedState } from './inspected-state.js';

/** One row as a reader saw it before the rebase, and as it sees it now. */
interface RowTurn {
  readonly table: string;
  readonly key: KeyText;
  readonly before: Row | undefined;
  readonly now: Row | undefined;
}

/** The commit or update that wrote the current version of a row. */
export type Writer =
  | { readonly kind: 'commit'; readonly csn: number; readonly name: string | undefined }
  | { readonly kind: 'update'; readonly id: UpdateId; readonly name: string }
  /** The writer is not known, because the row is old or the writer was removed from the log. */
  | { readonly kind: 'base' };

/** One row that an update had read, and the change of this row that made the update run again. */
export interface Meeting {
  readonly table: string;
  readonly key: string;
  /**
   * How the update had read the row: by its key, or in a range of an index. An empty `index` stands
   * for the order of the table's keys.
   */
  readonly read: 'key' | { readonly index: string; readonly range: string };
  readonly by: Writer;
  readonly before: Row | undefined;
  readonly now: Row | undefined;
}

/** One run of an update during a rebase, and the reason for it. */
export interface RunView {
  readonly id: UpdateId;
  readonly name: string;
  readonly own: boolean;
  /**
   * Why the update ran. `arrived`: it is new here. `author`: the server has verified another user
   * as its author. `read`: something that it had read has changed; see `meetings`.
   */
  readonly why: 'arrived' | 'author' | 'read';
  readonly meetings: readonly Meeting[];
  /** The outcome of the run before this one. Undefined if the update had never run. */
  readonly before: FinalOutcome | undefined;
  readonly now: FinalOutcome;
  /** Whether this run had another result than the one before. */
  readonly isChanged: boolean;
}

/** One rebase: the pending updates that ran again after new data arrived. */
export interface RebaseStep {
  readonly number: number;
  /** When the rebase happened, in ms since 1970. */
  readonly at: number;
  readonly csnBefore: number;
  readonly csn: number;
  /** True if all rows were received anew, so every update ran again. */
  readonly isReplay: boolean;
  /** How many updates wait afterwards. */
  readonly pending: number;
  /** How many updates ran. `runs` lists the first of them. */
  readonly ran: number;
  readonly runs: readonly RunView[];
}

const STEPS_MAX = 200;
const RUNS_MAX = 50;
const MEETINGS_MAX = 5;

interface Run extends Pick<RunView, 'why' | 'meetings' | 'before'> {
  readonly entry: LogEntry;
  readonly executionBefore: LogEntry['execution'];
}

export class RebaseRecorder implements RebaseWatch {
  readonly #state: InspectedState;
  readonly #wallNow: () => number;
  readonly #onStep: () => void;
  #steps: RebaseStep[] = [];
  #runs: Run[] = [];
  #ran = 0;
  #count = 0;
  #csn: number;

  constructor(state: InspectedState, wallNow: () => number, onStep: () => void) {
    this.#state = state;
    this.#wallNow = wallNow;
    this.#onStep = onStep;
    this.#csn = state.csn;
  }

  /** The recorded steps, newest first. */
  get steps(): readonly RebaseStep[] {
    return [...this.#steps].reverse();
  }

  reruns(entry: LogEntry, above: Touches): void {
    this.#ran++;
    if (this.#runs.length >= RUNS_MAX) return;
    const { stale, parsed, execution } = entry;
    const isNew = parsed === undefined;
    this.#runs.push({
      entry, executionBefore: execution,
      why: isNew ? 'arrived' : stale ? 'author' : 'read',
      meetings: isNew || stale ? [] : this.#meetings(entry, above),
      before: isNew ? undefined : execution.outcome,
    });
  }

  finished(): void {
    this.#note(false);
  }

  replayed(): void {
    // The earlier steps show rows that the device may no longer keep.
    if (this.#state.isDropped) this.#steps = [];
    this.#ran = this.#state.layers.log.size;
    this.#note(true);
  }

  #note(isReplay: boolean): void {
    const { csn, layers } = this.#state;
    const step: RebaseStep = {
      number: ++this.#count, at: this.#wallNow(), csnBefore: this.#csn, csn, isReplay,
      pending: layers.log.size, ran: this.#ran, runs: this.#runs.map(runView),
    };
    this.#csn = csn;
    this.#runs = [];
    this.#ran = 0;
    this.#steps.push(step);
    if (this.#steps.length > STEPS_MAX) this.#steps.shift();
    this.#onStep();
  }

  #meetings({ rank, execution: { reads } }: LogEntry, above: Touches): Meeting[] {
    const meetings: Meeting[] = [];
    for (const touch of above.all()) {
      const turn = { ...touch, before: above.before(touch, rank), now: above.now(touch, rank) };
      if (turn.before === turn.now) continue;
      const read = this.#readOf(reads, turn);
      if (read === undefined) continue;
      const { table, key, before, now } = turn;
      meetings.push({
        table, key: keyWords(key), read, by: this.#writerOf(turn, rank), before, now,
      });
      if (meetings.length >= MEETINGS_MAX) break;
    }
    return meetings;
  }

  #readOf(reads: ReadSet, { table, key, before, now }: RowTurn): Meeting['read'] | undefined {
    if (reads.keys.get(table)?.has(key) === true) return 'key';
    const shapes = this.#state.runner.app;
    const range = reads.ranges.find((one) => one.table === table
      && (isWithin(shapes, one, before, key) || isWithin(shapes, one, now, key)));
    return range && { index: range.index, range: rangeWords(range) };
  }

  #writerOf({ table, key }: RowTurn, rank: number): Writer {
    const { layers: { overlay }, kept } = this.#state;
    const version = overlay.written(table, key)?.below(rank);
    if (version !== undefined) {
      const { id, name } = version.entry.update;
      return { kind: 'update', id, name };
    }
    const last = kept.since(0).findLast(({ entry }) =>
      entry.effects.some((effect) => effect.key === key && effect.table === table));
    if (last === undefined) return { kind: 'base' };
    return { kind: 'commit', csn: last.entry.csn, name: last.entry.body?.name };
  }
}

function runView({ entry, executionBefore, why, meetings, before }: Run): RunView {
  const { update: { id, name }, own, execution, outcome } = entry;
  const isChanged = executionBefore.outcome !== execution.outcome
    || executionBefore.effects !== execution.effects;
  return { id, name, own, why, meetings, before, now: outcome, isChanged };
}
