/**
 * The checks of a mutation call before it runs (`SpaceReplica.mutate`). They throw, and change
 * nothing. An *update* is one call of a mutation.
 */
import { isBuiltIn } from '../../model/define/form.js';
import { copyValue } from '../../model/index.js';
import type { AppDefinition, Execution, Inverse, ParsedArgs, Reader } from '../../model/index.js';
import { SeenRows } from '../../model/rows/seen-rows.js';
import { mustBeDeterministic } from '../../model/run/first-run.js';
import { canRunFaithfully } from '../../model/run/newer-update.js';
import { withoutStripped } from '../../model/run/stripped-args.js';
import { copiedUnits } from '../../model/values/copy.js';
import { encodeUpdate, OxbowError, wholeMs } from '../../protocol/index.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { explain } from '../../protocol/data/explain.js';
import type { Effect, Needs, Row, Update, UpdateId, Value } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import { builtOn, needsOf, type Undone } from './built-on.js';
import { withEditedRows } from './edited-rows.js';
import { withNeededNamed } from '../identity/naming.js';
import { dated } from '../identity/reissue.js';
import { LogEntry } from '../log/log.js';
import { missedRowsOf } from '../log/missed-rows.js';
import type { Layers } from '../log/layers.js';
import type { Runner } from '../log/runner.js';
import { noteReplacedRows } from './replaced-rows.js';
import type { SpaceState } from './state.js';

/** A call of a mutation. */
export interface Call {
  readonly name: string;
  readonly args: Value;
  /** Wall time in ms, perhaps with a fraction. */
  readonly now: number;
  /**
   * Set if the call repeats an update that a server has lost because it was restored: the first id
   * of that update.
   */
  readonly formerly?: UpdateId | undefined;
  /** The date of the commit that the server has lost. The call is as old as that commit. */
  readonly lostAt?: number | undefined;
  /** Stands for the history of that commit. The server only needs to see that it is not its own. */
  readonly lostIn?: string | undefined;
  /** What the call takes over from that commit. */
  readonly repeated?: Pick<Update['context'], 'aheadMs' | 'lostResult'> | undefined;
  /** What a retry adds to its context. See `contextOfRetry`. */
  readonly follows?: Partial<Update['context']>;
  readonly retries?: Needs['retries'];
  /** The rows that the lost commit has inserted, and those of lost inserts that it has used. */
  readonly lostRows?: Pick<Update, 'inserts' | 'edits'> | undefined;
}

export interface NewUpdate {
  readonly entry: LogEntry;
  readonly execution: Execution;
  /** True if the update may not name all the updates of peers that its author has seen. */
  readonly maySeenBeCut: boolean;
}

/**
 * Checks the call, and runs it on top of everything known, without adding it to the log. Errors:
 * those of `SpaceReplica.mutate`.
 */
export function firstRun<A extends AppDefinition>(
  state: SpaceState<A>, call: Call & { readonly undoes?: Undone | undefined },
): NewUpdate {
  const { runner, layers } = state;
  const { name, undoes } = call;
  return mustBeDeterministic(runner, name, () => {
    const entry = checkedEntry(state, call);
    const maySeenBeCut = entry.update.context.seen?.length === limits.awaitedMax;
    // The other spaces must know during the first run that this is an undo (predecessors.ts).
    if (undoes) entry.update = { ...entry.update, needs: needsOf([], 'reject', undoes) };
    if (call.lostRows) {
      entry.update = { ...entry.update, ...call.lostRows };
      entry.missed = missedRowsOf(layers, { update: entry.update, rank: Infinity });
    }
    const execution = layers.neighbours?.run(layers, entry)
      ?? runner.run(entry, layers.overlay.top, undefined, true);
    // An undo gives stored rows back, with the fields of newer releases.
    if (undoes === undefined) dropStrippedArgs(layers, entry, execution);
    noteNeeds(layers, entry, execution, undoes);
    noteReplacedRows(state.space, layers, entry, execution);
    noteRows(state, entry, execution);
    return { entry, execution, maySeenBeCut };
  });
}

