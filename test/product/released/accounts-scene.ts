/** What the tests of the data of accounts-app.ts share: a folder, the date, and clients. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { expect, onTestFinished } from 'vitest';
import { accounts } from './accounts-app.js';
import type { Times } from './accounts-servers.js';
import { builds, LAST_RELEASE, pathIn, releasedSdk } from './builds.js';
import { unpackFolder } from './packed-folder.js';
import { ACCOUNTS, type Bank } from './payments.js';

export const WAIT = { timeout: 60_000, interval: 50 };

/** The released builds that have stored this file. */
export const buildsWith = (file: string): string[] =>
  builds.filter((name) => existsSync(pathIn(name, file)));

/** The released builds that can write to several spaces. */
export const buildsWithAccounts = buildsWith('accounts.json');

export interface ClientOptions {
  /** True: the SDK of the last release. Default: today's. */
  readonly isReleased?: boolean;
  /** The folder of the store. Default: a store in memory. */
  readonly store?: string;
  /** The file with the keys of `peers()`. Default: a replica without peers. */
  readonly keys?: string;
  readonly user?: string;
  readonly offline?: boolean;
}

/** Make one in each test. It closes everything when the test ends, the last one first. */
export class Scene {
  readonly folder = mkdtempSync(join(tmpdir(), 'oxbow-released-'));
  readonly times: Times;
  readonly #build: string;
  readonly #ends: (() => unknown)[] = [];

  /** `dated` is the stored file that says when the data was written. */
  constructor(build = LAST_RELEASE, dated = 'accounts.json') {
    this.#build = build;
    this.times = JSON.parse(readFileSync(this.stored(dated), 'utf8')) as Times;
    onTestFinished(async () => {
      for (const end of this.#ends.reverse()) await end();
      rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
    });
  }

  /**
   * Sets the date of this process to an hour after the data was written. At the real date, ids of
   * `transact` and certificates would have ended.
   */
  soonAfter(): this {
    return this.after(3_600_000);
  }

  /** Sets the date of this process to so long after the data was written. */
  after(ms: number): this {
    const real = Date.now;
    const shiftMs = this.times.writtenAt + ms - real();
    Date.now = () => real() + shiftMs;
    this.atEnd(() => (Date.now = real));
    return this;
  }

  stored(name: string): string {
    return pathIn(this.#build, name);
  }

  /** Returns the folder with the contents. */
  unpack(name: string): string {
    unpackFolder(this.stored(name), join(this.folder, name));
    return join(this.folder, name);
  }

  atEnd(end: () => unknown): void {
    this.#ends.push(end);
  }

  async running<T extends { close(options?: object): Promise<unknown> }>(starting: Promise<T>): Promise<T> {
    const one = await starting;
    this.atEnd(() => ('goOffline' in one ? one.close({ discard: true }) : one.close()));
    return one;
  }

  async client(urls: readonly string[], options: ClientOptions = {}): Promise<Bank> {
    const { isReleased = false, store, keys, user = 'ann', offline = false } = options;
    const today = { ...sdk, peers, accounts };
    const of = isReleased ? await releasedSdk<typeof today>() : today;
    return this.running(of.openReplica({
      app: of.accounts, storage: store === undefined ? of.memory() : of.file(store), offline, fallbackToMemory: false,
      sync: [
        of.server(urls, { token: `dev:${user}` }),
        ...(keys === undefined ? [] : [of.peers({ keys: of.keysFile(keys) })]),
      ],
    }));
  }
}

/** Resolves when all updates of the replica have an outcome. None of them may be rejected. */
export async function settled(bank: Bank): Promise<void> {
  const spaces = await Promise.all(ACCOUNTS.map((name) => bank.open(name)));
  bank.goOnline();
  await expect.poll(() => spaces.flatMap((space) => space.pending().map(({ args }) => args)), WAIT).toEqual([]);
  expect(spaces.flatMap((space) => space.conflicts.map(({ args }) => args))).toEqual([]);
}
