// @vitest-environment happy-dom
import { Activity, Component, createElement, StrictMode, Suspense, type ReactNode } from 'react';
import { renderToString } from 'react-dom/server';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { SpaceHealth } from '../api/health.js';
import type { Receipt } from '../api/receipt.js';
import type { Replica } from '../api/replica.js';
import { TestServer } from '../host/testing/test-server.js';
import { shelfApp } from '../replica/testing/shelf-app.js';
import { useConflicts, useHealth, usePending, useReceipt, useRight, useSpace } from './index.js';
import { item, newPage, openShelves, probe, settled, type Shelves, type ShelfSpace } from './testing/page.js';

let server: TestServer;
let replica: Replica<Shelves>;
let space: ShelfSpace;

beforeEach(async () => {
  server = new TestServer(shelfApp);
  replica = await openShelves(server);
  space = await replica.open('room');
});
afterEach(async () => {
  vi.useRealTimers();
  await replica.close({ discard: true });
});

const place = (id: string) => ({ ...item(id), orElse: [], insist: false });
const committed = (...receipts: Receipt[]) => settled(async () => {
  replica.goOnline();
  await Promise.all(receipts.map((receipt) => receipt.until('decided')));
});

describe('useReceipt', () => {
  it('shows stage and outcome, and is undefined before there is a receipt', async () => {
    const { seen, element } = probe(({ of }: { of: Receipt | undefined }) => useReceipt(of));
    const page = newPage();
    await page.show(element({ of: undefined }));
    expect(page.text()).toBe('undefined');
    const receipt = space.mutate.put(item('x'));
    const strict = () => createElement(StrictMode, null, element({ of: receipt }));
    await page.show(strict());
    await settled(() => receipt.until('saved'));
    expect(JSON.parse(page.text())).toMatchObject({ stage: 'saved', outcome: { kind: 'applied' } });
    const before = seen.at(-1);
    await page.show(strict());
    expect(seen.at(-1)).toBe(before);
    await committed(receipt);
    expect(JSON.parse(page.text())).toMatchObject({ stage: 'committed' });
    await page.unmount();
  });
});

describe('usePending and useConflicts', () => {
  it('list waiting updates and conflicts, as the same array until something changes', async () => {
    const { seen, element } = probe(() => {
      const [pending, conflicts] = [usePending(space), useConflicts(space)];
      return { pending: pending.map(({ name }) => name), conflicts: conflicts.map(({ name }) => name) };
    });
    const arrays = probe(() => usePending(space));
    const page = newPage();
    await page.show(element({}));
    expect(page.text()).toBe('{"pending":[],"conflicts":[]}');
    // Another replica writes two items before this one arrives.
    const other = await openShelves(server);
    const there = await other.open('room');
    other.goOnline();
    for (const id of ['o1', 'o2']) await there.mutate.place(place(id)).until('decided');
    await other.close({ discard: true });
    const receipts: Receipt[] = [];
    await settled(() => { receipts.push(space.mutate.place(place('x'))); });
    expect(page.text()).toBe('{"pending":["place"],"conflicts":[]}');
    await committed(...receipts);
    expect(page.text()).toBe('{"pending":[],"conflicts":["place"]}');
    await settled(() => space.conflicts[0]?.dismiss());
    expect(page.text()).toBe('{"pending":[],"conflicts":[]}');
    expect(seen.length).toBeGreaterThan(3);
    await page.show(arrays.element({}));
    await page.show(arrays.element({}));
    expect(new Set(arrays.seen).size).toBe(1);
    await page.unmount();
  });

  it('render again when a receipt in the list advances', async () => {
    const { element } = probe(() => usePending(space).map(({ receipt }) => receipt?.stage));
    const page = newPage();
    await page.show(element({}));
    await settled(() => space.mutate.put(item('x')).until('saved'));
    expect(page.text()).toBe('["saved"]');
    await page.unmount();
  });
});

