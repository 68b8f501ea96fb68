/**
 * Shows a real replica to the check "a confirmed result stays" while a restore takes its commits
 * away, to see which losses the check excuses.
 */
import { describe, expect, test } from 'vitest';
import type { CommitEntry, Update } from '@oxbow/sdk/internal';
import type { Receipt } from '../../../packages/sdk/src/replica/log/receipt.js';
import { OneSpace } from '../../../packages/sdk/src/replica/testing/one-space.js';
import { Primary } from '../../../packages/sdk/src/replica/testing/primary.js';
import { shelfApp } from '../../../packages/sdk/src/replica/testing/shelf-app.js';
import { emptyCoverage } from './checks/coverage.js';
import { ShownChecks, STAYS } from './checks/shown.js';
import { countIn } from './clients/open-space.js';

class Laptop {
  readonly one = new OneSpace(shelfApp);
  #user = 'ann';
  readonly #sent: Update[] = [];
  readonly server = new Primary(shelfApp, 'h', { user: () => this.#user });
  readonly checks = new ShownChecks();
  readonly receipts = new Set<Receipt>();

  get #screen() {
    return { device: 'laptop', space: 'shelves', replica: this.one.space, commits: this.server.entries };
  }

  /** The server commits a new update, but the laptop does not hear of that yet. */
  put(id: string, { isDiskFull = false } = {}): void {
    const receipt = this.one.mutate('put', { id, shelf: id, rank: 0 });
    this.checks.wrote(this.#screen, receipt);
    this.receipts.add(receipt);
    if (isDiskFull) this.one.space.stages.releaseUnsaved();
    else this.one.write();
    this.one.endTurn();
    this.server.receive(this.one.space.tentative);
    this.#sent.push(...this.one.space.tentative);
    this.server.commit(0);
  }

  /** Somebody else brings the lost updates back, so they write other rows than before. */
  bringBack(): void {
    this.#user = 'bob';
    this.server.receive(this.#sent);
    while (this.server.commit(0));
  }

  receiveCommits(): void {
    this.one.commit(...this.server.entries.slice(this.one.space.csn));
    this.checks.look(this.#screen);
  }

  /** The replica has opened the space without the app, so nobody is shown these commits. */
  receiveUnseen(): void {
    this.one.commit(...this.server.entries.slice(this.one.space.csn));
  }

  /** Another tab starts with these commits, because the disk has nothing newer yet. */
  openTabWith(commits: readonly CommitEntry[]): void {
    const tab = new OneSpace(shelfApp);
    tab.commit(...commits);
    this.checks.look({ ...this.#screen, replica: tab.space, commits });
  }

  /** Like the rows in a bundle, these do not tell the outcomes of the updates that they include. */
  receiveRows(): void {
    this.one.space.receiveBase(this.server.base());
    this.checks.look(this.#screen);
  }

  /** Restores the server to an empty backup, and returns the number of losses that are reported. */
  restore(): number {
    this.server.rollBack(0, 'restored');
    this.receiveRows();
    return this.one.errors.reduce((sum, { message }) => sum + countIn(message), 0);
  }

  /** Whatever the laptop has not written yet is lost. */
  restart(): void {
    this.checks.crashed('laptop');
    this.one.restart();
    this.checks.look(this.#screen);
  }

  check() {
    const coverage = emptyCoverage();
    this.checks.check('shelves', this.server.entries, coverage);
    return coverage[STAYS];
  }
}

describe('a lost update that is newer than a commit which its device keeps', () => {
  function withUnknownOutcome(): Laptop {
    const laptop = new Laptop();
    laptop.put('kept');
    laptop.receiveCommits();
    laptop.put('skipped');
    laptop.receiveRows();
    return laptop;
  }

  test('is excused if it was listed with an unknown outcome, and its loss was counted', () => {
    const laptop = withUnknownOutcome();
    const reported = laptop.restore();
    expect(reported).toBe(1);
    expect(laptop.one.space.conflicts()).toMatchObject([
      { args: { id: 'kept' }, outcome: { kind: 'rolled-back' } },
      { args: { id: 'skipped' }, outcome: { kind: 'unknown' } },
    ]);
    laptop.checks.counted('laptop', reported);
    const { examined, excused } = laptop.check();
    expect(examined).toBe(1);
    expect(Object.values(excused)).toEqual([1]);
  });

  test('is still excused if it comes back with another result after it was counted', () => {
    const laptop = withUnknownOutcome();
    laptop.checks.counted('laptop', laptop.restore());
    laptop.bringBack();
    expect(Object.values(laptop.check().excused)).toEqual([1]);
  });

  test('is not excused by a count if it was back before the device saw the new history', () => {
    const laptop = new Laptop();
    laptop.put('skipped');
    laptop.receiveRows();
    laptop.server.rollBack(0, 'restored');
    laptop.bringBack();
    laptop.receiveRows();
    laptop.checks.counted('laptop', 1);
    expect(() => laptop.check()).toThrow(/put me\/1 .*"ann".*, and is .*"bob"/);
  });

  test('is not excused by its unknown outcome alone', () => {
    const laptop = withUnknownOutcome();
    laptop.restore();
    expect(() => laptop.check()).toThrow(/put me\/2 .* is missing/);
  });

  test('is not excused by the count alone', () => {
    const laptop = new Laptop();
    laptop.put('kept');
    laptop.put('dropped');
    laptop.receiveCommits();
    const { kept } = laptop.one.space.insides.state;
    const oldest = kept.entries().slice(0, 1);
    kept.dropBefore();
    kept.older = oldest;
    laptop.checks.counted('laptop', laptop.restore());
    expect(() => laptop.check()).toThrow(/put me\/2 .* is missing/);
  });
});

describe('a confirmed update that a restore takes away while its device is down', () => {
  function withCommit(): Laptop {
    const laptop = new Laptop();
    laptop.put('new');
    laptop.receiveCommits();
    return laptop;
  }

  test('counts as pending again if the device has stored no history at all', () => {
    const laptop = withCommit();
    laptop.server.rollBack(0, 'restored');
    laptop.restart();
    expect(laptop.one.space.pending()).toHaveLength(1);
    expect(laptop.check().examined).toBe(0);
  });

  test('must be reported if it was saved, although the device starts again without it', () => {
    const laptop = withCommit();
    laptop.server.rollBack(0, 'restored');
    laptop.checks.crashed('laptop');
    laptop.openTabWith([]);
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });

  test('must be reported if it was saved, although its page is discarded', () => {
    const laptop = withCommit();
    laptop.server.rollBack(0, 'restored');
    laptop.openTabWith([]);
    laptop.checks.pageCrashed(laptop.receipts);
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });

  test('must be reported if the device has stored its commit', () => {
    const laptop = withCommit();
    laptop.one.write();
    laptop.server.rollBack(0, 'restored');
    laptop.restart();
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });
});

describe('a confirmed update that was sent unsaved, and that a restore takes away', () => {
  function withFullDisk(): Laptop {
    const laptop = new Laptop();
    laptop.put('new', { isDiskFull: true });
    laptop.receiveCommits();
    return laptop;
  }

  test('need not be reported if its device has crashed without storing anything of it', () => {
    const laptop = withFullDisk();
    laptop.server.rollBack(0, 'restored');
    laptop.restart();
    expect(laptop.one.space.pending()).toEqual([]);
    expect(laptop.check().examined).toBe(0);
  });

  test('must be reported if the device has stored its commit before the crash', () => {
    const laptop = withFullDisk();
    laptop.one.write();
    laptop.server.rollBack(0, 'restored');
    laptop.restart();
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });

  test('need not be reported if its page is discarded after the next has started without it', () => {
    const laptop = withFullDisk();
    laptop.server.rollBack(0, 'restored');
    laptop.openTabWith([]);
    laptop.checks.pageCrashed(laptop.receipts);
    expect(laptop.check().examined).toBe(0);
  });

  test('need not be reported if its page crashes before the next starts without it', () => {
    const laptop = withFullDisk();
    laptop.server.rollBack(0, 'restored');
    laptop.checks.pageCrashed(laptop.receipts);
    laptop.openTabWith([]);
    expect(laptop.check().examined).toBe(0);
  });

  test('must be reported if a later page has shown its commit before its own is discarded', () => {
    const laptop = withFullDisk();
    laptop.openTabWith([]);
    laptop.one.write();
    laptop.one.restart();
    laptop.receiveCommits();
    laptop.checks.pageCrashed(laptop.receipts);
    laptop.server.rollBack(0, 'restored');
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });

  test('must be reported if only another page is discarded', () => {
    const laptop = withFullDisk();
    laptop.server.rollBack(0, 'restored');
    laptop.openTabWith([]);
    laptop.checks.pageCrashed(new Set());
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });

  test('must be reported if its author still runs, although another tab starts without it', () => {
    const laptop = withFullDisk();
    laptop.server.rollBack(0, 'restored');
    laptop.openTabWith([]);
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });
});

describe('a lost commit that a tab first shows after its conflict was listed', () => {
  test('is accepted if that conflict reports its loss', () => {
    const laptop = new Laptop();
    laptop.put('unseen');
    laptop.receiveUnseen();
    const lost = [...laptop.server.entries];
    laptop.restore();
    laptop.openTabWith(lost);
    expect(laptop.check()).toEqual({ examined: 1, excused: {} });
  });

  test('is not excused by a conflict that only calls its outcome unknown', () => {
    const laptop = new Laptop();
    laptop.put('skipped');
    laptop.one.space.receiveBase(laptop.server.base());
    const lost = [...laptop.server.entries];
    laptop.restore();
    laptop.openTabWith(lost);
    expect(laptop.one.space.conflicts()).toMatchObject([{ outcome: { kind: 'unknown' } }]);
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });

  test('is not excused by the loss of another commit of the same update', () => {
    const laptop = new Laptop();
    laptop.put('twice');
    laptop.receiveUnseen();
    const later = laptop.server.entries.map((entry) => ({ ...entry, at: entry.at + 1 }));
    laptop.restore();
    laptop.openTabWith(later);
    expect(() => laptop.check()).toThrow(/put me\/1 .* is missing/);
  });
});
