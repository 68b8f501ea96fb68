/**
 * Mounts one component in React, Vue or Svelte, so that the same tests run on all three. The
 * component gets hooks that take getters and return one, and it shows its result as JSON.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Across, Client, ConflictOf, ReadTx, Receipt, Replica, Space, SpaceHealth, UnfinishedSpace, ViewOptions } from '@oxbow/sdk';
import type { Files } from '@oxbow/sdk/files';
import type { Draft, Form, RefusalOptions, Refusals } from '@oxbow/sdk/forms';
import { useDraft, useRefusals } from '@oxbow/sdk/forms/react';
import type { AppDefinition } from '@oxbow/sdk/internal';
import type { QueryState } from '@oxbow/sdk/queries';
import { useQuery } from '@oxbow/sdk/queries/react';
import * as forReact from '@oxbow/sdk/react';
import type { UndoStack } from '@oxbow/sdk/undo';
import * as forVue from '@oxbow/sdk/vue';
import { build, type Plugin } from 'esbuild';
import * as React from 'react';
import { createRoot } from 'react-dom/client';
import * as Vue from 'vue';
import { sveltePlugin } from './svelte-plugin.js';
import type { Todos } from './todo-app.js';

type Get<T> = () => T;
type Maybe<T> = Get<T | undefined>;

export interface Hooks {
  useReplica(client: Client<Todos>, user: Maybe<string>): Maybe<Replica<Todos>>;
  useSpace(replica: Maybe<Replica<Todos>>, name: Maybe<string>): Maybe<Space<Todos>>;
  useLive<R>(space: Maybe<Space<Todos> | Across<Todos>>, query: (tx: ReadTx<Todos>) => R, options?: Get<ViewOptions>): Maybe<R>;
  useQuery(
    replica: Maybe<Replica<Todos>>, name: 'list', options: Get<{ spaces: string[]; args?: string; server?: string[] }>,
  ): Get<QueryState<string[]>>;
  useHealth<S>(space: Maybe<Space<Todos>>, select: (health: forReact.HealthState<SpaceHealth>) => S): Maybe<S>;
  useConflicts(space: Maybe<Space<Todos>>): Get<readonly ConflictOf<Todos>[]>;
  useAcross(replica: Maybe<Replica<Todos>>, names: Get<string[]>): Maybe<Across<Todos>>;
  usePending(space: Maybe<Space<Todos> | Across<Todos>>): Get<readonly unknown[]>;
  useReceipt(receipt: Maybe<Receipt>): Maybe<forReact.ReceiptState>;
  useFile(files: Maybe<Files<Todos>>, id: Maybe<string>): Get<forReact.ShownFile>;
  usePresence(space: Maybe<Space<Todos>>, value: Maybe<string>): Get<forReact.PresenceState<Todos>>;
  useUndo(stack: Maybe<UndoStack>): Get<forReact.UndoState>;
  useRight(space: Maybe<Space<Todos>>): Maybe<string>;
  useUnfinished(replica: Maybe<Replica<Todos>>): Get<readonly UnfinishedSpace[]>;
  useDraft<A extends AppDefinition, Row, Values>(space: Maybe<Space<A>>, form: Form<A, Row, Values>, id: Get<string>): Maybe<Draft<Row, Values>>;
  useRefusals<A extends AppDefinition>(replica: Maybe<Replica<A>>, space: Maybe<Space<A>>, options: RefusalOptions<A>): Get<Refusals>;
}

export type Mount = <P>(
  target: HTMLElement, setUp: (hooks: Hooks, props: Get<P>) => Get<string>, first: P, failed: (error: unknown) => void,
) => { set(props: P): void; unmount(): void };

const fixed = <T>(value: T) => () => value;
const reactHooks: Hooks = {
  useReplica: (client, user) => fixed(forReact.useReplica(client, user())),
  useSpace: (replica, name) => fixed(forReact.useSpace(replica(), name())),
  useLive: (space, query, options) => fixed(forReact.useLive(space() as Space<Todos>, query, undefined, { view: options?.().view ?? 'tentative' })),
  useQuery: (replica, name, options) => fixed(useQuery(replica(), name, options())),
  useHealth: (space, select) => fixed(forReact.useHealth(space(), select)),
  useConflicts: (space) => fixed(forReact.useConflicts(space())),
  useAcross: (replica, names) => fixed(forReact.useAcross(replica(), names())),
  usePending: (space) => fixed(forReact.usePending(space())),
  useReceipt: (receipt) => fixed(forReact.useReceipt(receipt())),
  useFile: (files, id) => fixed(forReact.useFile(files(), id())),
  usePresence: (space, value) => fixed(forReact.usePresence(space(), value())),
  useUndo: (stack) => fixed(forReact.useUndo(stack())),
  useRight: (space) => fixed(forReact.useRight(space())),
  useUnfinished: (replica) => fixed(forReact.useUnfinished(replica())),
  useDraft: (space, form, id) => fixed(useDraft(space(), form, id())),
  useRefusals: (replica, space, options) => fixed(useRefusals(replica(), space(), options)),
};

const inReact: Mount = (target, setUp, first, failed) => {
  class Boundary extends React.Component<React.PropsWithChildren> {
    override state = { hasFailed: false };
    static getDerivedStateFromError = () => ({ hasFailed: true });
    override componentDidCatch = failed;
    override render = () => (this.state.hasFailed ? null : this.props.children);
  }
  const Probe = ({ props }: { props: typeof first }) => setUp(reactHooks, fixed(props))();
  const root = createRoot(target, { onCaughtError: () => undefined });
  const h = React.createElement;
  const set = (props: typeof first) => root.render(
    h(React.StrictMode, null, h(Boundary, null, h(React.Suspense, { fallback: '"spinner"' }, h(Probe, { props })))));
  set(first);
  return { set, unmount: () => root.unmount() };
};

/** Vue and Svelte take getters already, and return an object with one field. */
const withGetters = (hooks: object, field: string) => Object.fromEntries(Object.entries(hooks).map(([name, hook]) =>
  [name, (...args: unknown[]) => {
    const result = hook(...args);
    return () => result[field];
  }])) as unknown as Hooks;

