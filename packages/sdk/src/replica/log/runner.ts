/**
 * Runs the updates (calls of mutations) and queries of one space, a part of the data that is
 * synchronised as a whole. Holds the settings that are the same for all of them.
 */
import {
  execute, migrateArgs, NO_EFFECTS, observe, parseArgs,
} from '../../model/index.js';
import type {
  AppDefinition, Done, Execution, Inverse, Invocation, NamedSpaces, Observed, ParsedArgs, Reader,
  ReadTx, TxCore,
} from '../../model/index.js';
import { findInverse } from '../../model/run/inverse.js';
import { unwatched } from '../../model/run/watched-globals.js';
import { errorMessage, OxbowError } from '../../protocol/index.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { TOO_LARGE } from '../../protocol/data/too-large.js';
import { explain } from '../../protocol/data/explain.js';
import type { Outcome, Update, Value } from '../../protocol/index.js';
import { fitsEntry } from './entry-size.js';
import type { RowMigrations } from './row-migrations.js';
import type { LogEntry } from './log.js';

/**
 * An update that was made on a failed row may carry its old values, and only the server can tell.
 * If the device showed them meanwhile, later updates would copy them without being marked.
 */
const ON_FAILED_ROW: Outcome = Object.freeze({ kind: 'rejected', code: 'row-not-migrated' });

const REPORT_PAUSE_MS = 60_000;
/** There could be any number of different messages, because they may contain keys of rows. */
const REPORTED_MAX = 1_000;

/**
 * True while a mutation or a query runs. All spaces share this variable: a live query must not read
 * other spaces, because it would not notice changes there.
 */
let isRunning = false;

export interface RunnerConfig<A extends AppDefinition> {
  readonly app: A;
  /** The home of the updates. A runner of queries needs none. */
  readonly space?: string;
  /** Check and report more. */
  readonly dev: boolean;
  readonly migrations: Pick<RowMigrations, 'isBehind'>;
  /** This is told of mutations that throw. */
  readonly report?: (error: OxbowError) => void;
}

export class Runner<A extends AppDefinition = AppDefinition> {
  readonly app: A;
  readonly dev: boolean;
  readonly space: string | undefined;
  readonly #migrations: Pick<RowMigrations, 'isBehind'>;
  readonly #report: RunnerConfig<A>['report'];
  /** For each topic of `#threw`, the time of the last update whose error was reported. */
  readonly #reportedAt = new Map<string, number>();

  constructor({ app, space, dev, migrations, report }: RunnerConfig<A>) {
    this.#report = report;
    this.app = app;
    this.space = space;
    this.dev = dev;
    this.#migrations = migrations;
  }

  /**
   * Forbids calls from within a mutation or a query. A write would come between its reads, and the
   * reads of an inner query would not be recorded. Errors: `mutate-in-query`, `query-in-query`.
   */
  mustBeIdle(what: 'mutate' | 'query'): void {
    if (!isRunning) return;
    throw new OxbowError(
      `${what}-in-query`,
      explain(() => `Cannot ${what} within a query or a mutation. Use the tx that you are given, or do it afterwards.`),
    );
  }

  parse({ name, version, args }: Pick<Update, 'name' | 'version' | 'args'>): ParsedArgs {
    return parseArgs(this.app, name, version, args);
  }

  /**
   * The arguments in the form of the app's present version. Errors: `mutation-unknown` if they are
   * of a newer version, `mutation-outdated` if no migration reaches the present one.
   */
  migrate({ name, version, args }: Pick<Update, 'name' | 'version' | 'args'>): Value {
    const definition = this.app.definitions.get(name);
    if (definition === undefined || version > (definition.version ?? 1)) {
      throw new OxbowError('mutation-unknown', `A newer version of the app wrote '${name}'. Run the newer version once your changes are saved.`);
    }
    const migrated = migrateArgs(definition, version, args);
    if (migrated.version === (definition.version ?? 1)) return migrated.args;
    throw new OxbowError(
      'mutation-outdated',
      withCure(
        `'${name}' can no longer read arguments of its version ${version}.`,
        explain('Call it again with new ones.'),
      ),
    );
  }

  /** `others` is for mutations over several spaces, and `findsBlindPuts` for a first run. */
  run(
    entry: Pick<LogEntry, 'update' | 'user' | 'refusal' | 'parsed'> & Pick<Invocation, 'missed'>,
    reader: Reader, others?: NamedSpaces, findsBlindPuts = false,
  ): Execution {
    const { update, user, missed } = entry;
    const refusal = entry.refusal ?? (update.context.sawFailedRow ? ON_FAILED_ROW : undefined);
    const parsed = (entry.parsed ??= this.parse(update));
    const { dev } = this;
    const isBehind = this.#migrations.isBehind;
    const was = isRunning;
    isRunning = true;
    try {
      const execution = execute(this.app, reader, {
        update, user, side: 'client', dev, parsed, refusal, missed, isBehind, others,
        findsBlindPuts, space: this.space, onThrown: (cause) => this.#threw(update, cause),
      });
      if (fitsEntry(update, user, execution)) return execution;
      return { ...execution, outcome: TOO_LARGE, effects: NO_EFFECTS };
    } finally {
      isRunning = was;
    }
  }

  /**
   * The rate follows the times of the updates, so a rebase never reports one of them again. It is
   * limited for each mutation, and in development for each message.
   */
  #threw({ name, at }: Update, cause: unknown): void {
    const message = `Mutation '${name}' threw, and had no effect: ${errorMessage(cause)}`;
    const topic = this.dev && this.#reportedAt.size < REPORTED_MAX ? message : name;
    if (at < (this.#reportedAt.get(topic) ?? -Infinity) + REPORT_PAUSE_MS) return;
    this.#reportedAt.set(topic, at);
    unwatched(() => this.#report?.(new OxbowError('mutation-failed', message, { cause })));
  }

  /** Undefined if the update has nothing to undo. Errors: `bad-inverse`, `undo-unknown`. */
  inverse({ parsed }: LogEntry, deed: Omit<Done, 'parsed'>): Inverse | undefined {
    return findInverse(this.app, { ...deed, parsed, space: this.space ?? '' });
  }

  /** Never throws: an error of `fn` is in the result. */
  observe<R>(reader: Reader, fn: (tx: ReadTx<A>) => R, isShared = false): Observed<R> {
    const was = isRunning;
    isRunning = true;
    try {
      // reason: the app's transactions have a getter for each table that A names
      // (model/rows/tx.ts).
      return observe(this.app, reader, fn as unknown as (tx: TxCore) => R, isShared);
    } finally {
      isRunning = was;
    }
  }
}
