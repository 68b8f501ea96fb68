/** Replicas and spaces that are still opening. React waits for their promise (Suspense). */
import * as React from 'react';
import { useEffect, useInsertionEffect, useReducer, useRef } from 'react';
import type { AppDefinition } from '../model/index.js';
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import { originalOf } from '../bindings/across-store.js';
import { askedFor, retain } from '../bindings/shared-spaces.js';
import { tracked } from '../bindings/tracked-promise.js';

/**
 * What the hooks accept as a replica or a space: the value itself, a promise of it, or undefined
 * during server rendering. The component suspends until a promise resolves, so pass the same
 * promise in every render.
 */
export type Opening<T> = T | PromiseLike<T> | undefined;

export function useOpened<T extends object>(opening: Opening<T>): T | undefined {
  if (opening === undefined || !('then' in opening)) return originalOf(opening);
  // React 18 has no `use`, and bundlers refuse a missing export if they can see its name.
  const use: typeof readOrThrow = Reflect.get(React, 'use') ?? readOrThrow;
  // reason: neither a replica nor a space has a `then`.
  return use(opening as PromiseLike<T>);
}

function readOrThrow<T>(promise: PromiseLike<T>): T {
  const known = tracked(promise);
  if (known.status === 'fulfilled') return known.value;
  throw known.status === 'rejected' ? known.reason : promise;
}

/**
 * Opens a space, and suspends the component until it is open. If opening fails, the error goes to
 * the nearest error boundary, and resetting the boundary tries again. The hook doesn't wait for the
 * first download, so show a loading state while `health.loading` is true.
 *
 * The hook returns undefined while `replica` or `name` is undefined. A component that was shown
 * like that doesn't suspend when they arrive, but gets undefined until the space is open.
 *
 * The space is closed five seconds after the last component that uses it unmounts. If other code
 * needs it for longer, call `replica.open` yourself.
 *
 * @example
 * ```tsx
 * const team = useSpace(replica, 'team-42');
 * ```
 */
export function useSpace<A extends AppDefinition>(
  replica: Replica<A> | PromiseLike<Replica<A>>, name: string,
): Space<A>;
export function useSpace<A extends AppDefinition>(
  replica: Opening<Replica<A>>, name: string | undefined,
): Space<A> | undefined;
export function useSpace<A extends AppDefinition>(
  replica: Opening<Replica<A>>, name: string | undefined,
): Space<A> | undefined {
  const opened = useOpened(replica);
  const asked = opened && name !== undefined ? askedFor(opened, name) : undefined;
  const isShownWithout = useRef(false);
  const isAwaited = isShownWithout.current && asked?.space.status === 'pending';
  const space = useOpened<Space<A>>(isAwaited ? undefined : asked?.space);
  // Other effects are undone while `Activity` hides a component, although it may still render.
  useInsertionEffect(() => asked && retain(asked), [asked]);
  useInsertionEffect(() => {
    isShownWithout.current = space === undefined;
  }, [space]);
  const [, renderAgain] = useReducer((renders: number) => renders + 1, 0);
  useEffect(() => {
    if (asked?.isClosed === true) renderAgain();
    else if (isAwaited) asked.space.then(() => renderAgain(), () => renderAgain());
  }, [asked, isAwaited]);
  return space;
}
