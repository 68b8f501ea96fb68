/**
 * `mirror` runs both directions. Each table has one owner, so the directions never meet, and each
 * has a lock of its own. From the database: forwarder.ts and comparison.ts. To it: write/.
 */
import { mustBeOptions } from '../../api/arguments.js';
import { INSIDES } from '../../api/insides.js';
import type { Replica } from '../../api/replica.js';
import type { Space } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { isLasting, mustBeWithin, untilClosed } from '../backend/backend-space.js';
import { FEEDS } from '../backend/feed/delivery.js';
import { observedFeed } from '../backend/feed/feed.js';
import { LEASE_MS } from '../backend/locks/candidate.js';
import { lead, type Lock } from '../backend/locks/lead.js';
import { LOCK_LOST } from '../backend/rows/tickets.js';
import { Forwarder } from './read/forwarder.js';
import { COMPARE_EVERY_MS, Comparison } from './read/comparison.js';
import { Binding } from './base/binding.js';
import { Database, type Pool } from './base/database.js';
import { FeedWatch } from './write/feed-watch.js';
import { isOutdatedSql, mustBeInstalled, outdated } from './base/install.js';
import { HOME } from './base/mirrored.js';
import {
  entriesOf, MIRROR_OPTIONS, must, mustFitApp, schemaOf, type MirrorOptions,
} from './base/options.js';
import { fingerprintOf, LOOK_MS, repeat, sleep, type Run } from './base/run.js';
import { TableStates } from './read/table-states.js';
import { Trouble } from './base/status.js';
import { oxbowReads } from './write/oxbow-reads.js';

const USAGE = "mirror(replica, pool, { name: 'erp', spaces: 'shop/*', read, write })";
/** Each takes a connection, and the other direction needs some of the ten that `pg` opens. */
const SPACES_AT_ONCE = 4;
/** How often a backend that stands by looks whether it may work. That takes no request. */
const STANDBY_MS = 50;

/**
 * Copies the `read` tables from your database to the devices, and the `write` tables from the
 * devices to your database, until `signal` is aborted. You can call it in any number of processes:
 * one does the work while the others stand by.
 *
 * It never changes your schema, so run the SQL from `mirrorSql(options)` first. Anything that
 * cannot be copied goes to `onReport` and `mirrorStatus` without holding up the rest.
 *
 * Errors: `bad-mirror`, `mirror-not-installed`, `backends-only`, `coordination-missing`,
 * `bad-argument`, `replica-closed`.
 *
 * @example
 * ```ts
 * await mirror(replica, new pg.Pool(), {
 *   name: 'erp',
 *   spaces: 'shop/*',
 *   read: {
 *     product: {
 *       table: 'products',
 *       key: 'id',
 *       space: `'shop/' || shop_id`,
 *       columns: 'name',
 *     },
 *   },
 * });
 * ```
 */
export async function mirror<A extends AppDefinition>(
  replica: Replica<A>, pool: Pool, given: MirrorOptions<NoInfer<A>>,
): Promise<void> {
  mustBeOptions(given, USAGE);
  // reason: the same options, without the names of the app's tables.
  const options = given as MirrorOptions;
  mustKnowOptions('mirror', options, MIRROR_OPTIONS, 'bad-mirror');
  const { name, signal, leaseMs = LEASE_MS, obeysPolicies = false } = options;
  const app = replica?.[INSIDES]?.app;
  must(app !== undefined && typeof pool?.connect === 'function', `it needs a replica and a pool. Write: ${USAGE}`);
  const schema = schemaOf(name);
  mustFitApp(options, app);
  mustBeWithin('leaseMs', leaseMs, 100, COMPARE_EVERY_MS);
  mustBeWithin('compareEveryMs', options.compareEveryMs ?? COMPARE_EVERY_MS, 1, Number.MAX_SAFE_INTEGER);

  const space = await replica.open(HOME + name, { wait: false });
  const end = new AbortController();
  const stop = (): void => end.abort();
  signal?.addEventListener('abort', stop);
  let directions: Promise<void>[] = [];
  try {
    if (signal?.aborted === true) return;
    await untilClosed<A, unknown>(space, (home, resolve, reject) => {
      const database = new Database(
        { pool, clock: home.clock }, schema, leaseMs, obeysPolicies === true);
      const run = { app, options, database, home };
      const installed = untilInstalled(run, end.signal);
      const asked = { leaseMs: Math.min(leaseMs, LEASE_MS), signal: end.signal };
      const binding = new Binding(run, (work) => lead(space, 'database', asked, work)
        .catch((error: unknown) => {
          if (!(error instanceof OxbowError && isLasting(error.code))) throw error;
          reject(error);
        }));
      directions = [
        (until: AbortSignal) => fromDatabase(run, replica, space, until),
        (until: AbortSignal) => toDatabase(run, replica, until),
      ].map((direction) =>
        installed.then(() => whileEntitled({ run, binding }, replica, end.signal, direction)));
      directions.push(installed.then(() => repeat(run, end.signal, () => binding.step())));
      Promise.all(directions).then(resolve, reject);
      return stop;
    });
  } finally {
    signal?.removeEventListener('abort', stop);
    // If one direction has failed, the other one still has to give back its lock.
    await Promise.allSettled(directions);
    space.close();
  }
}

