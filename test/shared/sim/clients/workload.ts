/** Chooses at random what the simulated users do. */
import type { ConflictRecord } from '../../../../packages/sdk/src/replica/outcomes/conflict.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { OxbowError, type ReadTx } from '@oxbow/sdk/internal';
import { columnsOf, spotOf } from '../checks/lists.js';
import { hasFeature } from '../combined.js';
import { drawStock } from '../constraints/draw.js';
import { drawSave } from '../saves/draw.js';
import { drawTicket } from '../constraints/tickets.js';
import { HOURS, LIST, POSTED, type app, type Booking, type Pin } from './app.js';
import type { Random } from '../world/random.js';
import type { Swarm } from '../swarm.js';

export interface Drawn {
  readonly name: string;
  readonly args: unknown;
}

/**
 * Errors with which an undo may fail in the simulation. The update was undone before, was rejected
 * or is forgotten, or a newer version of the app wrote it or migrated its rows.
 */
export const CANNOT_UNDO = new Set(['undo-rejected', 'undo-unknown', 'app-outdated', 'mutation-unknown']);

/** Returns undefined if the undo fails with one of these errors. */
export function unlessImpossible<T>(undo: () => T): T | undefined {
  try {
    return undo();
  } catch (error) {
    if (error instanceof OxbowError && CANNOT_UNDO.has(error.code)) return undefined;
    throw error;
  }
}

/**
 * An editor makes new edits instead, and authors.ts expects each post and answer only once. The
 * retry of a stamp would be meant for whichever ticket has its key by then.
 */
const NEVER_RETRIED = new Set(['write', 'post', 'answer', 'stamp', 'stampThere', 'stampStub']);

/** Users retry what has surely not taken effect. They repeat an undo by undoing again. */
export const isRetried = ({ name, outcome, undoes }: ConflictRecord): boolean =>
  outcome.kind === 'rejected' && outcome.code !== 'maybe-applied' && undoes === undefined && !NEVER_RETRIED.has(name);

/**
 * Draws a call of a mutation. Its argument `wish` makes the arguments of each call unique, so that
 * the checkers can see whether a call is applied twice.
 */
export function drawMutation(random: Random, replica: SpaceReplica<typeof app>, swarm: Swarm): Drawn {
  if (swarm.constraints && random.chance(0.3)) return drawTicket(random, replica, swarm);
  if (swarm.constraints && random.chance(0.75)) return drawStock(random, replica, swarm.spaces);
  if (swarm.saves && random.chance(0.75)) return drawSave(random, replica, swarm.spaces);
  if (hasFeature(swarm, 'ordered lists') && random.chance(0.35)) {
    return random.chance(0.3) ? drawPaste(random) : drawMove(random, replica);
  }
  if (swarm.members !== undefined && random.chance(swarm.members.shifts)) {
    const id = anyBooking(random, replica)?.id;
    const to = random.pick(swarm.spaces.filter((name) => name !== replica.insides.state.space));
    if (id !== undefined) return { name: 'shift', args: { id, to, wish: random.uint32() } };
  } else if (swarm.sharing !== undefined && random.chance(swarm.sharing.posts)) {
    return drawPost(random, replica, swarm);
  }
  const { gifts } = swarm.money;
  if (gifts > 0 && random.chance(gifts)) {
    const others = swarm.spaces.filter((name) => name !== replica.insides.state.space);
    const to = random.chance(0.3) ? others : [random.pick(others)];
    if (swarm.money.appends > 0 && random.chance(swarm.money.appends)) {
      const [first = '', ...rest] = to;
      const home = replica.insides.state.space;
      // Some updates only read the other spaces, and some only write to them.
      const args = random.chance(0.5) ? { to: [home, ...rest], from: [first] } : { to, from: [home] };
      return { name: 'append', args: { ...args, list: LIST, value: random.uint32().toString(36) } };
    }
    return { name: 'give', args: { to, euros: random.int(1, 8), wish: random.uint32() } };
  }
  // A pin on a moved booking depends on another space. The checks expect that only of answers.
  const isPin = swarm.members === undefined && swarm.app.pins > 0 && random.chance(swarm.app.pins);
  const { name, args } = isPin ? drawPin(random, replica) : drawWish(random, replica, swarm);
  return { name, args: { ...inForm(replica, args), wish: random.uint32() } };
}

/** Draws a call that uses one space, and depends on no other update. */
export const drawPlain = (random: Random, replica: SpaceReplica<typeof app>): Drawn =>
  ({ name: 'add', args: { ...inForm(replica, { id: 'x', by: 1 }), wish: random.uint32() } });

/** Draws a call whose mutation has an inverse. Such calls often write the same rows. */
export function drawUndoable(random: Random, replica: SpaceReplica<typeof app>, swarm: Swarm): Drawn {
  if (hasFeature(swarm, 'ordered lists') && random.chance(0.5)) return drawMove(random, replica);
  if (random.chance(0.25)) return drawPlain(random, replica);
  const wish = random.uint32();
  const booking = anyBooking(random, replica);
  if (booking !== undefined && random.chance(0.5)) return { name: 'cancel', args: { id: booking.id, wish } };
  const id = `b${random.uint32().toString(36)}`;
  return { name: 'book', args: { id, room: random.pick(swarm.rooms), hour: random.int(0, 2), title: `by ${id}`, orElse: [], wish } };
}

