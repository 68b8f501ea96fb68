/**
 * The database in which a device keeps the commits while it is the primary. Only one page can have
 * it open. The checks read each transaction as it reaches the disk, because a primary that crashes
 * just then never hears of its last commits.
 *
 * A power failure may take back commits that the disk had reported as saved. A primary survives
 * that only if it meets a device that is ahead before it uses their numbers again. If it does not,
 * the database is deleted, so that the run goes on with a fault that Oxbow promises to survive.
 */
import { decodeEntry, OxbowError, type CommitEntry } from '@oxbow/sdk/internal';
import type { Done, Storage, Store, StoreOp } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import {
  HEAD_PREFIX, PLACE_KEY, rangeOf, readSpace, type Place,
} from '../../../../packages/server/src/in-page/engine/page-records.js';
import type { SpaceHead, StoredSpace } from '../../../../packages/server/src/space/store/state-store.js';
import { spaceId } from '../clients/open-space.js';
import { ProgramDisk } from '../clients/program-disk.js';
import type { Setting } from '../setting.js';
import { Process } from '../world/world.js';
import type { Serverless } from './draw.js';
import type { Histories } from './histories.js';

const COMMIT_KEY = /^\/([^\0]+)\0e(\d+)$/;

interface Holder {
  readonly page: Process;
  store?: Store;
  /** The browser has taken the database from the page. */
  isTaken?: true;
}

export class PrimaryDisk {
  readonly disk: ProgramDisk;
  readonly #device: string;
  readonly #histories: Histories;
  /** Carries out the transactions. It ends with the page that has the database. */
  readonly #driver: Process;
  #holder: Holder | undefined;
  /** Fails the calls that have no answer yet. */
  readonly #running = new Set<() => void>();
  #history: string | undefined;

  constructor(device: string, { world, seeds, swarm }: Setting, { broken }: Serverless, histories: Histories) {
    this.#device = device;
    this.#histories = histories;
    this.#driver = new Process(world, `the database of ${device}`, 0);
    this.#driver.start();
    this.disk = new ProgramDisk(world, this.#driver, {
      random: seeds.fork(`database of ${device}`), faults: { ...swarm.programs.disk, broken },
    });
    this.disk.onApplied = (ops) => this.#read(ops);
  }

  storageFor(page: Process): Storage {
    return {
      open: (done) => {
        if (this.#holder !== undefined) return page.clock.soon(() => done({ ok: false, error: inUse() }));
        const holder: Holder = this.#holder = { page };
        /** A page that has lost the database gets an error for each call, also for running ones. */
        const call = <T>(start: (done: Done<T>) => void, answer: Done<T>): void => {
          const fail = page.bound(() => answer({ ok: false, error: inUse() }));
          if (holder.isTaken) return page.clock.soon(fail);
          this.#running.add(fail);
          const tell = page.bound(answer);
          start((result) => {
            this.#running.delete(fail);
            tell(result);
          });
        };
        call<Store>((opened) => this.disk.open(opened), (opened) => {
          if (!opened.ok) return done(opened);
          const { value: store } = opened;
          done({
            ok: true,
            value: holder.store = {
              kind: store.kind, fresh: false,
              read: (collection, range, read) => call((end) => store.read(collection, range, end), read),
              write: (ops, written) => {
                if (!holder.isTaken && this.#wouldFork(ops)) this.#delete(page);
                call((end) => store.write(ops, end), written);
              },
              close: (closed) => call<void>((end) => store.close((result) => {
                this.#holder = undefined;
                end(result);
              }), closed),
            },
          });
        });
      },
    };
  }

  /** The page has crashed, or the user has left it. The browser takes the database from it. */
  takeFrom(page: Process): void {
    const holder = this.#holder;
    if (holder?.page !== page) return;
    this.#holder = undefined;
    holder.isTaken = true;
    this.#driver.crash();
    this.disk.crash();
    this.#driver.start();
    for (const fail of [...this.#running]) page.clock.soon(fail);
    this.#running.clear();
    page.clock.soon(() => holder.store?.onLost?.(inUse()));
  }

  /** Call this after `takeFrom`. */
  losePower(): void {
    this.disk.losePower();
    this.#history = this.#place?.history;
    if (this.#history === undefined) return;
    this.#histories.shortened(this.#history, (space) => this.#stored(space)?.head.csn ?? 0);
  }

  #wouldFork(ops: readonly StoreOp[]): boolean {
    const history = this.#history;
    const place = ops.find(({ key }) => key === PLACE_KEY);
    // reason: see the table in page-records.ts.
    if (history === undefined || place?.kind !== 'put' || (JSON.parse(place.value) as Place).history !== history) return false;
    return ops.some(({ kind, key }) => {
      const [, space, csn] = COMMIT_KEY.exec(key) ?? [];
      return kind === 'put' && space !== undefined && this.#histories.wouldFork(history, space, Number(csn));
    });
  }

  #delete(page: Process): void {
    this.takeFrom(page);
    this.disk.delete();
    this.#history = undefined;
  }

  #read(ops: readonly StoreOp[]): void {
    const history = this.#place?.history;
    if (history === undefined) return;
    if (history !== this.#history) {
      this.#history = history;
      return this.#histories.begun(this.#device, history, (space) => this.#stored(space));
    }
    for (const op of ops) {
      const [, space] = COMMIT_KEY.exec(op.key) ?? [];
      if (op.kind === 'put' && space !== undefined) {
        this.#histories.committed(this.#device, history, space, decodeEntry(op.value));
      }
    }
  }

  #record(key: string): unknown {
    const [[, text] = []] = this.disk.read('entries', { from: key, to: `${key}\0` });
    return text === undefined ? undefined : JSON.parse(text);
  }

  get #place(): Place | undefined {
    // reason: see the table in page-records.ts.
    return this.#record(PLACE_KEY) as Place | undefined;
  }

  #stored(space: string): StoredSpace<CommitEntry> | undefined {
    // reason: as above.
    const head = this.#record(HEAD_PREFIX + space) as SpaceHead | undefined;
    return head && readSpace(spaceId(space), head, this.disk.read('entries', rangeOf(spaceId(space))));
  }
}

const inUse = (): OxbowError => new OxbowError('store-in-use', 'Another page has the database.');