/** Creates the next update. Errors: those of `SpaceReplica.mutate`. */
export function checkedEntry<A extends AppDefinition>(
  state: SpaceState<A>, call: Call,
): LogEntry {
  const { name, args, now, formerly, lostAt = 0, lostIn = '', follows, retries } = call;
  const { runner } = state;
  runner.mustBeIdle('mutate');
  if (state.migrations.isOutdated && formerly === undefined && !isBuiltIn(name)) {
    throw misuse('app-outdated', 'This version of the app is too old to change the data. Run the newer version.');
  }
  const version = runner.app.definitions.get(name)?.version ?? 1;
  const copy = copyValue(args, runner.dev);
  const parsed = mustParse(runner, { name, version, args: copy });
  mustHaveRoom(state, 1);
  let update: Update = {
    id: { replica: state.ids.replica, seq: state.nextSeq }, lamport: state.nextLamport,
    context: state.context, name, version, args: copy, at: wholeMs(now),
  };
  if (formerly !== undefined) {
    const context = { ...update.context, ...call.repeated, isUnsure: true };
    const lost = { space: state.space, at: lostAt, history: lostIn };
    update = dated({ ...update, formerly, context }, lost);
  } else if (state.identity !== undefined) {
    const at = wholeMs(state.identity.timeFor(state.nextSeq, update.at, state.isLeaderTab));
    const aheadMs = at - update.at;
    if (aheadMs > 0) update = { ...update, at, context: { ...update.context, aheadMs } };
  }
  if (follows) update = { ...update, context: { ...update.context, ...follows } };
  if (retries) update = { ...update, needs: { policy: 'reject', seqs: {}, retries } };
  if (runner.app.version > 1) update = { ...update, app: runner.app.version };
  if (copiedUnits() > SURELY_FITS) mustFit(update);
  const entry = new LogEntry(update, true, state.user);
  entry.parsed = parsed;
  return entry;
}

/** Throws if `checkedEntry` would refuse these arguments, now or after some more updates. */
export function mustAccept<A extends AppDefinition>(
  { runner, ids: { replica }, context }: SpaceState<A>, { name, args }: Inverse,
): void {
  const version = runner.app.definitions.get(name)?.version ?? 1;
  const call = { name, version, args: copyValue(args, runner.dev) };
  mustParse(runner, call);
  if (copiedUnits() <= SURELY_FITS) return;
  mustFit({ ...call, id: { replica, seq: 1 }, lamport: 1, context, at: 0 }, NUMBERS_CHARS);
}

/** Throws if the retry of a newer release's call would leave out a part of these arguments. */
export function mustUnderstand<A extends AppDefinition>(
  { runner: { app } }: SpaceState<A>, call: Pick<Update, 'name' | 'args' | 'app'>,
): void {
  const version = app.definitions.get(call.name)?.version ?? 1;
  if ((call.app ?? 1) <= app.version || canRunFaithfully(app, { ...call, version })) return;
  throw misuse('app-outdated', 'A newer version of the app has made this change. Retry it there.');
}

/** Room for the counters and times that an update gets when it is made. */
const NUMBERS_CHARS = 128;

/** Errors: `too-many-pending`. */
export function mustHaveRoom(
  { layers: { log }, ids }: Pick<SpaceState<AppDefinition>, 'layers' | 'ids'>, count: number,
): void {
  if (log.countOf(ids.replica) + count <= limits.ownPendingMax) return;
  throw misuse('too-many-pending', explain(() => `More than ${limits.ownPendingMax} updates wait. Sync first.`));
}

/** Writes into a new update on which other uncommitted updates its first run has depended. */
function noteNeeds(
  layers: Layers, entry: LogEntry, run: Execution, undoes: Undone | undefined,
): void {
  const { parsed } = entry;
  const { ifNeededIsRefused: policy = 'keep' } = parsed?.kind === 'ready' ? parsed.definition : {};
  if (policy === 'keep' && undoes === undefined) return;
  const met = policy === 'keep' ? [] : builtOn(layers, run, Infinity);
  const needs = needsOf(met, policy === 'keep' ? 'reject' : policy, undoes);
  if (needs) entry.update = { ...entry.update, needs: { ...entry.update.needs, ...needs } };
  const ofOthers = met.flatMap(({ own, update }) => (own ? [] : update));
  entry.update = withNeededNamed(entry.update, ofOthers);
}

