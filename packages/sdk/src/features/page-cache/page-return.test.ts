/** Pages that the user leaves by a link and comes back to. */
import 'fake-indexeddb/auto';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Storage } from '../../drivers/storage/storage.js';
import { indexedDb } from '../../drivers/storage/storage-indexeddb.js';
import { memory } from '../../drivers/storage/storage-memory.js';
import { systemClock } from '../../drivers/system-clock.js';
import { FakeBrowser, type FakePage } from '../../drivers/testing/fake-browser.js';
import { unreliable, type LastWrite } from '../../drivers/testing/unreliable.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import { OxbowError } from '../../protocol/index.js';
import { unsavedLeaveMs } from '../../protocol/data/limits.js';
import { pageEndsKey } from '../../replica/disk/store-keys.js';
import { shelfApp as app } from '../../replica/testing/shelf-app.js';
import type { Replica } from '../../api/replica.js';
import type { Space } from '../../api/space.js';
import { destroyStorage } from '../tabs/destroy-storage.js';
import { openReplica } from '../../open-replica.js';
import { tabs } from '../tabs/tabs.js';
import { TestServer } from '../../host/testing/test-server.js';

const item = (id: string) => ({ id, shelf: 'a', rank: 1 });

afterEach(() => vi.unstubAllGlobals());

/** The machine may be busy. */
const WAIT = { timeout: 10_000 };

interface Page {
  readonly page: FakePage;
  readonly replica: Replica<typeof app>;
  readonly room: Space<typeof app>;
  items(): string[];
}

let stores = 0;

/** A browser with one store, and a server. `over` may change how the store behaves. */
function scene(isShared: boolean, over = (storage: Storage): Storage => storage) {
  const browser = new FakeBrowser();
  const server = new TestServer(app);
  const name = `returning-${++stores}`;
  const reports: string[] = [];
  const messages: string[] = [];
  const begin = () => {
    const page = browser.open();
    const link = memoryTransport({ clock: systemClock, accept: server.accept });
    const replica = openReplica({
      app, storage: over(indexedDb(name)), offline: true, sync: isShared ? [link, tabs()] : [link],
      onReport({ code, message }) {
        reports.push(code);
        messages.push(message);
      },
    });
    return { page, replica };
  };
  const open = async (): Promise<Page> => {
    const { page, replica: opening } = begin();
    const replica = await opening;
    const room = await replica.open('room');
    const items = (): string[] => room.query((tx) => tx.item.all().map(({ id }) => id));
    return { page, replica, room, items };
  };
  /** The page learns that its updates are settled, but not which outcomes they had. */
  const settleAll = async ({ replica, room }: Page) => {
    const served = server.space('room');
    const csn = served.primary.csn + room.pending().length;
    served.isTelling = false;
    replica.goOnline();
    await vi.waitFor(() => expect(served.primary.csn).toBe(csn), WAIT);
    served.keptFrom = csn;
    served.isTelling = true;
    server.commit('room');
    await vi.waitFor(() => expect(room.pending().length).toBe(0), WAIT);
  };
  /** The user comes back to the page, and everything that it has written is sent. */
  const comeBack = async ({ page, replica, room }: Page) => {
    page.comeBack();
    replica.goOnline();
    await vi.waitFor(() => expect(room.pending().length).toBe(0), WAIT);
  };
  return { browser, server, name, reports, messages, begin, open, settleAll, comeBack };
}

/** Overwrites a record of a store that no page has open. */
const damage = (name: string, key: string) => new Promise<void>((resolve, reject) => {
  indexedDb(name, { waitForLock: true }).open((opened) => {
    if (!opened.ok) return reject(opened.error);
    const store = opened.value;
    store.write([{ kind: 'put', collection: 'meta', key, value: 'damaged' }], (written) => {
      store.close(() => (written.ok ? resolve() : reject(written.error)));
    });
  });
});

/** Writes an update, and waits until it is on disk. */
const save = ({ room }: Page, id: string) => room.mutate.put(item(id)).until('saved');

