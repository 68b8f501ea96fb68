/**
 * Runs the server on this device for as long as it is the primary. Loading the code, opening the
 * store, starting and stopping all take time, and the wish may change meanwhile. So one step runs
 * at a time, and each is chosen anew from what is wanted then.
 */
import type { Clock } from '../../drivers/clock.js';
import type { Done, Storage } from '../../drivers/storage/storage.js';
import { backoffMs } from '../../protocol/data/backoff.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import type { PrimaryCode, PrimaryServer, PrimaryStore, ServeOptions } from './primary-code.js';

export interface PrimaryRoleParts {
  readonly clock: Clock;
  readonly storage: Storage;
  readonly load: (done: Done<PrimaryCode>) => void;
  /** Undefined: no server shall run. */
  readonly wanted: () => { readonly history: string; readonly secret: string } | undefined;
  readonly options: Omit<ServeOptions, 'secret'>;
  /** The store has another history than the wanted one. Perhaps the wish is outdated. */
  readonly recover: (note: string | undefined, done: (isRecovered: boolean) => void) => void;
  /** See `ServeEvents.ahead`. */
  readonly ahead: (running: RunningPrimary) => void;
  /** `running` or `error` has changed. */
  readonly changed: () => void;
}

export interface OpenedPrimary {
  readonly code: PrimaryCode;
  readonly store: PrimaryStore;
}

export interface RunningPrimary {
  readonly history: string;
  readonly server: PrimaryServer;
  spaces(): readonly SpaceId[];
  sign(text: string): string;
}

interface Loan {
  use(opened: OpenedPrimary, end: () => void): void;
  fail(error: OxbowError): void;
}

/**
 * After a failure. A tab that was the leader tab before also needs a moment to release the store.
 */
const PAUSES = { baseMs: 100, maxMs: 10_000 };

export class PrimaryRole {
  readonly #parts: PrimaryRoleParts;
  readonly #loans: Loan[] = [];
  #opened: OpenedPrimary | undefined;
  #started: RunningPrimary | undefined;
  #isReady = false;
  #isBusy = false;
  #failures = 0;
  /** Set while we wait after a failure. */
  #cancelRetry: (() => void) | undefined;
  /** Why the server does not run, or cannot commit. */
  error: OxbowError | undefined;

  constructor(parts: PrimaryRoleParts) {
    this.#parts = parts;
  }

  /** Undefined unless the server accepts clients. Another object after each start. */
  get running(): RunningPrimary | undefined {
    return this.#isReady ? this.#started : undefined;
  }

  /** Stops the server, and lends its store to `use` until that calls `end`. */
  lend(use: Loan['use'], fail: Loan['fail']): void {
    this.#loans.push({ use, fail });
    this.#endPause();
    this.keepUp();
  }

  /** Call it when `wanted` may have changed. */
  keepUp(): void {
    if (this.#isBusy) return;
    const wanted = this.#parts.wanted();
    const [opened, started, [loan]] = [this.#opened, this.#started, this.#loans];
    if (wanted === undefined) {
      this.#endPause();
      this.error = undefined;
    }
    const isIdle = this.#cancelRetry !== undefined || (loan === undefined && wanted === undefined);
    if (started !== undefined) {
      if (isIdle || loan !== undefined || started.history !== wanted?.history) this.#stop(started);
    } else if (opened === undefined) {
      if (!isIdle) this.#open();
    } else if (isIdle) {
      this.#close(opened);
    } else if (loan !== undefined) {
      this.#loans.shift();
      // The borrower may mend the store. Otherwise the next start finds the fault again.
      this.error = undefined;
      loan.use(opened, this.#step());
    } else if (wanted !== undefined) {
      this.#start(opened, wanted.history, wanted.secret);
    }
  }

  /** Returns the function that ends the step. */
  #step(): () => void {
    this.#isBusy = true;
    return () => {
      this.#isBusy = false;
      this.keepUp();
    };
  }

  #open(): void {
    const end = this.#step();
    const fail = (error: OxbowError): void => {
      for (const loan of this.#loans.splice(0)) loan.fail(error);
      this.#failed(error);
      end();
    };
    this.#parts.load((loaded) => {
      if (!loaded.ok) return fail(loaded.error);
      loaded.value.openStore(this.#parts.options.app, this.#parts.storage, (opened) => {
        if (!opened.ok) return fail(opened.error);
        this.#opened = { code: loaded.value, store: opened.value };
        end();
      });
    });
  }

  #start({ code, store }: OpenedPrimary, history: string, secret: string): void {
    // An empty store would look like a restore, and all replicas would give up their rows.
    if (store.history !== history) {
      const end = this.#step();
      return this.#parts.recover(store.note, (isRecovered) => {
        if (!isRecovered) this.#failed(new OxbowError('primary-lost', 'This device is the primary, but its store no longer has the commits of the group. Let the deputy take over, or call takeOver() here.'));
        end();
      });
    }
    // The server may tell something during the call, or after it was stopped.
    const later = (task: () => void): void => this.#parts.clock.soon(() => {
      if (this.#started?.server !== server) return;
      task();
      this.#parts.changed();
    });
    const server = store.serve({ ...this.#parts.options, secret }, {
      ready: () => later(() => {
        this.#isReady = true;
        this.#failures = 0;
        this.error = undefined;
      }),
      troubled: (error) => later(() => { this.error = error; }),
      grew: () => later(() => undefined),
      ahead: () => later(() => this.#started && this.#parts.ahead(this.#started)),
      failed: (error) => later(() => {
        this.#failed(error);
        this.keepUp();
      }),
    });
    const key = code.keyOf(secret);
    this.#started = { history, server, spaces: () => store.spaces, sign: (text) => key.sign(text) };
  }

  #stop({ server }: RunningPrimary): void {
    const end = this.#step();
    this.#started = undefined;
    this.#isReady = false;
    this.#parts.changed();
    server.stop(end);
  }

  #close({ store }: OpenedPrimary): void {
    const end = this.#step();
    this.#opened = undefined;
    store.close((closed) => {
      if (!closed.ok) this.error ??= closed.error;
      end();
    });
  }

  #failed(error: OxbowError): void {
    this.error = error;
    this.#endPause();
    this.#cancelRetry = this.#parts.clock.after(backoffMs(PAUSES, this.#failures++), () => {
      this.#cancelRetry = undefined;
      this.keepUp();
    });
    this.#parts.clock.soon(this.#parts.changed);
  }

  #endPause(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
  }
}