/** Writes into a new update which rows it has inserted, and whose inserted rows it edits. */
function noteRows<A extends AppDefinition>(
  state: SpaceState<A>, entry: LogEntry, run: Execution,
): void {
  const { inserts, edits, context } = entry.update = withEditedRows(entry.update, run, state);
  if (edits) entry.missed ??= NONE_MISSED;
  const rows = (inserts?.length ?? 0) + (edits?.length ?? 0);
  const fields = context.replaced?.reduce((sum, row) => sum + (row[4]?.length ?? 0), 0) ?? 0;
  if (rows > ROWS_SURELY_FIT || fields > FIELDS_SURELY_FIT) mustFit(entry.update);
}

const NONE_MISSED: readonly number[] = [];
/** The envelope of an update has room to name this many rows. */
const ROWS_SURELY_FIT = 32;
/** It also has room for this many fields of replaced rows, with their earlier values. */
const FIELDS_SURELY_FIT = 128;

/**
 * Removes what the schema has stripped from the arguments of a new update. A value stays if a row
 * that the update overwrites has it already: a page may save a row with a field of a newer release,
 * whose server would erase that field if it didn't get it back.
 */
function dropStrippedArgs(layers: Layers, entry: LogEntry, run: Execution): void {
  const { parsed, update } = entry;
  if (parsed?.kind !== 'ready' || parsed.definition.args === undefined) return;
  let overwritten: SeenRows | undefined;
  const call = { schema: parsed.definition.args, given: update.args, parsed: parsed.args };
  const args = withoutStripped(call, (path, value) => {
    const rows = (overwritten ??= new SeenRows(rowsOverwrittenBy(run, layers)));
    // The row may be anywhere inside the arguments.
    return path.every((_name, at) => rows.timesOf(path.slice(at), value) === 0);
  });
  if (args !== update.args) entry.update = { ...update, args };
}

function rowsOverwrittenBy({ effects, parts }: Execution, { overlay, neighbours }: Layers): Row[] {
  const rowsIn = (reader: Reader | undefined, written: readonly Effect[]): Row[] =>
    written.map(({ table, key }) => reader?.row(table, key)).filter((row) => row !== undefined);
  const elsewhere = [...parts ?? []]
    .flatMap(([space, part]) => rowsIn(neighbours?.layersOf(space)?.overlay.top, part.effects));
  return [...rowsIn(overlay.top, effects), ...elsewhere];
}

/** Tells the server that the arguments of a new update may have the old values of a failed row. */
export function noteFailedRow(entry: LogEntry): void {
  const { update, execution: { outcome } } = entry;
  if (outcome.kind !== 'rejected' || outcome.code !== 'row-not-migrated') return;
  entry.update = { ...update, context: { ...update.context, sawFailedRow: true } };
}

type Ready = Extract<ParsedArgs, { readonly kind: 'ready' }>;

function mustParse(runner: Runner, asked: Pick<Update, 'name' | 'version' | 'args'>): Ready {
  const parsed = runner.parse(asked);
  const { name } = asked;
  if (parsed.kind === 'unknown') {
    throw misuse('mutation-unknown', explain(() => `There is no mutation '${name}'.`));
  }
  if (parsed.kind === 'ready') return parsed;
  throw misuse(parsed.code, `Invalid arguments for '${name}': ${parsed.message}.`);
}

/**
 * The size of arguments is counted in units (model/values/copy.ts). With at most this many, they
 * are never too long as text, whatever they contain. The factor is high because a long key is
 * written again for every date, bigint and similar value below it (rich-value.ts).
 */
const SURELY_FITS = limits.updateCharsMax / 1024;

const misuse = (code: string, message: string): OxbowError => new OxbowError(code, message);

/**
 * An update that is too large for a message could never be sent, and would block those after it.
 */
function mustFit(update: Update, spareChars = 0): void {
  try {
    // Leave room for the first id, which is added if the update gets a new one, and for the ids of
    // the updates that this one depends on.
    const { length } = encodeUpdate(update);
    if (length + spareChars <= limits.updateCharsMax - limits.envelopeChars) return;
    throw new OxbowError('message-too-large', `${length} chars are too many.`);
  } catch (cause) {
    if (!(cause instanceof OxbowError) || cause.code !== 'message-too-large') throw cause;
    const message = withCure(
      `The arguments for '${update.name}' are too large.`, explain('Split them over several updates.'),
    );
    throw new OxbowError('args-too-large', message, { cause });
  }
}