describe.each([['with tabs()', true], ['without tabs()', false]])('a page %s', (_with, isShared) => {

  it('that is left during a first download still waits for it when the user comes back', async () => {
    const { server, open } = scene(isShared);
    const { page, replica } = await open();
    const sync = [memoryTransport({ clock: systemClock, accept: server.accept })];
    const author = await openReplica({ app, storage: memory(), sync });
    await (await author.open('hall')).mutate.put(item('x')).until('decided');
    await author.close({ discard: true });
    server.heard.length = 0;
    server.electing.add('hall');
    replica.goOnline();
    const found = replica.open('hall').then((hall) => hall.query((tx) => tx.item.has('x')));
    await vi.waitFor(() => expect(server.heard).toContainEqual(expect.objectContaining({ space: 'hall' })), WAIT);
    await page.leave();
    server.electing.clear();
    page.comeBack();
    expect(await found).toBe(true);
    await replica.close({ discard: true });
  });

  it('shows what another page has saved when the user comes back, and no two updates get the same id', async () => {
    const { open, server, reports } = scene(isShared);
    const first = await open();
    const live = first.room.live((tx) => tx.item.all().length);
    const told = vi.fn();
    live.subscribe(told);
    const before = first.room.mutate.put(item('before'));
    await before.until('saved');
    await first.page.leave();

    const second = await open();
    const between = second.room.mutate.put(item('between'));
    await between.until('saved');
    await second.page.leave();

    first.page.comeBack();
    await vi.waitFor(() => expect(first.items()).toEqual(['before', 'between']), WAIT);
    expect([live.get(), told.mock.calls.length]).toEqual([2, 2]);
    const after = first.room.mutate.put(item('after'));
    await after.until('saved');
    first.replica.goOnline();
    await Promise.all([before, after].map((receipt) => receipt.until('decided')));
    const ids = [before, between, after].map(({ id }) => `${id.replica}/${id.seq}`);
    expect(new Set(ids).size).toBe(3);
    expect(server.space('room').primary.csn).toBe(3);
    expect([first.items().length, first.replica.health.storage.status, reports]).toEqual([3, 'ok', []]);
    await first.replica.close({ discard: true });
  });

  it('holds no lock and writes nothing while it is in the cache, and saves its new updates when it is back', async () => {
    const { browser, open } = scene(isShared);
    const first = await open();
    // One update is written while the user leaves the page, another one after that.
    const last = first.room.mutate.put(item('last'));
    await first.page.leave();
    const late = first.room.mutate.put(item('late'));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(browser.held).toEqual([]);
    const second = await open();
    expect(second.items()).toEqual(['last']);
    await second.replica.close({ discard: true });

    first.page.comeBack();
    await Promise.all([last, late].map((receipt) => receipt.until('saved')));
    expect(first.items()).toEqual(['last', 'late']);
    await first.replica.close({ discard: true });
  });

  it("keeps an update that it made while away, although another page's has the same number, name and time", async () => {
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
    onTestFinished(() => now.mockRestore());
    const { open } = scene(isShared);
    const first = await open();
    await first.page.leave();
    const late = first.room.mutate.put(item('late'));
    const second = await open();
    await save(second, 'other');
    await second.replica.close({ discard: true });

    first.page.comeBack();
    await late.until('saved');
    expect(first.items()).toEqual(['late', 'other']);
    await first.replica.close({ discard: true });
  });

  it('can be left again before it has opened its store', async () => {
    const { open } = scene(isShared);
    const first = await open();
    await first.room.mutate.put(item('x')).until('saved');
    for (let times = 0; times < 3; times++) {
      await first.page.leave();
      first.page.comeBack();
      for (let turns = 0; turns < 10 * times; turns++) await Promise.resolve();
    }
    const other = await first.replica.open('other');
    await other.mutate.put(item('y')).until('saved');
    await first.room.mutate.put(item('z')).until('saved');
    await first.replica.close({ discard: true });
    const next = await open();
    expect(next.items()).toEqual(['x', 'z']);
    await next.replica.close({ discard: true });
  });

  it('finishes opening when the user comes back, if they left it meanwhile', async () => {
    const { begin } = scene(isShared);
    const { page, replica: opening } = begin();
    await Promise.resolve();
    await page.leave();
    page.comeBack();
    const replica = await opening;
    const room = await replica.open('room');
    await room.mutate.put(item('x')).until('saved');
    await replica.close({ discard: true });
  });
});

