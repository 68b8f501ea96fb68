/**
 * The backends run one feed, whose handler keeps a copy of the clients' spaces in a database that
 * never fails. While the faults last, the handler also throws and hangs. Each backend also watches
 * heads by itself, and asks for marks, because a later commit would hide a head that was lost.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { AnyChange } from '../../../../packages/sdk/src/features/backend/feed/change.js';
import type { Abort } from '../../../../packages/sdk/src/features/backend/feed/delivery.js';
import { Feeder } from '../../../../packages/sdk/src/features/backend/feed/feeder.js';
import type { Lease } from '../../../../packages/sdk/src/features/backend/locks/candidate.js';
import { HeadWatch } from '../../../../packages/sdk/src/features/heads/head-watch.js';
import { keyText } from '../../../../packages/sdk/src/model/index.js';
import { canonical, migratedRows, rowsAfter, Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { truthOf } from '../setting.js';
import type { BackendApp } from './app.js';
import { HIDDEN } from './draw.js';
import type { Role, RoleParts } from './role.js';
import type { SimBackend } from './sim-backend.js';

const MARK_EVERY_MS = 250;
const NEW_WATCH = 0.3;
const EQUAL = "the feed's copy is equal to the spaces";

interface Copy {
  /** By table and key. */
  readonly rows: Map<string, unknown>;
  /** The highest commit that the rows have had. While commits come again, they are a mixture. */
  csn: number;
}

const textOf = (rows: Iterable<readonly [string, unknown]>): string =>
  canonical([...rows].sort(([a], [b]) => (a < b ? -1 : 1)));

export class FeedRole implements Role {
  readonly #parts: RoleParts;
  readonly #feeders = new Map<SimBackend, Feeder>();
  readonly #watches = new Map<SimBackend, HeadWatch>();
  readonly #copies = new Map<string, Copy>();
  /** The lease with the highest token that has written to the copy. */
  #fence: Lease | undefined;
  #hasMarked = false;
  #isStopped = false;

  constructor(parts: RoleParts) {
    const { turmoil, backends, random } = parts;
    this.#parts = parts;
    turmoil.every(2_000, () =>
      random.pick(backends).mutate('feeds/copy', 'post', { id: random.uuid(), to: [HIDDEN] }));
  }

