/** What the hooks of React, Vue and Svelte have in common. The imports add a page to globalThis. */
import './page-globals.js';
import { destroyStorage, openReplica, type Receipt, type Replica } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { inspect } from '@oxbow/sdk/inspector';
import * as forReact from '@oxbow/sdk/react';
import { undoStack } from '@oxbow/sdk/undo';
import * as forVue from '@oxbow/sdk/vue';
import * as React from 'react';
import { createRoot } from 'react-dom/client';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as Vue from 'vue';
import { renderToString } from 'vue/server-renderer';
import { FRAMEWORKS, type Hooks } from './frameworks.js';
import { newDevice } from './device.js';
import { ids, newApp, type Todos } from './todo-app.js';

const OFTEN = { interval: 5 };

/** An element that remembers each text that it has had. */
function newScreen() {
  const element = document.createElement('div');
  const texts = new Set<string>();
  new window.MutationObserver(() => texts.add(element.textContent ?? ''))
    .observe(element, { childList: true, characterData: true, subtree: true });
  const mustShow = (value: unknown) => expect.poll(() => element.textContent, OFTEN).toBe(JSON.stringify(value));
  return { element, texts, mustShow };
}

async function annsHome() {
  const device = await newDevice();
  const client = device.newTab();
  const replica = await client.open('ann');
  expect(replica.health.storage.kind).toBe('indexeddb');
  return { ...device, client, replica, home: await replica.open('home') };
}