const inVue: Mount = (target, setUp, first, failed) => {
  const props = Vue.shallowRef(first);
  const page = Vue.createApp({ setup: () => setUp(withGetters(forVue, 'value'), () => props.value) });
  page.config.errorHandler = failed;
  page.mount(target);
  return { set: (next) => { props.value = next; }, unmount: () => page.unmount() };
};

const SVELTE_FILES = {
  'Probe.svelte': `<script>
    const { setUp } = $props();
    // svelte-ignore state_referenced_locally
    const text = setUp();
    </script>{text()}`,
  'Page.svelte': `<script>
    import Probe from './Probe.svelte';
    const { setUp, failed } = $props();
    </script><svelte:boundary onerror={failed}><Probe {setUp} /></svelte:boundary>`,
  'main.svelte.ts': `
    import { mount, unmount } from 'svelte';
    import Page from './Page.svelte';
    export * as hooks from '@oxbow/sdk/svelte';
    export const mountWith = (hooks) => (target, setUp, first, failed) => {
      let props = $state.raw(first);
      const page = mount(Page, { target, props: { setUp: () => setUp(hooks, () => props), failed } });
      return { set: (next) => { props = next; }, unmount: () => unmount(page) };
    };`,
};

/** The bundle must use the same copy of the SDK's core as the tests. */
const withoutCore: Plugin = {
  name: 'without-core',
  setup: (bundler) => bundler.onResolve({ filter: /^\.\.\/bindings\/[\w-]+\.js$/ }, ({ resolveDir, path }) =>
    ({ path: join(resolveDir, path.replace(/js$/, 'ts')), external: true })),
};

async function compiledForSvelte(): Promise<Mount> {
  mkdirSync('.tmp', { recursive: true });
  const folder = resolve(mkdtempSync('.tmp/svelte-'));
  try {
    for (const [name, text] of Object.entries(SVELTE_FILES)) writeFileSync(join(folder, name), text);
    const outfile = join(folder, 'bundle.mjs');
    await build({
      entryPoints: [join(folder, 'main.svelte.ts')], outfile, bundle: true, format: 'esm',
      conditions: ['oxbow-source', 'production'], plugins: [sveltePlugin, withoutCore],
      // An alias is looked up in the working folder, which may have an older Svelte.
      alias: { svelte: 'svelte' }, absWorkingDir: process.env['OXBOW_LIBRARIES'] ?? folder,
    });
    const { hooks, mountWith } = await import(/* @vite-ignore */ outfile);
    return mountWith(withGetters(hooks, 'current'));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export const FRAMEWORKS = { React: inReact, Vue: inVue, Svelte: await compiledForSvelte() };
