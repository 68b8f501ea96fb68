/**
 * The named queries of one replica that are live, or wait for their answers. The core does not
 * import this file: it joins a machine when it is first used.
 */
import { Backoff } from '../../../protocol/data/backoff.js';
import type { Value } from '../../../protocol/index.js';
import type { LinkHealth } from '../../../replica/links/session.js';
import type { Extension } from '../../../replica/extensions.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { lacksRight, type Stall } from '../../../replica/primitives/stall.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import type { QueryTurn } from './server-line.js';

export interface OpenQuery {
  /** When the query needs its next turn at the latest. */
  readonly dueMs: number;
  endTurn(turn: QueryTurn): void;
  /** Only a live query has these. */
  readonly parts?: ReadonlyMap<string, AskedPart>;
  readonly live?: LiveInsides;
}

interface AskedPart {
  /** How many links in a row have ended before the answer came. */
  readonly missedLinks: number;
  look(queries: OpenQueries, turn: QueryTurn): void;
}

/** What the inspector and the tests of apps see of a live query. */
export interface LiveInsides {
  readonly name: string;
  readonly args: Value;
  readonly parts: readonly PartFacts[];
  /** Asks the server anew, so that each part is awaited until it is up to date. */
  askAgain(): void;
}

export interface PartFacts {
  readonly space: string;
  readonly source: 'device' | 'server';
  /** The last commit that the result has included. */
  readonly csn: number;
  readonly result: { readonly value: Value } | undefined;
  readonly isCurrent: boolean;
  /** True until the source has given a result or a refusal. */
  readonly isAwaited: boolean;
  readonly stall: Stall | undefined;
}

const PAUSES = { baseMs: 100, maxMs: 5_000 };

export class OpenQueries implements Extension {
  readonly machine: ReplicaMachine;
  readonly all = new Set<OpenQuery>();
  #links = '';
  /** The transports whose last attempt to connect has failed. */
  readonly #failed = new Set<string>();

  static of(machine: ReplicaMachine): OpenQueries {
    return machine.extensions.find((one) => one instanceof OpenQueries) ?? new OpenQueries(machine);
  }

  private constructor(machine: ReplicaMachine) {
    this.machine = machine;
    machine.extend('queries', this);
  }

  /** The inspector and `@oxbow/server/testing` find this extension by the name of this field. */
  get liveQueries(): readonly LiveInsides[] {
    return [...this.all].flatMap(({ live }) => live ?? []);
  }

  /** The returned function removes the query again. */
  add(query: OpenQuery): () => void {
    this.all.add(query);
    this.machine.endTurnSoon();
    return () => void this.all.delete(query);
  }

  /** True if the server has said that the user may not read this open space. Its rows may stay. */
  isBarred({ space, right, forbidden }: OpenSpace): boolean {
    if (right.value !== undefined) return false;
    const { machine } = this;
    const tabs = machine.extension('tabs');
    return lacksRight(tabs?.stallOf(space) ?? machine.spaceRefusal(space) ?? forbidden);
  }

  /**
   * The links that are live, or may soon be. After a failure, further attempts do not count, or a
   * page would show its spinner again with each of them.
   */
  get hopefulLinks(): readonly LinkHealth[] {
    return this.machine.links.filter(({ state, transport }) => state === 'live' ||
      state === 'resuming' || (state === 'connecting' && !this.#failed.has(transport)));
  }

  newBackoff(): Backoff {
    return new Backoff(PAUSES, this.machine.sessions.config.random);
  }

  get deadlineMs(): number {
    let next = Infinity;
    for (const { dueMs } of this.all) next = Math.min(next, dueMs);
    return next;
  }

  endTurn(): void {
    const { machine } = this;
    const { links } = machine;
    for (const { state, transport } of links) {
      if (state === 'waiting' || state === 'refused') this.#failed.add(transport);
      else if (state !== 'connecting') this.#failed.delete(transport);
    }
    if (this.all.size === 0) return;
    // The link to the leader tab stays when that tab finds another server, so that counts, too.
    const isLive = links.some(({ state }) => state === 'live');
    const { code, reason = '' } = links.find((link) => !isLive && link.code !== undefined) ?? {};
    const turn = {
      machine, links: isLive ? [...machine.syncLinks.keys()].join() : '',
      refusal: code === undefined ? undefined : { code, message: reason },
    };
    if (turn.links !== this.#links && isLive) this.#askMissedFirst(turn);
    this.#links = turn.links;
    for (const query of [...this.all]) if (this.all.has(query)) query.endTurn(turn);
  }

  /** In the usual order, links that keep breaking would always carry the same first answers. */
  #askMissedFirst(turn: QueryTurn): void {
    const missed = [...this.all].flatMap(({ parts }) => [...parts?.values() ?? []])
      .filter(({ missedLinks }) => missedLinks > 0);
    for (const part of missed.sort((a, b) => b.missedLinks - a.missedLinks)) part.look(this, turn);
  }
}