describe.each([['with tabs()', true], ['without tabs()', false]])('a page %s that was left during its last write', (_with, isShared) => {
  /** The first page is left while it writes `left`. */
  async function leftWhileWriting(fate: LastWrite) {
    let present: LastWrite | undefined;
    const browser = scene(isShared, (storage) => unreliable(storage, () => present));
    const leaveWhileWriting = async (page: Page, id: string) => {
      present = fate;
      const receipt = page.room.mutate.put(item(id));
      await page.page.leave();
      present = undefined;
      return receipt;
    };
    const first = await browser.open();
    await save(first, 'saved');
    const left = await leaveWhileWriting(first, 'left');
    return { ...browser, first, left, leaveWhileWriting };
  }

  it('sends its last update and tells its receipt, even if it had closed the space', async () => {
    const { server, first, left } = await leftWhileWriting('lost');
    first.room.close();
    first.page.comeBack();
    first.replica.goOnline();
    expect(await left.until('committed')).toEqual({ kind: 'applied' });
    expect(server.space('room').primary.csn).toBe(2);
    await first.replica.close({ discard: true });
  });

  it('does not repeat its last update if another page has sent it, and made one of its own later', async () => {
    const { open, server, first, left, settleAll, comeBack } = await leftWhileWriting('unconfirmed');
    const second = await open();
    await settleAll(second);
    await save(second, 'later');
    await settleAll(second);
    await second.page.leave();
    await comeBack(first);
    await left.until('decided');
    expect(first.items()).toEqual(['later', 'left', 'saved']);
    expect(server.space('room').primary.csn).toBe(3);
    await first.replica.close({ discard: true });
  });

  it('does not repeat its last update if another page has sent it together with one of its own', async () => {
    const { open, server, first, left, settleAll, comeBack } = await leftWhileWriting('unconfirmed');
    const second = await open();
    await save(second, 'later');
    await settleAll(second);
    await second.page.leave();
    await comeBack(first);
    await left.until('decided');
    expect(first.items()).toEqual(['later', 'left', 'saved']);
    expect(server.space('room').primary.csn).toBe(3);
    await first.replica.close({ discard: true });
  });

  it('does not repeat its last update if a third page has sent that', async () => {
    const { open, server, first, left, leaveWhileWriting, settleAll, comeBack } =
      await leftWhileWriting('unconfirmed');
    const second = await open();
    const leftLater = await leaveWhileWriting(second, 'left later');
    const third = await open();
    await save(third, 'last');
    await settleAll(third);
    await third.page.leave();
    await comeBack(first);
    await left.until('decided');
    await first.page.leave();
    await comeBack(second);
    await leftLater.until('decided');
    expect(second.items()).toEqual(['last', 'left', 'left later', 'saved']);
    expect(server.space('room').primary.csn).toBe(4);
    await second.replica.close({ discard: true });
  });

  it('lets the server decide about its last update if the list of earlier pages is damaged', async () => {
    const { open, server, name, first, left, settleAll, comeBack } = await leftWhileWriting('unconfirmed');
    const { id } = left;
    const second = await open();
    await save(second, 'later');
    await settleAll(second);
    await second.replica.close({ discard: true });
    await damage(name, pageEndsKey('room'));
    await comeBack(first);
    await left.until('decided');
    const sent = server.heard.flatMap((message) => (message.kind === 'updates' ? message.updates : []));
    const again = sent.at(-1);
    expect(again).toMatchObject({ formerly: id, context: { isUnsure: true } });
    await first.replica.close({ discard: true });
  });

  it('repeats an update that did not reach the disk, although another page has used its number', async () => {
    const { open, server, first, left, settleAll, comeBack } = await leftWhileWriting('lost');
    const second = await open();
    await save(second, 'other');
    await save(second, 'later');
    await settleAll(second);
    await second.page.leave();
    await comeBack(first);
    await left.until('decided');
    expect(first.items()).toEqual(['later', 'left', 'other', 'saved']);
    expect(server.space('room').primary.csn).toBe(4);
    await first.replica.close({ discard: true });
  });
});