/** Waits while the database is away. Errors: `mirror-not-installed`. */
async function untilInstalled(run: Run, signal: AbortSignal): Promise<void> {
  const answered = new AbortController();
  let refusal: OxbowError | undefined;
  await repeat(run, AbortSignal.any([signal, answered.signal]), async () => {
    const { schema } = run.database;
    await run.database.transaction('any', async (db) => {
      await mustBeInstalled(db, run.options);
      const { rows } = await db.query(`select where ${isOutdatedSql(schema)}`);
      if (rows.length > 0) run.home.report(outdated(schema));
      await db.query(`insert into ${schema}.state (direction) values ('round') on conflict do nothing`);
    }).catch((error: unknown) => {
      if (!(error instanceof OxbowError)) throw error;
      refusal = error;
    });
    answered.abort();
    return 0;
  });
  if (refusal !== undefined) throw refusal;
}

/**
 * Runs a direction, except while the mirror belongs to another database, or the server has a newer
 * version of the app. An outdated backend cannot read migrated spaces, and its locks would keep a
 * newer one from working. The replica itself reports `app-outdated`.
 */
async function whileEntitled<A extends AppDefinition>(
  { run, binding }: { run: Run; binding: Binding }, replica: Replica<A>, signal: AbortSignal,
  direction: (until: AbortSignal) => Promise<void>,
): Promise<void> {
  let serverVersion = run.app.version;
  const mustStandBy = (): boolean => {
    const { links } = replica[INSIDES].page.present.machine;
    const versions = links.flatMap(({ appVersion }) => appVersion ?? []);
    if (versions.length > 0) serverVersion = Math.max(...versions);
    return serverVersion > run.app.version || !binding.isOurs;
  };
  while (!signal.aborted) {
    if (mustStandBy()) {
      await sleep(run.home.clock, STANDBY_MS, signal);
      continue;
    }
    const end = new AbortController();
    const until = AbortSignal.any([signal, end.signal]);
    const watching = repeat(run, until, () => {
      if (mustStandBy()) end.abort();
      return Promise.resolve(LOOK_MS);
    });
    try {
      await direction(until);
      if (!until.aborted) return;
    } finally {
      end.abort();
      await watching;
    }
  }
}

async function fromDatabase<A extends AppDefinition>(
  run: Run, replica: Replica<A>, space: Space<A>, signal: AbortSignal,
): Promise<void> {
  const { read, label } = run.options;
  const { page } = replica[INSIDES];
  const work = async (lock: Lock): Promise<void> => {
    const sources = new TableStates(run);
    const forwarder = new Forwarder(run, lock, sources);
    const comparison = new Comparison(
      { run, sources, forwarder, replica, signal: lock.signal, host: () => page.present });
    // These names are stored in the table `failure`, where a later process clears them.
    await Promise.all(Object.entries({ carrier: forwarder, comparison }).map(([name, part]) =>
      repeat(run, lock.signal, () => part.step(), new Trouble(run.database, 'read', name))));
    comparison.stop();
  };
  const asked = { leaseMs: run.database.leaseMs, signal, ...(label !== undefined && { label }) };
  while (entriesOf(read).length > 0 && !signal.aborted) {
    await lead(space, 'mirror', asked, work).catch((error: unknown) => {
      if (signal.aborted) return;
      if (!(error instanceof OxbowError) || error.code !== LOCK_LOST) throw error;
      run.home.report(error);
    });
  }
}

/**
 * Runs a feed for each fingerprint. A new fingerprint begins a round, which compares all rows with
 * their records. A mirror without `write` needs the feed, too, to learn what operators do.
 */
async function toDatabase<A extends AppDefinition>(
  run: Run, replica: Replica<A>, signal: AbortSignal,
): Promise<void> {
  const { database, home, options: { spaces, write, label } } = run;
  const tables = entriesOf(write);
  // A backend of 0.6 or older keeps no records, so a new round must follow it.
  const described = ['records', tables.map(([name, table]) => [name, table, String(table.row)])];
  /** Returns the fingerprint as soon as it is not `known`, or undefined if `until` aborts first. */
  const otherFingerprint = async (known: string | undefined, until: AbortSignal) => {
    const changed = new AbortController();
    let fingerprint = known;
    await repeat(run, AbortSignal.any([until, changed.signal]), async () => {
      fingerprint = tables.length === 0 ? 'no tables'
        : await fingerprintOf(database, 'write', tables.map(([, { table }]) => table), described);
      if (fingerprint !== known) changed.abort();
      return LOOK_MS;
    });
    return until.aborted ? undefined : fingerprint;
  };
  for (let fingerprint = await otherFingerprint(undefined, signal); fingerprint !== undefined;) {
    const reads = oxbowReads(replica);
    const [watch, end] = [new FeedWatch(run, reads), new AbortController()];
    const next: Promise<string | undefined> =
      otherFingerprint(fingerprint, AbortSignal.any([signal, end.signal]))
        .finally(() => end.abort());
    const watching = repeat(run, end.signal, () => watch.step());
    await observedFeed(replica, {
      name: home.id.slice(FEEDS.length), spaces, revision: fingerprint, atOnce: SPACES_AT_ONCE,
      leaseMs: database.leaseMs, signal: end.signal, ...(label !== undefined && { label }),
      onRestore: (names, call) => watch.beginRound(names, call),
    }, (change, call) => watch.write(change, call), watch)
      .finally(() => {
        end.abort();
        reads.stop();
        return watching;
      });
    fingerprint = await next;
  }
}