describe.each(Object.entries(FRAMEWORKS))('in %s', (_name, mount) => {
  function show<P>(first: P, setUp: (hooks: Hooks, props: () => P) => () => unknown) {
    const screen = newScreen();
    const errors: unknown[] = [];
    const rendered: unknown[] = [];
    const page = mount(screen.element, (hooks, props) => {
      const get = setUp(hooks, props);
      return () => {
        rendered.push(get());
        return JSON.stringify(get() ?? null);
      };
    }, first, (error) => errors.push(error));
    const unmount = vi.fn().mockImplementationOnce(page.unmount);
    onTestFinished(() => {
      unmount();
      expect(errors).toEqual([]);
    });
    return { ...screen, set: page.set, unmount, errors, rendered };
  }

  test('useLive follows state that the query first reads in a later run with the same result', async () => {
    const { home } = await annsHome();
    const page = show('z', ({ useLive }, start) => useLive(() => home, (tx) => ids(tx).filter((id) => id.startsWith(start()))));
    await page.mustShow([]);
    await home.mutate.add('milk').until('decided');
    page.set('m');
    await page.mustShow(['milk']);
    home.mutate.add('mint');
    await page.mustShow(['milk', 'mint']);
  });

  test('useLive keeps an equal result, runs a few times for many writes, and stops with its component', async () => {
    const { home } = await annsHome();
    const query = vi.fn((tx: Parameters<typeof ids>[0]) => ids(tx).filter((id) => id === 'milk'));
    const page = show(null, ({ useLive }) => useLive(() => home, query));
    await page.mustShow([]);
    await home.mutate.add('first').until('decided');
    const renders = page.rendered.length;
    query.mockClear();
    for (let id = 0; id < 100; id++) home.mutate.add(String(id));
    await home.mutate.add('last').until('decided');
    expect(query.mock.calls.length).toBeLessThan(10);
    expect(page.rendered).toHaveLength(renders);
    page.unmount();
    query.mockClear();
    await home.mutate.add('milk').until('decided');
    expect(query).not.toHaveBeenCalled();
  });

  test('a query can read the result of another one, and the committed view', async () => {
    const { replica, home } = await annsHome();
    replica.goOffline();
    const page = show(null, ({ useLive }) => {
      const committed = useLive(() => home, ids, () => ({ view: 'committed' }));
      return useLive(() => home, (tx) => ids(tx).filter((id) => !committed()?.includes(id)));
    });
    home.mutate.add('milk');
    await page.mustShow(['milk']);
    replica.goOnline();
    await page.mustShow([]);
  });

  test('useLive drops the rows of a store that the app deletes without a client', async () => {
    const { storage } = await newDevice();
    const replica = await openReplica({ app: newApp(), storage: storage('ann') });
    const home = await replica.open('home');
    const page = show(null, ({ useLive }) => useLive(() => home, ids));
    home.mutate.add('milk');
    await page.mustShow(['milk']);
    await replica.close({ discard: true });
    await destroyStorage(storage('ann'));
    await page.mustShow([]);
  });

  test('useHealth and useConflicts follow an update that the server rejects', async () => {
    const { replica, home, addElsewhere } = await annsHome();
    replica.goOffline();
    await addElsewhere('home', 'milk');
    const page = show(null, ({ useHealth, useConflicts }) => {
      const [pending, conflicts] = [useHealth(() => home, (health) => health.pending), useConflicts(() => home)];
      return () => [pending(), conflicts().length];
    });
    home.mutate.add('milk');
    await page.mustShow([1, 0]);
    replica.goOnline();
    await page.mustShow([0, 1]);
    home.conflicts[0]?.dismiss();
    await page.mustShow([0, 0]);
  });

  test("the hooks follow the user and a hot reload, without a spinner or another user's rows", async () => {
    const { newTab, addElsewhere, openReplicas } = await newDevice();
    for (const user of ['ann', 'ben']) await addElsewhere(user, `of ${user}`);
    const name = `reloaded in ${_name}`;
    const client = newTab({ name });
    const page = show<string | undefined>('ann', ({ useReplica, useSpace, useLive }, user) => {
      const rows = useLive(useSpace(useReplica(client, user), () => String(user())), ids);
      return () => `${user()}: ${rows()}`;
    });
    await page.mustShow('ann: of ann');
    page.set('ben');
    await page.mustShow('ben: of ben');
    newTab({ name, app: newApp() });
    await addElsewhere('ben', 'tea');
    await page.mustShow('ben: of ben,tea');
    page.set(undefined);
    await page.mustShow('undefined: undefined');
    expect(page.rendered).not.toContain('ben: of ann');
    expect([...page.texts].join()).not.toContain('spinner');
    expect(openReplicas()).toBe(1);
  });

  test('useSpace waits for its name, and follows it', async () => {
    const { replica } = await annsHome();
    const page = show<string | undefined>(undefined, ({ useSpace }, name) => {
      const space = useSpace(() => replica, name);
      return () => `${name()} ${space()?.id}`;
    });
    await page.mustShow('undefined undefined');
    page.set('a');
    await page.mustShow('a a');
    page.set('b');
    await page.mustShow('b b');
    expect(page.rendered).not.toContain('b a');
  });

  test('useSpace has its space during the first download, so that a page can show the progress', async () => {
    const { newTab, addElsewhere } = await newDevice();
    await addElsewhere('home', 'milk');
    let giveToken = (_token: string): void => undefined;
    const token = new Promise<string>((resolve) => (giveToken = resolve));
    const replica = await newTab({ token: () => token }).open('ann');
    const page = show(null, ({ useSpace, useHealth, useLive }) => {
      const space = useSpace(() => replica, () => 'home');
      const loading = useHealth(space, (health) => health.loading);
      const rows = useLive(space, ids);
      return () => [loading(), rows()];
    });
    await page.mustShow([true, []]);
    giveToken('ann');
    await page.mustShow([false, ['milk']]);
  });

  test('useAcross follows its list, is another object once it has loaded, and ends at a sign-out', async () => {
    const { client, addElsewhere } = await annsHome();
    for (const name of ['a', 'b']) await addElsewhere(name, `of ${name}`);
    // A memoized child reads each object only once.
    const memo = new Map<unknown, unknown>();
    const page = show(['a'], ({ useReplica, useAcross, useLive, usePending }, names) => {
      const all = useAcross(useReplica(client, () => 'ann'), names);
      const [rows, pending] = [useLive(all, ids), usePending(all)];
      return () => {
        if (!memo.has(all())) memo.set(all(), [all()?.names, all()?.loading, all()?.pending()]);
        return [memo.get(all()), rows(), pending()];
      };
    });
    await page.mustShow([[['a'], false, []], ['of a'], []]);
    page.set(['a', 'b']);
    await page.mustShow([[['a', 'b'], false, []], ['of a', 'of b'], []]);
    await client.signOut('ann');
    await page.mustShow([[null, null, null], null, []]);
  });

  test('useReceipt, usePending, useUnfinished and useRight follow a rejected update', async () => {
    const { replica, home, addElsewhere } = await annsHome();
    const page = show<Receipt | undefined>(undefined, ({ useReceipt, usePending, useUnfinished, useRight }, receipt) => {
      const [sent, pending] = [useReceipt(receipt), usePending(() => home)];
      const [unfinished, right] = [useUnfinished(() => replica), useRight(() => home)];
      const work = () => unfinished().map(({ space, conflicts, stalled }) => [space, conflicts, stalled?.code]);
      return () => [sent()?.outcome.kind, pending().length, work(), right()];
    });
    await page.mustShow([null, 0, [], 'rw']);
    replica.goOffline();
    await addElsewhere('home', 'milk');
    page.set(home.mutate.add('milk'));
    await page.mustShow(['applied', 1, [['home', 0, 'offline']], 'rw']);
    replica.goOnline();
    await page.mustShow(['rejected', 0, [['home', 1, null]], 'rw']);
  });

  test('useUndo follows its stack', async () => {
    const { home } = await annsHome();
    const stack = undoStack(home);
    const page = show(null, ({ useUndo }) => useUndo(() => stack));
    home.mutate.add('milk');
    await page.mustShow({ canUndo: true, canRedo: false });
    (page.rendered.at(-1) as forReact.UndoState).undo();
    await page.mustShow({ canUndo: false, canRedo: true });
  });

  test('usePresence shows the others, and shares its value until it unmounts', async () => {
    const { stage, home } = await annsHome();
    const { presence } = await (await stage.device('cy')).open('home');
    const seenByCy = () => presence.others.map(({ value }) => value);
    presence.set('of cy');
    const page = show('first', ({ usePresence }, value) => {
      const present = usePresence(() => home, value);
      return () => present().others.map((other) => other.value);
    });
    await page.mustShow(['of cy']);
    page.set('second');
    await expect.poll(seenByCy, OFTEN).toEqual(['second']);
    page.unmount();
    await expect.poll(seenByCy, OFTEN).toEqual([]);
  });

  test('useFile shows an error that has no code', async () => {
    const { home } = await annsHome();
    vi.spyOn(files(home), 'url').mockRejectedValue(new Error('Out of memory.'));
    const page = show(await files(home).add(new Uint8Array(1)), ({ useFile }, id) => {
      const file = useFile(() => files(home), id);
      return () => String(file().error);
    });
    await page.mustShow('Error: Out of memory.');
    page.unmount();
  });

  test('useFile follows its ID, and releases each URL', async () => {
    const { home } = await annsHome();
    const [small, large] = [await files(home).add(new Uint8Array(1)), await files(home).add(new Uint8Array(2))];
    const [made, released] = [vi.spyOn(URL, 'createObjectURL').mockClear(), vi.spyOn(URL, 'revokeObjectURL').mockClear()];
    const page = show(small, ({ useFile }, id) => {
      const file = useFile(() => files(home), id);
      return () => [file().url?.slice(0, 5), file().state?.hereBytes];
    });
    await page.mustShow(['blob:', 1]);
    page.set(large);
    await page.mustShow(['blob:', 2]);
    page.unmount();
    expect(released).toHaveBeenCalledTimes(made.mock.calls.length);
  });

  if (_name !== 'React') test.each([true, false])('a form that writes into a row changes no data (dev: %s)', async (dev) => {
    const home = await (await (await newDevice()).newTab({ dev }).open('ann')).open('home');
    await home.mutate.add('milk').until('decided');
    const page = show(null, ({ useLive }) => useLive(() => home, (tx) => tx.todo.all()));
    const milk = { id: 'milk', by: 'ann' };
    await page.mustShow([milk]);
    for (const row of page.rendered.at(-1) as typeof milk[]) row.by = 'typed';
    expect(home.query((tx) => tx.todo.all())).toEqual([milk]);
    home.mutate.add('tea');
    await page.mustShow([milk, { id: 'tea', by: 'ann' }]);
  });

  test.each(['this', 'another'])('after a sign-out in %s tab, no hook has rows until the next login', async (where) => {
    const { client, replica, home, newTab, openReplicas } = await annsHome();
    await home.mutate.add('milk').until('decided');
    const page = show<{ user?: string }>({ user: 'ann' }, ({ useReplica, useLive, useQuery }, props) => {
      const options = () => ({ spaces: ['home'], server: ['in HTML'] });
      const followed = useQuery(useReplica(client, () => props().user), 'list', options);
      const [held, rows] = [useQuery(() => replica, 'list', options), useLive(() => home, ids)];
      return () => [followed().value, held().value, rows()];
    });
    await page.mustShow([['milk'], ['milk'], ['milk']]);
    await (where === 'this' ? client : newTab()).signOut('ann');
    await page.mustShow([null, null, []]);
    expect(openReplicas()).toBe(0);

    page.set({});
    await show(null, () => () => 'rendered').mustShow('rendered');
    page.set({ user: 'ann' });
    await page.mustShow([['milk'], null, []]);
  });

  test("a sign-out removes the server's value from a component that has never had the replica", async () => {
    const { client } = await annsHome();
    const showServed = (server: string[]) => show(null, ({ useQuery }) => {
      const state = useQuery(() => undefined, 'list', () => ({ spaces: ['home'], server }));
      return () => state().value;
    });
    const annsRows = ['of Ann'];
    const page = showServed(annsRows);
    await client.signOut('ben');
    await page.mustShow(annsRows);
    await client.signOut('ann');
    await page.mustShow(null);
    await showServed(annsRows).mustShow(null);
    await showServed(['of Ben']).mustShow(['of Ben']);
  });

  test("the server's value gives way to the device's rows offline, and belongs to its question", async () => {
    const { stage, client, replica, home } = await annsHome();
    await home.mutate.add('later').until('decided');
    await replica.close({ discard: true });
    await stage.stop();
    const tab = await client.open('ann');
    const page = show({ spaces: ['home'], args: '' }, ({ useQuery }, props) => {
      const state = useQuery(() => tab, 'list', () => ({ ...props(), server: ['in HTML'] }));
      return () => state().error?.code ?? state().value;
    });
    await page.mustShow(['in HTML']);
    await tab.open('home', { wait: false });
    await page.mustShow(['later']);
    page.set({ spaces: ['home'], args: 'x'.repeat(11) });
    await page.mustShow('args-invalid');
    page.set({ spaces: ['other'], args: '' });
    await page.mustShow(null);
    page.unmount();
    expect(inspect(tab).queries()).toEqual([]);
  });

  test("the server's value gives way to the device's rows while the first connection still hangs", async () => {
    const { newTab, replica, home } = await annsHome();
    await home.mutate.add('later').until('decided');
    await replica.close({ discard: true });
    let attempts = 0;
    const tab = await newTab({ token: () => new Promise(() => { attempts += 1; }) }).open('ann');
    await tab.open('home', { wait: false });
    const page = show(null, ({ useQuery }) => {
      const state = useQuery(() => tab, 'list', () => ({ spaces: ['home'], server: ['in HTML'] }));
      return () => state().value;
    });
    await page.mustShow(['later']);
    expect([attempts, tab.health.links[0]?.state]).toEqual([1, 'connecting']);
  });

  test('a tab whose scripts arrive after a sign-out drops the rows of its HTML', async () => {
    vi.stubGlobal('location', document.location);
    const { client, newTab } = await annsHome();
    await client.signOut('ann');
    const late = newTab({ token: () => new Promise(() => undefined) });
    await show(null, ({ useReplica, useQuery }) => {
      const state = useQuery(useReplica(late, () => 'ann'), 'list', () => ({ spaces: ['home'], server: ['in HTML'] }));
      return () => state().value;
    }).mustShow(null);
  });

  test("the server's value stays in a second tab until the server has answered", async () => {
    const { newTab, home, addElsewhere } = await annsHome();
    await home.mutate.add('a').until('decided');
    home.close();
    await addElsewhere('home', 'b');
    const client = newTab();
    const page = show(null, ({ useReplica, useSpace, useQuery }) => {
      const replica = useReplica(client, () => 'ann');
      useSpace(replica, () => 'home');
      const state = useQuery(replica, 'list', () => ({ spaces: ['home'], server: ['in HTML'] }));
      return () => state().value?.join();
    });
    await page.mustShow('a,b');
    expect([...new Set(page.rendered)]).toEqual(['in HTML', 'a,b']);
  });

  test('the errors of a client, a space and a query reach the error boundary', async () => {
    const { newTab, replica, home } = await annsHome();
    const client = newTab({ url: 'nowhere' });
    const pages = {
      'not the address': show(null, ({ useReplica }) => useReplica(client, () => 'ann')),
      'not a valid space name': show(null, ({ useSpace }) => useSpace(() => replica, () => 'a b')),
      'JSON': show(null, ({ useLive }) => useLive(() => home, (tx) => ids(tx).map((id) => JSON.parse(id)))),
    };
    await pages.JSON.mustShow([]);
    await home.mutate.add('milk').until('decided');
    for (const [message, { errors }] of Object.entries(pages)) {
      await expect.poll(() => errors.join(), OFTEN).toContain(message);
      errors.length = 0;
    }
  });
});