describe('useRight', () => {
  it('shows the right that the server tells, and its end', async () => {
    const { element } = probe(() => useRight(space));
    const page = newPage();
    await page.show(element({}));
    expect(page.text()).toBe('undefined');
    server.space('room').right = 'rw';
    await committed(space.mutate.put(item('x')));
    expect(page.text()).toBe('"rw"');
    await settled(async () => {
      server.deny('room');
      await vi.waitUntil(() => space.right === undefined, { interval: 5 });
    });
    expect(page.text()).toBe('undefined');
    await page.unmount();
  });
});

describe('useHealth', () => {
  it('shows the links and the progress of a space', async () => {
    const { element } = probe(() => useHealth(space));
    const page = newPage();
    await page.show(element({}));
    expect(JSON.parse(page.text())).toMatchObject({ online: false, pending: 0, storage: { status: 'ok' } });
    let receipt: Receipt | undefined;
    await settled(() => { receipt = space.mutate.put(item('x')); });
    expect(JSON.parse(page.text())).toMatchObject({ pending: 1, stalled: { code: 'offline' } });
    if (receipt !== undefined) await committed(receipt);
    expect(JSON.parse(page.text())).toMatchObject({ online: true, pending: 0, csn: 1, behind: 0 });
    await page.unmount();
  });

  it('updates an age each second, and renders only components that show it', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] });
    space.mutate.put(item('x'));
    const aged = probe(() => useHealth(space, (health) => health.oldestPendingMs));
    const ageless = probe(() => useHealth(space, ({ stalled }) => stalled?.code));
    const page = newPage();
    await page.show([
      createElement(Suspense, { key: 1 }, aged.element({})), ' ',
      createElement(Suspense, { key: 2 }, ageless.element({})),
    ]);
    await settled();
    const [before, renders] = [aged.seen.length, ageless.seen.length];
    await settled(() => vi.advanceTimersByTime(3_000));
    expect(aged.seen.at(-1)).toBeGreaterThanOrEqual(3_000);
    expect(aged.seen.length).toBeGreaterThan(before);
    expect(ageless.seen.length).toBe(renders);
    await page.unmount();
    expect(vi.getTimerCount()).toBe(0);
  });

  it('does not read the health again for each component after a write', async () => {
    const { element } = probe(() => useRight(space));
    async function readsOfWrite(components: number): Promise<number> {
      const page = newPage();
      await page.show(Array.from({ length: components }, (_, key) => element({ key })));
      const reads = vi.spyOn(SpaceHealth.prototype, 'csn', 'get');
      await settled(() => space.mutate.put(item(`x${components}`)));
      const count = reads.mock.calls.length;
      reads.mockRestore();
      await page.unmount();
      return count;
    }
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] });
    const ofOne = await readsOfWrite(1);
    expect(ofOne).toBeGreaterThan(0);
    expect(await readsOfWrite(50)).toBeLessThan(ofOne + 10);
  });

  it('gives the present age to a component that mounts after the others have gone', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] });
    space.mutate.put(item('x'));
    const { seen, element } = probe(() => useHealth(space, (health) => health.oldestPendingMs));
    const page = newPage();
    await page.show(element({}));
    await page.show(null);
    vi.advanceTimersByTime(5_000);
    seen.length = 0;
    await page.show(element({}));
    expect(seen[0]).toBeGreaterThanOrEqual(5_000);
    await page.unmount();
  });

  it('treats a selection that returns a new equal object each time as unchanged', async () => {
    const { seen, element } = probe(() => useHealth(replica, ({ storage }) => ({ kind: storage.kind })));
    const page = newPage();
    await page.show(element({}));
    await page.show(element({}));
    expect(seen.at(-1)).toEqual({ kind: 'memory' });
    expect(new Set(seen).size).toBe(1);
    await page.unmount();
  });
});

class Boundary extends Component<{ children: ReactNode }, { failed: string | undefined }> {
  override state = { failed: undefined };
  static getDerivedStateFromError = (error: Error) => ({ failed: error.message });
  override render = (): ReactNode => this.state.failed ?? this.props.children;
}

