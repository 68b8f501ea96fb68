/**
 * Opens spaces for the time of one call, such as `replica.read`, and closes them afterwards. A link
 * carries only so many spaces. So if the calls under way use too many, further calls wait in line.
 * This file is loaded on demand, together with those calls.
 */
import type { Clock } from '../drivers/clock.js';
import { OxbowError, type SpaceId } from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import type { Closing, Waiting } from '../host/closing.js';

export interface LendingParts<Opened> {
  readonly clock: Pick<Clock, 'after'>;
  readonly closing: Closing;
  /** Opens the space until `close` is called. It does not count towards the app's limit. */
  readonly open: (space: SpaceId, waiting: Waiting) => Promise<Opened & { close(): void }>;
}

export interface Patience extends Waiting {
  /** How long the call may wait in line. Default: without end. */
  readonly timeoutMs?: number | undefined;
}

interface Call {
  readonly spaces: readonly SpaceId[];
  readonly begin: () => void;
}

class Line {
  /** How many of the calls under way use each space. */
  readonly #used = new Map<SpaceId, number>();
  readonly #waiting = new Set<Call>();

  get length(): number {
    return this.#waiting.size;
  }

  enter(call: Call): void {
    this.#waiting.add(call);
    this.#admit();
  }

  /** The call has ended, or has given up waiting. */
  leave(call: Call): void {
    if (!this.#waiting.delete(call)) for (const space of call.spaces) this.#count(space, -1);
    this.#admit();
  }

  /** Calls begin in their order, so that one with many spaces does not starve. */
  #admit(): void {
    for (const call of this.#waiting) {
      const more = call.spaces.filter((space) => !this.#used.has(space)).length;
      if (this.#used.size + more > limits.lentSpacesMax) return;
      this.#waiting.delete(call);
      for (const space of call.spaces) this.#count(space, 1);
      call.begin();
    }
  }

  #count(space: SpaceId, by: number): void {
    const count = (this.#used.get(space) ?? 0) + by;
    if (count === 0) this.#used.delete(space);
    else this.#used.set(space, count);
  }
}

/** One line for each replica. */
const lines = new WeakMap<Closing, Line>();

/**
 * Opens the spaces, which must differ, runs `use`, and closes them. Errors: `too-many-spaces`,
 * those of `open` and those of `use`.
 */
export async function withSpaces<Opened extends object, R>(
  { clock, closing, open }: LendingParts<Opened>, spaces: readonly SpaceId[],
  { signal, timeoutMs }: Patience, use: (...opened: NoInfer<Opened>[]) => Promise<R>,
): Promise<R> {
  const max = limits.lentSpacesMax;
  if (spaces.length > max) throw tooMany(`One call can use ${max} spaces, not ${spaces.length}. Name fewer.`);
  const line = lines.get(closing) ?? new Line();
  lines.set(closing, line);
  const busy = (): OxbowError => tooMany(`Other calls are using ${max} spaces. Make fewer calls at a time, or wait longer.`);
  if (timeoutMs !== undefined && line.length >= limits.readsWaitingMax) throw busy();
  const ends: (() => void)[] = [];
  try {
    await closing.race<void>((begin, reject) => {
      const call = { spaces, begin };
      ends.push(() => line.leave(call));
      line.enter(call);
      if (timeoutMs === undefined) return () => undefined;
      return clock.after(timeoutMs, () => reject(busy()));
    }, { signal });
    const opening = spaces.map(async (space) => {
      const opened = await open(space, { signal });
      ends.push(() => opened.close());
      return opened;
    });
    // If one space fails, the others must still be closed.
    await Promise.allSettled(opening);
    return await use(...await Promise.all(opening));
  } finally {
    for (const end of ends.reverse()) end();
  }
}

/** The same for one space. */
export function withSpace<Opened extends object, R>(
  parts: LendingParts<Opened>, space: SpaceId, { signal }: Waiting,
  use: (opened: Opened) => Promise<R>,
): Promise<R> {
  return withSpaces(parts, [space], { signal }, use);
}

const tooMany = (problem: string): OxbowError => new OxbowError('too-many-spaces', problem);