describe('a tab that was left before the tab with the disk had saved its update', () => {
  /** The second tab is left. Later a third one writes under its replica id. */
  async function leftTab(isReceived: boolean) {
    const { open, server, settleAll, comeBack } = scene(true);
    const first = await open();
    await save(first, 'first');
    const second = await open();
    if (!isReceived) await first.page.leave();
    const left = second.room.mutate.put(item('left'));
    await second.page.leave();
    const leaderTab = isReceived ? first : await open();
    if (isReceived) await vi.waitFor(() => expect(leaderTab.items()).toContain('left'), WAIT);
    const third = await open();
    for (const id of ['later', 'last']) await save(third, id);
    await settleAll(leaderTab);
    await comeBack(second);
    await left.until('decided');
    expect(second.items()).toEqual(['first', 'last', 'later', 'left']);
    expect(server.space('room').primary.csn).toBe(4);
    for (const { replica } of [second, third, leaderTab]) await replica.close({ discard: true });
  }

  it('does not repeat the update if the other tab had received it', () => leftTab(true));

  it("keeps an update that it made while away, although another tab's has the same id, name and time", async () => {
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
    onTestFinished(() => now.mockRestore());
    const { open, server, settleAll, comeBack } = scene(true);
    const leaderTab = await open();
    const second = await open();
    await second.page.leave();
    const late = second.room.mutate.put(item('late'));
    const third = await open();
    const other = third.room.mutate.put(item('other'));
    expect([other.id, other.at]).toEqual([late.id, late.at]);
    await other.until('saved');
    await settleAll(leaderTab);

    await comeBack(second);
    await late.until('decided');
    expect(second.items()).toEqual(['late', 'other']);
    // A server would take an update with that first id for a repeat of the other one.
    const sent = server.heard.flatMap((message) => (message.kind === 'updates' ? message.updates : []));
    expect(sent.map(({ formerly }) => formerly)).toEqual([undefined, undefined]);
    for (const { replica } of [second, third, leaderTab]) await replica.close({ discard: true });
  });

  it('does not repeat the update if the next page opened the store after the update was committed', async () => {
    const { open, server, settleAll, comeBack } = scene(true);
    const first = await open();
    const leaderTab = await open();
    await first.replica.close({ discard: true });
    await save(leaderTab, 'leaderTab');
    const left = await open();
    const receipt = left.room.mutate.put(item('left'));
    await left.page.leave();
    await vi.waitFor(() => expect(leaderTab.items()).toContain('left'), WAIT);
    await settleAll(leaderTab);
    await leaderTab.replica.close({ discard: true });
    const next = await open();
    await save(next, 'next');
    await settleAll(next);
    expect(next.replica.id).toBe(left.replica.id);
    await next.replica.close({ discard: true });
    await comeBack(left);
    await receipt.until('decided');
    expect(left.items()).toEqual(['leaderTab', 'left', 'next']);
    expect(server.space('room').primary.csn).toBe(3);
    await left.replica.close({ discard: true });
  });

  it('does not repeat the update if the next tab with its number has taken over the disk before writing', async () => {
    const { open, server, settleAll, comeBack } = scene(true);
    const first = await open();
    const left = await open();
    const receipt = left.room.mutate.put(item('left'));
    await left.page.leave();
    await vi.waitFor(() => expect(first.items()).toContain('left'), WAIT);
    await settleAll(first);
    // This write stores the commit, so the first tab has nothing more to write when it closes.
    first.replica.goOffline();
    await save(first, 'first');
    const next = await open();
    expect(next.replica.id).toBe(left.replica.id);
    await first.replica.close({ discard: true });
    await save(next, 'next');
    await settleAll(next);
    await next.replica.close({ discard: true });
    await comeBack(left);
    await receipt.until('decided');
    expect(left.items()).toEqual(['first', 'left', 'next']);
    expect(server.space('room').primary.csn).toBe(3);
    await left.replica.close({ discard: true });
  });

  it('sends the update again if no other tab had received it', () => leftTab(false));
});

describe.each([['with tabs()', true], ['without tabs()', false]])('a page %s that returns after a restore', (_with, isShared) => {
  afterEach(() => vi.useRealTimers());

  /**
   * The page makes three commits, of which the restore keeps `keptCount`, and another page gives
   * the store the new history. Returns the conflicts and the warnings that the user gets.
   */
  async function returnAfterRestore(disk: 'works' | 'fills up', keptCount: number) {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'], shouldAdvanceTime: true });
    let failure: OxbowError | undefined;
    const { open, server, reports, messages } = scene(isShared, (storage) => unreliable(storage, () => failure));
    const first = await open();
    first.replica.goOnline();
    await first.room.mutate.put(item('a')).until('decided');
    await save(first, 'b');
    await vi.waitFor(() => expect(first.room.pending()).toEqual([]), WAIT);

    if (disk === 'fills up') failure = new OxbowError('store-full', 'The disk is full.');
    const last = first.room.mutate.put(item('c'));
    await vi.advanceTimersByTimeAsync(3 * unsavedLeaveMs);
    await last.until('decided');
    await first.page.leave();
    failure = undefined;

    server.history = 'restored';
    server.space('room').primary.rollBack(keptCount, 'restored');
    const second = await open();
    second.replica.goOnline();
    const kept = ['a', 'b', 'c'].slice(0, keptCount);
    await vi.waitFor(() => expect(second.items()).toEqual(kept), WAIT);
    await second.room.mutate.put(item('d')).until('decided');
    await second.replica.close({ discard: true });

    first.page.comeBack();
    await vi.waitFor(() => expect(first.items()).toEqual([...kept, 'd']), WAIT);
    const conflicts = first.room.conflicts.map(({ outcome }) => outcome.kind);
    await first.replica.close({ discard: true });
    return { conflicts, warnings: messages.filter((_, index) => reports[index] === 'updates-rolled-back') };
  }

  it('reports the loss of a commit that it could never save', async () => {
    const { warnings } = await returnAfterRestore('fills up', 2);
    expect(warnings).toEqual([expect.stringContaining('has lost 1 of your updates')]);
  });

  it('gives no warning if the new history has that commit', async () => {
    const { warnings } = await returnAfterRestore('fills up', 3);
    expect(warnings).toEqual([]);
  });

  it('adds no warning to the conflict of a lost commit that it has saved', async () => {
    expect(await returnAfterRestore('works', 2)).toEqual({ conflicts: ['rolled-back'], warnings: [] });
  });
});