describe('useSpace', () => {
  it('suspends until replica and space are open, and opens the space once', async () => {
    const opened = vi.spyOn(replica, 'open');
    let open: () => void = () => undefined;
    const opening = new Promise<Replica<Shelves>>((resolve) => { open = () => resolve(replica); });
    const { element } = probe(() => useSpace(opening, 'other').id);
    const page = newPage();
    const all = [element({}), element({})].map((one, key) => createElement('p', { key }, one));
    await page.show(createElement(StrictMode, null, createElement(Suspense, { fallback: 'opening' }, all)));
    expect(page.text()).toBe('opening');
    await settled(open);
    expect(page.text()).toBe('"other""other"');
    expect(opened).toHaveBeenCalledTimes(1);
    await page.unmount();
  });

  it('closes the space a while after its last component has gone, but not while one is hidden', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    let used: ShelfSpace | undefined;
    const { element } = probe(() => (used = useSpace(replica, 'other')).id);
    const shown = (mode: 'visible' | 'hidden') => createElement(StrictMode, null,
      createElement(Activity, { mode, children: createElement(Suspense, null, element({})) }));
    const page = newPage();
    const count = () => used?.query((tx) => tx.item.all().length);
    await page.show(shown('visible'));
    await page.show(shown('hidden'));
    await vi.advanceTimersByTimeAsync(120_000);
    expect(count()).toBe(0);
    await page.show(null);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(count()).toBe(0);
    await vi.advanceTimersByTimeAsync(5_000);
    expect(count).toThrow(expect.objectContaining({ code: 'space-not-open' }));
    await page.show(shown('visible'));
    expect(count()).toBe(0);
    await page.unmount();
  });

  it('closes a space that was opened for a render which React has thrown away', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    let used: ShelfSpace | undefined;
    const { element } = probe(() => {
      used = useSpace(replica, 'other');
      throw new Error('broken');
    });
    const page = newPage();
    await page.show(createElement(Boundary, null, createElement(Suspense, null, element({}))));
    await vi.advanceTimersByTimeAsync(120_000);
    expect(() => used?.revision).toThrow(expect.objectContaining({ code: 'space-not-open' }));
    await page.unmount();
  });

  it('passes an error of `open` to the error boundary', async () => {
    const { element } = probe(() => useSpace(replica, 'no good name').id);
    const page = newPage();
    await page.show(createElement(Boundary, null, createElement(Suspense, { fallback: 'opening' }, element({}))));
    expect(page.text()).toContain('is not a valid space name');
    await page.unmount();
  });

  it('tries again after the error boundary was reset', async () => {
    vi.spyOn(replica, 'open').mockRejectedValueOnce(new Error('not now'));
    const { element } = probe(() => useSpace(replica, 'later').id);
    const page = newPage();
    const shown = (key: number) => {
      const children = createElement(Suspense, { fallback: 'opening' }, element({}));
      return createElement(Boundary, { key, children });
    };
    await page.show(shown(1));
    expect(page.text()).toContain('not now');
    const now = performance.now();
    vi.spyOn(performance, 'now').mockImplementation(() => now + 1_000);
    await page.show(shown(2));
    await settled(() => undefined);
    expect(page.text()).toBe('"later"');
    vi.mocked(performance.now).mockRestore();
    await page.unmount();
  });

  it('renders the fallback on a server, where there is no replica', () => {
    const { element } = probe(() => useSpace<Shelves>(undefined, 'room')?.id ?? 'none');
    expect(renderToString(element({}))).toContain('none');
  });
});

describe('all hooks on a server', () => {
  it('render without a browser', () => {
    const receipt = space.mutate.put(item('x'));
    const { element } = probe(() => [
      usePending(space).length, useConflicts(space).length, useReceipt(receipt).stage,
      useHealth(space, ({ pending }) => pending), usePending(undefined).length,
      useHealth(space, ({ pending }) => pending, { server: 7 }),
    ]);
    // On the server and at hydration the lists are empty, whatever the replica holds.
    expect(renderToString(element({}))).toContain('[0,0,&quot;local&quot;,1,0,7]');
  });
});