  started(backend: SimBackend): void {
    const { host } = backend;
    if (host === undefined) return;
    this.#watches.delete(backend);
    this.#markSoon(backend);
    backend.open('feeds/copy', (space) => this.#feeders.set(backend, new Feeder({
      space, host: () => host, pattern: '*', atOnce: 2, timeoutMs: 1_000,
      leaseMs: this.#parts.swarm.leaseMs,
      failed: (error) => { throw new Violation('a backend may run a feed', error.message); },
      handlers: {
        change: (change, lease, done) => this.#write(backend, lease, () => this.#apply(change, backend), done),
        restore: (names, lease, done) => this.#write(backend, lease, () => {
          for (const name of this.#copies.keys()) if (!names.includes(name)) this.#copies.delete(name);
        }, done),
      },
    })));
  }

  // The copy.

  #write({ process }: SimBackend, lease: Lease, write: () => void, done: (error?: OxbowError) => void): Abort {
    const { random, turmoil } = this.#parts;
    const fate = turmoil.isOn && random.chance(0.2) ? random.pick(['throws', 'throws late', 'hangs']) : 'works';
    return process.clock.after(random.exponential(20), () => {
      if (fate === 'hangs') return;
      const isFenced = !lease.isHeld || (this.#fence?.isHeld === true && this.#fence.token > lease.token);
      if (!isFenced && fate !== 'throws') {
        this.#fence = lease;
        write();
      }
      done(isFenced || fate !== 'works' ? new OxbowError('feed-failed', 'It threw.') : undefined);
    });
  }

  #apply(change: AnyChange, { app }: SimBackend): void {
    const { setting } = this.#parts;
    const { space, csn } = change;
    setting.world.trace(`the copy gets ${change.kind} of ${space} up to ${csn}`);
    if (!setting.swarm.spaces.includes(space)) return;
    const known = change.kind === 'commits' ? this.#copies.get(space) : undefined;
    const copy = known ?? { rows: new Map(), csn };
    const writes = change.kind === 'rows' ? change.rows : change.commits.flatMap(({ writes }) => writes);
    for (const { table, key, row } of writes) {
      if (row === null) copy.rows.delete(`${table} ${keyText(key)}`);
      else copy.rows.set(`${table} ${keyText(key)}`, row);
    }
    copy.csn = Math.max(copy.csn, csn);
    this.#copies.set(space, copy);
    if (csn === copy.csn && setting.swarm.restore === undefined && !this.#isEqual(space, app, csn)) {
      throw new Violation(EQUAL, `not ${space} at commit ${csn}`);
    }
  }

  /** A handler gets the tables of its own app, in the form of its own version. */
  #isEqual(space: string, app: BackendApp, csn = Infinity): boolean {
    const committed = rowsAfter(truthOf(this.#parts.setting, space).entries.slice(0, csn));
    const tables = app.version === 2 ? migratedRows(committed) : committed;
    const rows = Object.entries(tables).filter(([table]) => app.shapes.has(table))
      .flatMap(([table, all]) => all.map(([key, row]) => [`${table} ${key}`, row] as const));
    return textOf(rows) === textOf(this.#copies.get(space)?.rows ?? []);
  }

  // Heads and marks.

  #markSoon(backend: SimBackend): void {
    const { setting, random, turmoil } = this.#parts;
    const { host, process: { clock } } = backend;
    clock.after(random.exponential(MARK_EVERY_MS), () => {
      if (host === undefined || this.#isStopped) return;
      const known = this.#watches.get(backend);
      const isKept = known !== undefined && !random.chance(NEW_WATCH);
      if (!isKept) known?.stop();
      const watch = isKept ? known : new HeadWatch({ host: () => host, clock }, '*');
      this.#watches.set(backend, watch);
      const chosen = this.#readable.map((space) => [space, truthOf(setting, space).entries.length] as const);
      const isCalm = !turmoil.isOn;
      watch.mark(undefined, (mark) => {
        if (mark instanceof OxbowError) throw new Violation('a mark is reached', mark.message);
        this.#hasMarked ||= isCalm;
        this.#checkHeads(watch, chosen.filter(([space]) => !mark.held.includes(spaceId(space))));
        this.#markSoon(backend);
      });
    });
  }

  #checkHeads({ heads }: HeadWatch, chosen: readonly (readonly [string, number])[]): void {
    if (heads.has(spaceId(HIDDEN))) throw new Violation('heads name only readable spaces', HIDDEN);
    if (this.#parts.setting.swarm.restore !== undefined) return;
    for (const [space, csn] of chosen) {
      const head = heads.get(spaceId(space)) ?? 0;
      if (head < csn) throw new Violation('a mark comes after all earlier heads', `${space} has ${head}, not ${csn}`);
    }
  }

  // The end.

  get #readable(): readonly string[] {
    const { swarm, rights } = this.#parts.setting;
    return swarm.spaces.filter((space) => space !== rights.keptFromFeed);
  }

  get #unequal(): readonly string[] {
    const { backends } = this.#parts;
    return this.#readable.filter((space) => !backends.every(({ app }) => this.#isEqual(space, app)));
  }

  isServed(): boolean {
    const { setting: { rights }, backends } = this.#parts;
    if (!this.#hasMarked || this.#unequal.length > 0) return false;
    if (rights.keptFromFeed === undefined) return true;
    // Only the replica connects again. The feed's reader keeps its link, with the older token.
    rights.keptFromFeed = undefined;
    for (const { host } of backends) {
      host?.goOffline();
      host?.goOnline();
    }
    return false;
  }

  stop(): void {
    this.#isStopped = true;
    for (const feeder of this.#feeders.values()) feeder.stop(() => undefined);
    for (const watch of this.#watches.values()) watch.stop();
  }

  check(): void {
    // The copy was equal when the backends stopped. Clients may have committed more since.
  }

  get state(): string {
    return `the feed's copy differs in [${this.#unequal.join(', ')}], a mark was ${this.#hasMarked ? '' : 'not '}reached`;
  }
}