describe('useReplica in React', () => {
  const h = React.createElement;
  const List = ({ replica }: { replica: Replica<Todos> }) =>
    JSON.stringify(forReact.useLive(forReact.useSpace(replica, 'home'), ids, []));

  async function newRoute() {
    const { newTab, addElsewhere } = await newDevice();
    await addElsewhere('home', 'milk');
    const client = newTab();
    function Without() {
      forReact.useReplica(client, 'ann');
      return 'null';
    }
    function Route() {
      const replica = forReact.useReplica(client, 'ann');
      return h('p', null, replica ? h(List, { replica }) : h(Without));
    }
    const screen = newScreen();
    const root = createRoot(screen.element);
    onTestFinished(() => root.unmount());
    return { ...screen, client, root, route: h(React.Suspense, { fallback: 'spinner' }, h(Route)) };
  }

  test('shows no fallback for a child that suspends, and a child that a sign-out mounts opens nothing', async () => {
    const { client, root, route, mustShow, texts } = await newRoute();
    root.render(route);
    await mustShow(['milk']);
    expect([...texts].join()).not.toContain('spinner');
    const open = vi.spyOn(client, 'open');
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    await client.signOut('ann', { discard: true }).finally(() => vi.useRealTimers());
    await mustShow(null);
    expect(open).not.toHaveBeenCalled();
  });

  test.runIf(!React.version.startsWith('18.'))('takes the rows out of a hidden route', async () => {
    const { client, root, route, mustShow, element } = await newRoute();
    root.render(h(React.Activity, { mode: 'visible', children: route }));
    await mustShow(['milk']);
    root.render(h(React.Activity, { mode: 'hidden', children: route }));
    await expect.poll(() => element.innerHTML).toContain('display: none');
    await client.signOut('ann');
    await mustShow(null);
  });
});

