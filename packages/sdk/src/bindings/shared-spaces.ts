/**
 * The spaces that components have opened. A space stays open for a while after its last component,
 * because loading it again for the next page would show an empty list first.
 */
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import type { AppDefinition } from '../model/index.js';
import { tracked, type Tracked } from './tracked-promise.js';

/** One `open` of a space, which all components that use the space share. */
export interface Asked<S = { close(): void }> {
  readonly space: Tracked<S>;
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

export function askedFor<A extends AppDefinition>(
  replica: Replica<A>, name: string,
): Asked<Space<A>> {
  const ofReplica = spaces.get(replica) ?? new Map<string, Asked>();
  spaces.set(replica, ofReplica);
  let asked = ofReplica.get(name);
  if (asked === undefined || isOver(asked)) {
    // A component shows the progress of the first download itself.
    asked = ask(tracked(replica.open(name, { wait: false })), (closed) => {
      if (ofReplica.get(name) === closed) ofReplica.delete(name);
    });
    ofReplica.set(name, asked);
  }
  if (asked.users === 0) asked.closeAfter(UNMOUNTED_MS);
  // reason: `asked` belongs to this replica, so the space has the type of its app.
  return asked as Asked<Space<A>>;
}

/** Keeps the space open for a mounted component, until the returned function is called. */
export function retain(asked: Asked): () => void {
  asked.users += 1;
  return () => {
    asked.users -= 1;
    asked.closeAfter(LINGER_MS);
  };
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
    space, toldAt: undefined, users: 0, isClosed: false,
    closeAfter: (ms) => {
      cancel();
      cancel = afterLinger(close, ms);
    },
  };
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
  if (asked.space.status !== 'rejected') return false;
  const now = performance.now();
  asked.toldAt ??= now;
  return now - asked.toldAt > STANDS_MS;
}
