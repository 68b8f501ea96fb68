/** The part of `space.read` that a page loads after its start: the wait for the server. */
import type { AppDefinition } from '../model/index.js';
import type { OxbowError, SpaceId } from '../protocol/index.js';
import { spaceClosed } from '../host/host-errors.js';
import type { Page } from '../host/page.js';
import { whenCurrent } from '../replica/links/reads.js';
import type { SpaceHealth } from './health.js';
import { unread } from './unanswered.js';

interface ReadSpace<A extends AppDefinition> {
  readonly id: SpaceId;
  readonly health: SpaceHealth;
  readonly page: Pick<Page<A>, 'ask'>;
}

export interface SpaceRead {
  readonly stop: () => void;
  /** Says why there has been no answer. */
  timedOut(timeoutMs: number): OxbowError;
}

/**
 * Calls `query` once the committed rows contain every commit that anybody knows of now. `fail` gets
 * its error, or `too-many-reads` or `space-not-open`.
 */
export function readWhenCurrent<A extends AppDefinition>(
  { id: space, health, page }: ReadSpace<A>, query: () => void, fail: (error: unknown) => void,
): SpaceRead {
  const orFail = <T>(task: () => T): T | undefined => {
    try {
      return task();
    } catch (error) {
      fail(error);
      return undefined;
    }
  };
  const stop = orFail(() => page.ask(({ machine }) => {
    if (!machine.spaces.has(space)) throw spaceClosed(space);
    return whenCurrent(machine, space, () => orFail(query));
  }));
  return {
    stop: () => stop?.(),
    timedOut: (timeoutMs) =>
      unread([{ space, stalled: health.stalled, links: health.links }], timeoutMs),
  };
}
