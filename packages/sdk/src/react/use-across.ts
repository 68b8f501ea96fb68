/** `useAcross`: many spaces that a component reads like one. */
import { useInsertionEffect, useMemo } from 'react';
import { sameValue, type AppDefinition } from '../model/index.js';
import type { Across, LiveNames } from '../api/across.js';
import type { Replica } from '../api/replica.js';
import { afterLinger } from '../bindings/shared-spaces.js';
import { useOpened, type Opening } from './opened.js';
import { NOTHING, storeOf, unlessClosed, type Store } from '../bindings/store.js';
import { useLayoutEffectInBrowser, useStore } from './use-store.js';

type Names = readonly string[] | LiveNames;

/**
 * Opens many spaces so that a component can query them as one, like `replica.across`. Pass the
 * result to {@link useLive}, {@link usePending} or {@link useConflicts}.
 *
 * You can pass a new `names` array in each render. The hook returns the same object when the list
 * changes, so the spaces that stay in the list stay on screen. The component doesn't suspend while
 * the spaces load, but re-renders when the result's `names`, `missing` or `loading` change. The
 * spaces are closed five seconds after it unmounts.
 *
 * @example
 * ```tsx
 * const names = sites.map((site) => `{${site.id}}/2026-12`);
 * const month = useAcross(replica, names);
 * const due = useLive(month, (tx) => tx.inspection.index('byDue').all(), []);
 * ```
 */
export function useAcross<A extends AppDefinition>(
  replica: Replica<A> | PromiseLike<Replica<A>>, names: Names,
): Across<A>;
export function useAcross<A extends AppDefinition>(
  replica: Opening<Replica<A>>, names: Names,
): Across<A> | undefined;
export function useAcross<A extends AppDefinition>(
  replica: Opening<Replica<A>>, names: Names,
): Across<A> | undefined {
  const opened = useOpened(replica);
  const { list, across, state } = useMemo(() => {
    const list = new RenderedNames(names);
    const across = opened?.across(list);
    const state: Store<unknown> = across === undefined
      ? NOTHING
      : storeOf(() => [across.names, across.missing, across.loading], (fn) => across.subscribe(fn));
    return { list, across, state };
  }, [opened]);
  useLayoutEffectInBrowser(() => list.show(names), [list, names]);
  // Other effects are undone while Suspense or `Activity` hides a component that keeps its state.
  useInsertionEffect(() => () => void afterLinger(() => list.rest()), [list]);
  useStore(state);
  return across;
}

/**
 * The names of the last render that React has shown. Before the first one the list is idle, so a
 * render that is thrown away leaves nothing to close.
 */
class RenderedNames implements LiveNames {
  isIdle = true;
  #names: Names;
  #onChange: (() => void) | undefined;
  #stop: (() => void) | undefined;

  constructor(names: Names) {
    this.#names = names;
  }

  get(): readonly string[] {
    const names = this.#names;
    return 'get' in names ? unlessClosed(() => names.get(), () => []) : names;
  }

  /** Only the one `Across` subscribes. */
  subscribe(fn: () => void): () => void {
    this.#onChange = fn;
    return () => (this.#onChange = undefined);
  }

  show(names: Names): void {
    const isSame = names === this.#names || (Array.isArray(names) && sameValue(names, this.#names));
    if (!isSame || this.isIdle) this.#set(names, false);
  }

  rest(): void {
    this.#set([], true);
  }

  #set(names: Names, isIdle: boolean): void {
    this.#stop?.();
    this.#stop = 'get' in names ? names.subscribe(() => this.#onChange?.()) : undefined;
    this.#names = names;
    this.isIdle = isIdle;
    this.#onChange?.();
  }
}