const COLUMNS = ['todo', 'todo', 'done'];
const CARDS = ['c1', 'c2', 'c3', 'c4', 'c5', 'c6'];
/** No rank of at most 32 characters fits between these. */
const LONG_RANKS = ['V', 'W'].map((last) => `a0${last.padStart(30, 'V')}`);

const drawPaste = (random: Random): Drawn => ({
  name: 'pasteCard',
  args: { id: random.pick(CARDS), column: random.pick(COLUMNS), rank: random.pick(LONG_RANKS), wish: random.uint32() },
});

/** Draws a new card, a move or a deletion, as by dragging in the lists that the user sees. */
function drawMove(random: Random, replica: SpaceReplica<typeof app>): Drawn {
  const [id, column] = [random.pick(CARDS), random.pick(COLUMNS)];
  const { from, columns } = replica.query((tx: ReadTx<typeof app>) => ({ from: spotOf(tx, id), columns: columnsOf(tx.card.all()) }));
  const others = (columns[column] ?? []).filter((other) => other !== id);
  const index = random.int(0, others.length + 1);
  const to = from !== null && random.chance(0.2) ? null : { column, after: others[index - 1] ?? null, before: others[index] ?? null };
  return { name: 'moveCard', args: { id, to, from, wish: random.uint32() } };
}

/** Draws a post to other spaces, or an answer. Most answers are to a post that still waits. */
function drawPost(random: Random, space: SpaceReplica<typeof app>, { spaces }: Swarm): Drawn {
  const own = { id: `p${random.uint32().toString(36)}`, wish: random.uint32() };
  const postsIn = (view: 'committed' | 'tentative'): readonly string[] => {
    const pins: readonly Pin[] = space.query((tx: ReadTx<typeof app>) => tx.pin.all(), { view });
    return pins.filter(({ booking }) => booking === POSTED).map(({ id }) => id);
  };
  const [shown, committed] = [postsIn('tentative'), new Set(postsIn('committed'))];
  const waiting = shown.filter((id) => !committed.has(id));
  if (shown.length > 0 && random.chance(waiting.length > 0 ? 0.6 : 0.1)) {
    return { name: 'answer', args: { ...own, post: random.pick(waiting.length > 0 ? waiting : shown) } };
  }
  const others = spaces.filter((name) => name !== space.insides.state.space);
  const to = random.chance(0.3) ? others : [random.pick(others)];
  const booking = anyBooking(random, space)?.id;
  return { name: 'post', args: { ...own, to, ...(booking !== undefined && { booking }) } };
}

/**
 * Converts arguments to the version of the app that the client runs. Version 2 has `amount` instead
 * of `by`.
 */
function inForm(space: SpaceReplica<typeof app>, args: object): object {
  if (space.insides.state.runner.app.version === 1 || !('by' in args)) return args;
  const { by: amount, ...others } = args;
  return { ...others, amount };
}

const MANY_COUNTERS = Array.from({ length: 12 }, (_, i) => `c${i}`).concat('x', 'y');

function drawPin(
  random: Random, space: SpaceReplica<typeof app>,
): { readonly name: string; readonly args: object } {
  const booking = anyBooking(random, space)?.id ?? 'none';
  const id = `p${random.uint32().toString(36)}`;
  return { name: random.pick(['pin', 'pin', 'pinOrAsk', 'pinAnyhow']), args: { id, booking } };
}

function drawWish(
  random: Random, space: SpaceReplica<typeof app>, swarm: Swarm,
): { readonly name: string; readonly args: object } {
  const id = `b${random.uint32().toString(36)}`;
  const slot = (): { room: string; hour: number } => ({
    room: random.pick(swarm.rooms), hour: random.int(0, HOURS),
  });
  const { upgradeAtMs, changed } = swarm.app;
  const kind = changed > 0 && random.chance(changed) ? 5 : random.int(0, 10);
  if (kind < 3) {
    const orElse = Array.from({ length: random.int(0, 3) }, slot);
    const title = `by ${id}`.padEnd(swarm.titleChars, '.');
    return { name: 'book', args: { id, ...slot(), title, orElse } };
  }
  if (kind < 5) return { name: 'firstFree', args: { id, room: random.pick(swarm.rooms) } };
  if (kind === 5) {
    // If the app is upgraded in this run, use many counters. Then the server needs several commits
    // to migrate their rows.
    const ids = upgradeAtMs === Infinity ? ['x', 'y'] : MANY_COUNTERS;
    return { name: 'add', args: { id: random.pick(ids), by: random.int(1, 5) } };
  }
  if (kind === 6) return { name: 'brittle', args: { id: random.pick(['x', 'y']) } };
  const booking = anyBooking(random, space);
  if (booking === undefined) return { name: 'add', args: { id: 'x', by: 1 } };
  if (kind === 7) return { name: 'move', args: { id: booking.id, ...slot() } };
  return { name: 'cancel', args: { id: booking.id } };
}

function anyBooking(random: Random, space: SpaceReplica<typeof app>): Booking | undefined {
  const bookings: readonly Booking[] = space.query((tx: ReadTx<typeof app>) => tx.booking.all());
  return bookings.length === 0 ? undefined : random.pick(bookings);
}
