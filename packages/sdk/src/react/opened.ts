/** Replicas and spaces that are still opening. React waits for their promise (Suspense). */
import { use, useEffect, useInsertionEffect, useReducer } from 'react';
import type { AppDefinition } from '../model/index.js';
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';

/**
 * What the hooks accept as a replica or a space: the value itself, a promise of it, or undefined
 * during server rendering. The component suspends until a promise resolves, so pass the same
 * promise in every render.
 */
export type Opening<T> = T | PromiseLike<T> | undefined;

export function useOpened<T extends object>(opening: Opening<T>): T | undefined {
  if (opening === undefined || !('then' in opening)) return opening;
  // reason: React's own type asks for a whole Promise, its code for a `then`.
  return use(opening as Promise<T>);
}

/** One `open` of a space, which all components that use the space share. */
interface Asked {
  readonly space: Promise<{ close(): void }>;
  isRefused: boolean;
  /** When a component first received the error, by `performance.now()`. */
  toldAt: number | undefined;
  /** How many mounted components use the space. */
  users: number;
  isClosed: boolean;
  /** Closes the space after this time, unless a component uses it then. */
  closeAfter(ms: number): void;
}

const spaces = new WeakMap<object, Map<string, Asked>>();

/**
 * How long a failed attempt to open a space is kept. React may ask several times for a promise that
 * has failed. Within this time it gets the same promise again, or it would ask for ever. After this
 * time the next question opens the space anew: a person who presses "Try again" does so later than
 * this.
 */
const STANDS_MS = 300;

/** How long a space stays open after its last component. The next page may use it, too. */
const LINGER_MS = 5_000;

/**
 * How long a space stays open for a component that has rendered but is not mounted. React does not
 * tell whether it has thrown that render away, or still waits for other data.
 */
const UNMOUNTED_MS = 60_000;

/**
 * Opens a space, and suspends the component until it is open. If opening fails, the error goes to
 * the nearest error boundary, and resetting the boundary tries again. The hook returns undefined
 * while `replica` is undefined.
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
  replica: Opening<Replica<A>>, name: string,
): Space<A> | undefined;
export function useSpace<A extends AppDefinition>(
  replica: Opening<Replica<A>>, name: string,
): Space<A> | undefined {
  const opened = useOpened(replica);
  const asked = opened && askedFor(opened, name);
  // reason: `asked` belongs to this replica, so the space has the type of its app.
  const space = useOpened(asked?.space as Promise<Space<A>> | undefined);
  // Other effects are undone while `Activity` hides a component, although it may still render.
  useInsertionEffect(() => {
    if (asked === undefined) return undefined;
    asked.users += 1;
    return () => {
      asked.users -= 1;
      asked.closeAfter(LINGER_MS);
    };
  }, [asked]);
  const [, renderAgain] = useReducer((renders: number) => renders + 1, 0);
  useEffect(() => {
    if (asked?.isClosed === true) renderAgain();
  }, [asked]);
  return space;
}

function askedFor<A extends AppDefinition>(replica: Replica<A>, name: string): Asked {
  const ofReplica = spaces.get(replica) ?? new Map<string, Asked>();
  spaces.set(replica, ofReplica);
  let asked = ofReplica.get(name);
  if (asked === undefined || isOver(asked)) {
    asked = ask(replica.open(name), (closed) => {
      if (ofReplica.get(name) === closed) ofReplica.delete(name);
    });
    ofReplica.set(name, asked);
  }
  if (asked.users === 0) asked.closeAfter(UNMOUNTED_MS);
  return asked;
}

function ask(space: Asked['space'], forget: (closed: Asked) => void): Asked {
  let cancel = (): void => undefined;
  const close = (): void => {
    if (asked.users > 0 || asked.isClosed) return;
    asked.isClosed = true;
    forget(asked);
    // Components get the error of `open` from the promise itself.
    space.then((opened) => opened.close(), () => undefined);
  };
  const asked: Asked = {
    space, isRefused: false, toldAt: undefined, users: 0, isClosed: false,
    closeAfter: (ms) => {
      cancel();
      cancel = afterLinger(close, ms);
    },
  };
  space.catch(() => (asked.isRefused = true));
  return asked;
}

/** Calls `close` later. The returned function cancels that. */
export function afterLinger(close: () => void, ms = LINGER_MS): () => void {
  const timer = setTimeout(close, ms);
  // In Node, a program that renders once must not wait for this timer.
  Object(timer).unref?.();
  return () => clearTimeout(timer);
}

function isOver(asked: Asked): boolean {
  if (!asked.isRefused) return false;
  const now = performance.now();
  asked.toldAt ??= now;
  return now - asked.toldAt > STANDS_MS;
}
