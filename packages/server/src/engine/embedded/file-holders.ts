/**
 * Tells the replicator of files (files/copies/) which nodes should have the files of a space: the
 * members of its group. So the map of the partitions places files, too, and Paxos knows nothing of
 * them.
 */
import type { Row, SpaceId } from '@oxbow/sdk/internal';
import { allDone } from '../../clients/all-done.js';
import type { NodeLinks } from '../../cluster/node-links.js';
import type { CopyingEngine, Holders } from '../../files/copies/surroundings.js';
import type { StateStore, TableAsk } from '../../space/store/state-store.js';
import { SYSTEM_GROUP, type ServingEngine } from '../engine.js';
import type { Groups } from './groups/groups.js';

export interface FileHoldersParts {
  /** This node's name. */
  readonly node: string;
  readonly links: NodeLinks | undefined;
  readonly engine: Pick<ServingEngine, 'access' | 'nodes'> & { readonly groups: Groups };
}

export class FileHolders implements CopyingEngine {
  readonly #parts: FileHoldersParts;
  readonly #groups: Groups;

  constructor(parts: FileHoldersParts) {
    this.#parts = parts;
    this.#groups = parts.engine.groups;
  }

  get nodes(): readonly string[] | undefined {
    return this.#parts.engine.nodes;
  }

  holdersOf(space: SpaceId): Holders | undefined {
    const { node, engine } = this.#parts;
    const groups = this.#groups;
    if (engine.access === 'none') return undefined;
    const group = groups.groupOf(space);
    const wish = groups.wishOf(group);
    // While a group has no leader, only its members know who votes.
    const voters = groups.votersOf(group) ?? wish;
    if (voters.length === 0) return undefined;
    return { voters, isMember: groups.memberOf(group) !== undefined || wish.includes(node) };
  }

  get arrangement(): string {
    const groups = this.#groups;
    const here = groups.running.map((id) => [id, groups.votersOf(id)]);
    return JSON.stringify([this.#parts.engine.access, groups.allGroups, here]);
  }

  get hasPartitions(): boolean {
    return this.#groups.running.some((id) => id !== SYSTEM_GROUP);
  }

  send(node: string, ...parts: readonly Uint8Array[]): boolean {
    return this.#parts.links?.send(node, 'files', ...parts) === true;
  }

  readTable(ask: TableAsk, done: (rows: readonly Row[] | undefined) => void): void {
    const store = this.#storeOf(this.#groups.groupOf(ask.space));
    if (store === undefined) done(undefined);
    else store.readTable(ask, done);
  }

  spacesWith(table: string, done: (spaces: readonly SpaceId[], isWhole: boolean) => void): void {
    allDone<number, readonly SpaceId[] | undefined>(this.#groups.running, (group, next) => {
      const store = this.#storeOf(group);
      if (store === undefined) next(undefined);
      else store.spacesWith(table, next);
    }, (found) => done(found.flatMap((spaces) => spaces ?? []), !found.includes(undefined)));
  }

  /** Undefined: the member is starting, or waits for a snapshot. */
  #storeOf(group: number): StateStore | undefined {
    const member = this.#groups.memberOf(group);
    return member?.paxos.member?.lacksState === false ? member.store : undefined;
  }
}