describe('signing out', () => {
  /** Provides `localStorage`, which outlives the store. */
  const withLocalStorage = (): void => {
    const items = new Map<string, string>();
    vi.stubGlobal('window', globalThis);
    vi.stubGlobal('localStorage', {
      getItem: (key: string) => items.get(key) ?? null,
      setItem: (key: string, value: string) => items.set(key, value),
      removeItem: (key: string) => items.delete(key),
    });
  };

  it('in one tab deletes the store, and ends the replicas of all other tabs with a report', async () => {
    withLocalStorage();
    const { name, reports, open } = scene(true);
    const [first, second, third] = [await open(), await open(), await open()];
    await third.room.mutate.put(item('x')).until('saved');
    const waiting = first.room.mutate.put(item('y')).until('decided');
    const refused = expect(waiting).rejects.toMatchObject({ code: 'replica-closed' });
    await second.replica.close({ discard: true });
    await destroyStorage(indexedDb(name));
    await refused;
    for (const { replica, room } of [first, third]) {
      expect(replica.health.storage.code).toBe('store-deleted');
      expect(() => room.mutate.put(item('z'))).toThrow('closed');
      await replica.close({ discard: true });
    }
    expect(reports).toEqual(['store-deleted', 'store-deleted']);
    const next = await open();
    expect(next.items()).toEqual([]);
    await next.replica.close({ discard: true });
  });

  it.each([true, false])('is not undone by a page that returns from the cache (with tabs(): %s)', async (isShared) => {
    withLocalStorage();
    const { name, open } = scene(isShared);
    const first = await open();
    await first.room.mutate.put(item('x')).until('saved');
    await first.page.leave();
    const second = await open();
    await second.replica.close({ discard: true });
    await destroyStorage(indexedDb(name));
    first.page.comeBack();
    await vi.waitFor(() => expect(first.replica.health.storage.code).toBe('store-deleted'), WAIT);
    expect(() => first.room.mutate.put(item('y'))).toThrow('closed');
    const next = await open();
    expect(next.items()).toEqual([]);
    await next.replica.close({ discard: true });
  });
});

describe('a page without tabs()', () => {
  it('continues in memory if another page has the store, says so, and sends its updates', async () => {
    const { open, reports } = scene(false);
    const first = await open();
    const saved = first.room.mutate.put(item('saved'));
    await saved.until('saved');
    await first.page.leave();
    const second = await open();
    first.page.comeBack();
    const written = first.room.mutate.put(item('written'));
    await vi.waitFor(() => expect(first.replica.health.storage.status).toBe('memory'), 10_000);
    expect([first.replica.health.storage.code, reports]).toEqual(['store-in-use', ['store-in-use']]);
    const receipts = [saved, written, second.room.mutate.put(item('theirs'))];
    for (const { replica } of [first, second]) replica.goOnline();
    await Promise.all(receipts.map((receipt) => receipt.until('decided')));
    for (const { items } of [first, second]) {
      await vi.waitFor(() => expect(items()).toEqual(['saved', 'theirs', 'written']), WAIT);
    }
    for (const { replica } of [first, second]) await replica.close({ discard: true });
  }, 20_000);

  it('stops writing to its store when another page has taken its lock by force', async () => {
    const { browser, open, name, reports } = scene(false);
    const first = await open();
    await first.room.mutate.put(item('x')).until('saved');
    const thief = browser.open();
    let letGo: (value?: unknown) => void = () => undefined;
    void browser.request(thief, `oxbow/${name}`, { steal: true }, () =>
      new Promise((resolve) => { letGo = resolve; }));
    await vi.waitFor(() => expect(reports).toEqual(['store-in-use']), WAIT);
    first.room.mutate.put(item('y'));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(first.replica.health.storage).toMatchObject({ status: 'memory', code: 'store-in-use' });
    letGo();
    const second = await open();
    expect(second.items()).toEqual(['x']);
    for (const { replica } of [first, second]) await replica.close({ discard: true });
  });
});