test("on a server, Vue renders the server's value and opens nothing", async () => {
  const { client, replica } = await annsHome();
  const opens = [vi.spyOn(client, 'open'), vi.spyOn(replica, 'open')];
  const setup = () => {
    forVue.useSpace(replica, 'other');
    const state = forVue.useQuery(forVue.useReplica(client, 'ann'), 'list', { spaces: ['home'], server: ['in HTML'] });
    return () => state.value.value?.join();
  };
  expect(await renderToString(Vue.createSSRApp({ setup }))).toBe('in HTML');
  for (const open of opens) expect(open).not.toHaveBeenCalled();
});

// Vue 3.4.0 crashes if the first page that any Suspense of a process replaces is still pending,
// because both pages get the ID 0. It doesn't while hydrating, so that case comes first.
test.each(['createSSRApp', 'createApp'] as const)('a store of Vue opens although its first page is never mounted (%s)', async (create) => {
  const { client, home } = await annsHome();
  home.mutate.add('milk');
  let store: Vue.Ref<unknown> | undefined;
  const useStore = () => store ??= Vue.effectScope(true).run(() => forVue.useLive(forVue.useSpace(forVue.useReplica(client, 'ann'), 'home'), ids));
  const Waiting = { setup: () => useStore() && new Promise(() => undefined) };
  const isFirst = Vue.ref(true);
  const { element, mustShow } = newScreen();
  // Vue 3.4.0 also needs an element around a pending page in order to replace it.
  element.innerHTML = '<main><p></p></main>';
  const page = Vue[create](() => Vue.h(Vue.Suspense, null, () => (isFirst.value ? Vue.h('main', Vue.h(Waiting)) : Vue.h('p', JSON.stringify(useStore()?.value)))));
  page.mount(element);
  onTestFinished(() => page.unmount());
  if (create === 'createSSRApp') expect(store?.value).toBeUndefined();
  isFirst.value = false;
  await mustShow(['milk']);
});

test('Vue has each hook of React', () => {
  const inEntriesOfTheirOwn = ['useDraft', 'useQuery', 'useRefusals'];
  expect(Object.keys(forVue).sort()).toEqual([...Object.keys(forReact), ...inEntriesOfTheirOwn].sort());
});
