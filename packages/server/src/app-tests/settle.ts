/**
 * Waits until devices agree with their server. An empty queue does not prove that: a commit may be
 * on its way to a reader, and so may the news that a right has begun or ended. So each device also
 * makes a linearizable read of each open space, and asks its live queries anew, until a round has
 * changed nothing.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError, type Replica, type Space, type SpaceHealth, type Stall } from '@oxbow/sdk';
import type { AppDefinition } from '@oxbow/sdk/internal';

const POLL_MS = 2;
const WAKE_MS = 20;
/** Only the time limit of `settle` shall end the wait for a list of spaces. */
const LISTING_MS = 3_600_000;
/** Closed spaces with waiting updates are in memory, too, and may be more than an app can open. */
const SPACES_AT_ONCE = 32;
const FROZEN_DATE = 'Date.now() stands still, so a device may wait for ever to retry something. ' +
  "Let the clock run, in Vitest with vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true }).";

/** The part of the SDK's `Inspection` that tells which spaces are in memory. */
interface Host {
  readonly machine: {
    readonly spaces: ReadonlyMap<string, unknown>;
    readonly extensions: readonly { readonly liveQueries?: readonly LiveQuery[] }[];
  };
  facts(space: string): Pick<SpaceHealth, 'csn' | 'pending' | 'stalled'> | undefined;
}

/** The part of the SDK's `LiveInsides` that tells whether a named query has its answers. */
interface LiveQuery {
  readonly name: string;
  readonly parts: readonly {
    readonly space: string; readonly isAwaited: boolean; readonly stall?: Stall;
  }[];
  askAgain(): void;
}

const hostOf = (replica: object): Host =>
  // reason: api/inspection.ts of the SDK defines this symbol, and what a replica has under it.
  (Reflect.get(replica, Symbol.for('@oxbow/sdk inspection')) as { host: Host }).host;

const queriesOf = (replica: object): LiveQuery[] =>
  hostOf(replica).machine.extensions.flatMap(({ liveQueries = [] }) => liveQueries);

const awaitsAnswer = (replica: object): boolean =>
  queriesOf(replica).some(({ parts }) => parts.some(({ isAwaited }) => isAwaited));

const lacksRight = (stall: Stall | undefined): boolean =>
  stall?.code === 'forbidden' || stall?.code === 'access-ended';

export async function settle<A extends AppDefinition>(
  replicas: readonly Replica<A>[], timeoutMs: number,
): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs);
  setMaxListeners(0, signal);
  const startedAt = Date.now();
  const isDateFrozen = (): boolean => Date.now() === startedAt;
  // A jump of the date ends a link, and if the date then stands still, no backoff ever ends.
  const waking = setInterval(() => {
    if (isDateFrozen()) for (const replica of replicas.filter(isReconnecting)) replica.wake();
  }, WAKE_MS);
  let before: string | undefined;
  try {
    for (;;) {
      const online = replicas.filter(isOnline);
      await Promise.all(online.map((replica) => catchUp(replica, signal)));
      const after = online.flatMap(describe).join('\n');
      // A forbidden query may have begun a new link while the other devices caught up.
      if (after === before && !online.some(awaitsAnswer)) return;
      before = after;
      signal.throwIfAborted();
    }
  } catch (cause) {
    if (!signal.aborted) throw cause;
    const lines = replicas.filter(isOnline).flatMap(describe);
    if (isDateFrozen()) lines.push(FROZEN_DATE);
    throw new OxbowError('not-settled', `The devices do not agree with the server after ${timeoutMs} ms:\n${lines.join('\n')}`, { cause });
  } finally {
    clearInterval(waking);
  }
}

const isOnline = <A extends AppDefinition>(replica: Replica<A>): boolean =>
  !replica.offline && replica.health.links.some(({ state }) => state !== 'offline');

const isReconnecting = <A extends AppDefinition>(replica: Replica<A>): boolean =>
  isOnline(replica) && replica.health.links.some(({ state }) => state !== 'live');

const namesIn = <A extends AppDefinition>(replica: Replica<A>): string[] =>
  [...hostOf(replica).machine.spaces.keys()];

function describe<A extends AppDefinition>(replica: Replica<A>): string[] {
  const lines = namesIn(replica).map((name) => {
    const { csn, pending, stalled } = hostOf(replica).facts(name) ?? {};
    const reason = stalled === undefined ? '' : `, ${stalled.code}: ${stalled.message}`;
    return `${replica.user} in '${name}': ${csn} commits, ${pending} updates wait${reason}`;
  });
  for (const { name, parts } of queriesOf(replica)) {
    for (const { space, isAwaited, stall } of parts) {
      const reason = stall === undefined ? '' : `, ${stall.code}: ${stall.message}`;
      lines.push(`${replica.user} in '${space}': the query '${name}' ${isAwaited ? 'waits' : 'is answered'}${reason}`);
    }
  }
  const files = replica.health.files?.unsynced ?? 0;
  return files === 0 ? lines : [...lines, `${replica.user}: ${files} files wait`];
}

async function catchUp<A extends AppDefinition>(
  replica: Replica<A>, signal: AbortSignal,
): Promise<void> {
  const names = namesIn(replica);
  while (names.length > 0) {
    await Promise.all(names.splice(0, SPACES_AT_ONCE).map(async (name) => {
      const space = await replica.open(name, { signal, wait: false });
      try {
        await catchUpIn(replica, space, signal);
      } finally {
        space.close();
      }
    }));
  }
  for (const query of queriesOf(replica)) query.askAgain();
  while (awaitsAnswer(replica)) await sleep(POLL_MS, undefined, { signal });
}

async function catchUpIn<A extends AppDefinition>(
  replica: Replica<A>, space: Space<A>, signal: AbortSignal,
): Promise<void> {
  const { health } = space;
  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await sleep(POLL_MS, undefined, { signal });
  };
  // The server lists a space only if the user may read it now. The device may not know that yet.
  const { names } = await replica.spaces(space.id, { signal, timeoutMs: LISTING_MS });
  const isReadable = names.includes(space.id);
  if (isReadable) await until(() => space.right !== undefined);
  await until(() =>
    lacksRight(health.stalled) || health.pending + (health.files?.unsynced ?? 0) === 0);

  const reading = new AbortController();
  const isRefused = (): boolean => lacksRight(health.stalled) && space.right === undefined;
  const ends = [
    space.read(() => undefined, { signal: AbortSignal.any([signal, reading.signal]) }),
    until(() => reading.signal.aborted || isRefused()),
  ];
  await Promise.race(ends).finally(() => reading.abort());
}
