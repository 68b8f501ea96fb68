/**
 * Lets operators read the data of all partitions at any node: for backups, for the list of spaces,
 * and for single spaces. In a large cluster, each node has copies of only some partitions. It reads
 * the others from the leaders of their groups.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { readChunk } from './backup-file.js';
import { backupSource, type BackupNode, type BackupSource } from './backup-source.js';
import { mergeStates, type Merged } from './merged-state.js';
import type { PastWanted } from './past-state.js';
import {
  listSpaces, readPart, type Lines, type Listed, type SpaceFigures, type SpacePart,
} from './space-figures.js';
import { MapRows } from '../cluster/placement/map-app.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import type { StateStore, StoredSpace } from '../space/store/state-store.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { snapshotPartitions, type GroupCopy, type SnapshotNode } from './partitions-backup.js';
import { patience, PATIENCE_MS } from './patience.js';
import {
  textSource, type ReadQuestion, type ReadSource, type RemoteReads, type WantedState,
} from './remote-reads.js';

/** What is needed of the node's groups. */
export interface ReadNode extends Pick<SnapshotNode, 'leaderOf' | 'barrier' | 'quiet'> {
  /** The groups of all partitions, on any node. */
  readonly allGroups: readonly number[];
  /** The groups of which this node is a member. */
  readonly groups: readonly GroupCopy[];
  groupOf(space: SpaceId): number;
  /** True if the map that this node follows has the group, or had it. */
  hasHeardOf(group: number): boolean;
  /** True while a new group may lack its state or its leader. */
  readonly isRegrouping: boolean;
  readonly reads: Pick<RemoteReads, 'open'>;
}

export interface ClusterDataParts {
  /** This node's name. */
  readonly name: string;
  readonly node: ReadNode;
  /** See `StateFile.exportAll`. */
  readonly states: {
    exportAll(groups: readonly number[], withPast?: boolean): Promise<readonly StateExport[]>;
  };
  /** The store of one of this node's groups. */
  readonly storeOf: (group: number) => StateStore | undefined;
}

/** A snapshot of the states of all groups as one state, or the reason why there is none. */
export type WholeSnapshot = BackupSource;

const POLL_MS = 50;

/** Takes the snapshot for a backup of a server without partitions. Errors: as `mergeStates`. */
export async function backupOfOneGroup(
  node: BackupNode, past?: PastWanted,
): Promise<WholeSnapshot> {
  const source = await backupSource(node, PATIENCE_MS, past !== undefined);
  if (source.kind === 'refused' || past === undefined) return source;
  return given(await mergeStates([source.snapshot], { past }), source.caution);
}

function given({ snapshot, caution }: Merged, ...more: (string | undefined)[]): WholeSnapshot {
  const all = [...more, caution].filter((text) => text !== undefined);
  return { kind: 'given', snapshot, caution: all.length === 0 ? undefined : all.join(' ') };
}

export class ClusterData {
  readonly #parts: ClusterDataParts;

  constructor(parts: ClusterDataParts) {
    this.#parts = parts;
  }

  /**
   * Takes a snapshot of the whole cluster for a backup. Group 0 has the map of the partitions, and
   * all spaces that are in no partition. The map is left out, because it names groups that a
   * restored cluster does not have.
   */
  async backup(system: BackupNode, past?: PastWanted): Promise<WholeSnapshot> {
    const { name, node } = this.#parts;
    const withPast = past !== undefined;
    const source = await backupSource(system);
    if (source.kind === 'refused') return source;
    // It only shows that this node has the map. The snapshots of all groups must be taken together.
    source.snapshot.close();
    const status = () => system.status();
    const givesUp = patience(PATIENCE_MS);
    await this.#mapFollowed(() => givesUp(status()));
    const found = await snapshotPartitions({
      node: name, status, zero: () => system.exportState(withPast),
      quiet: (number, isBegin, done) => node.quiet(number, isBegin, done),
      wanted: () => node.allGroups,
      mapFollowed: () => this.#mapFollowed(),
      groups: () => node.groups,
      leaderOf: (group) => node.leaderOf(group),
      barrier: (group, done) => node.barrier(group, done),
      open: (from, groups) => (from === name
        ? this.#open(groups, withPast)
        : node.reads.open(from, { what: 'states', groups, withPast })),
    });
    if (found.kind === 'refused') return found;
    const merged = await mergeStates(found.snapshots, { leftOut: MAP_SPACE, past });
    return given(merged, source.caution, found.caution);
  }

  /**
   * The figures of all spaces. Errors: `store-damaged`, `server-starting`, `node-unreachable`,
   * `no-leader` if a partition has no leader and this node has no copy of it.
   */
  listSpaces(
    zero: () => Promise<StateExport>, listed: Listed = 'all',
  ): Promise<readonly SpaceFigures[]> {
    return this.#betweenRegroupings(async () => this.#listSpaces(await zero(), listed));
  }

  async #listSpaces(zero: StateExport, listed: Listed): Promise<readonly SpaceFigures[]> {
    const { name, node } = this.#parts;
    // The sources of a regrouping have old copies for a while.
    const ownedBy = (groups: readonly number[], all: readonly SpaceFigures[]): SpaceFigures[] =>
      all.filter(({ space }) => space !== MAP_SPACE && groups.includes(this.#groupOf(space)));
    const figures = ownedBy([0], await listSpaces(zero, listed));
    const places = new Map<string, number[]>();
    for (const group of node.allGroups) {
      const place = this.#placeOf(group);
      places.set(place, [...places.get(place) ?? [], group]);
    }
    const lists = await Promise.all([...places].map(async ([place, groups]) => {
      if (place === name) return ownedBy(groups, await this.#figuresOf(groups, listed));
      const [source] = await node.reads.open(place, { what: 'figures', groups, listed });
      const chunks: Uint8Array[] = [];
      if (source !== undefined) for await (const chunk of bytesOf(source)) chunks.push(chunk);
      const lines = Buffer.concat(chunks).toString().split('\n').filter((line) => line !== '');
      // reason: a node of the same version writes each line as `SpaceFigures`.
      return ownedBy(groups, lines.map((line) => JSON.parse(line) as SpaceFigures));
    }));
    return [...figures, ...lists.flat()].sort((a, b) => (a.space < b.space ? -1 : 1));
  }

  /** Undefined: there is no such space. Errors: as `listSpaces`. */
  readSpace(space: SpaceId, part: SpacePart): Promise<Lines | undefined> {
    return this.#betweenRegroupings(() => this.#readSpace(space, part), false);
  }

  /**
   * Reads again if a new group is not ready yet. `isWhole`: also if the groups have changed
   * meanwhile, because spaces may be missing then.
   */
  async #betweenRegroupings<T>(read: () => Promise<T>, isWhole = true): Promise<T> {
    const { node } = this.#parts;
    let givesUp = after(PATIENCE_MS);
    for (;;) {
      await this.#mapFollowed();
      const [groups, wasRegrouping] = [node.allGroups.join(), node.isRegrouping];
      try {
        const found = await read();
        if (isWhole) await this.#mapFollowed();
        if (!isWhole || node.allGroups.join() === groups) return found;
        throw moved();
      } catch (error) {
        const hasChanged = node.allGroups.join() !== groups;
        // One reading may take longer than one regrouping, but a series of them comes to an end.
        if (hasChanged) givesUp = after(PATIENCE_MS);
        const isPassing = error instanceof OxbowError && error.code !== 'store-damaged' &&
          (wasRegrouping || node.isRegrouping || hasChanged);
        if (!isPassing || givesUp()) throw error;
      }
      await sleep(POLL_MS, undefined, { ref: false });
    }
  }

  #groupOf(space: string): number {
    // reason: only valid names are stored.
    return this.#parts.node.groupOf(space as SpaceId);
  }

  async #readSpace(space: SpaceId, part: SpacePart): Promise<Lines | undefined> {
    const { name, node, storeOf } = this.#parts;
    const group = node.groupOf(space);
    const place = group === 0 ? name : this.#placeOf(group);
    const store = place === name ? storeOf(group) : undefined;
    if (store !== undefined) return readPart(store, space, part);
    const [source] = await node.reads.open(place, { what: 'space', space, part });
    return source && bytesOf(source);
  }

  /** Answers a question of another node with data of this node. */
  async give(question: ReadQuestion): Promise<readonly ReadSource[]> {
    switch (question.what) {
      case 'states': return this.#open(question.groups, question.withPast);
      case 'figures': {
        const figures = await this.#figuresOf(question.groups, question.listed);
        return [textSource(figures.map((one) => `${JSON.stringify(one)}\n`))];
      }
      case 'space': {
        const { space, part } = question;
        const store = this.#parts.storeOf(this.#parts.node.groupOf(space));
        if (store === undefined) throw moved();
        const lines = await readPart(store, space, part);
        return lines === undefined ? [] : [textSource(lines)];
      }
    }
  }

  /**
   * Waits until this node follows the map that group 0 has on its disk. Right after a start it does
   * not, and would take all partitions for missing. Errors: `server-starting`, `store-damaged`.
   */
  async #mapFollowed(givesUp = after(PATIENCE_MS)): Promise<void> {
    const { node, storeOf } = this.#parts;
    const stored = await new Promise<StoredSpace | undefined>((resolve, reject) => {
      const zero = storeOf(0);
      if (zero === undefined) throw starting();
      zero.load(MAP_SPACE, (map, error) => (error === undefined ? resolve(map) : reject(error)));
    });
    const rows = new MapRows();
    rows.take(stored?.rows ?? []);
    const groups = rows.map?.rows.map(({ group }) => group) ?? [];
    for (;;) {
      if (groups.every((group) => node.hasHeardOf(group))) return;
      if (givesUp()) throw starting();
      await sleep(POLL_MS, undefined, { ref: false });
    }
  }

  /**
   * The node from which to read a group: this one if it has a copy, otherwise the leader. Errors:
   * `no-leader`.
   */
  #placeOf(group: number): string {
    const { name, node } = this.#parts;
    const own = node.groups.find((view) => view.group === group);
    const place = own?.lacksState === false ? name : node.leaderOf(group);
    if (place !== undefined) return place;
    throw new OxbowError('no-leader', 'A partition has no leader, and this node has no copy of it. `oxbow cluster doctor` says which nodes are missing.');
  }

  /** Opens states of this node as soon as they include the wanted log entries. */
  async #open(groups: readonly WantedState[], withPast: boolean): Promise<readonly StateExport[]> {
    const { node, states } = this.#parts;
    const givesUp = after(PATIENCE_MS);
    for (;;) {
      const applied = new Map(node.groups.map(({ group, appliedSlot }) => [group, appliedSlot]));
      if (groups.every(({ group, slot }) => (applied.get(group) ?? -1) >= slot)) {
        return states.exportAll(groups.map(({ group }) => group), withPast);
      }
      if (givesUp()) throw moved();
      await sleep(POLL_MS, undefined, { ref: false });
    }
  }

  async #figuresOf(groups: readonly number[], listed?: Listed): Promise<readonly SpaceFigures[]> {
    const snapshots = await this.#parts.states.exportAll(groups);
    try {
      const all: SpaceFigures[] = [];
      for (const [at, snapshot] of snapshots.entries()) {
        for (const figures of await listSpaces(snapshot, listed)) {
          // The asking node cannot tell an old copy from the present one if it gets both.
          const owner = this.#groupOf(figures.space);
          if (owner === groups[at] || !groups.includes(owner)) all.push(figures);
        }
      }
      return all;
    } finally {
      for (const snapshot of snapshots) snapshot.close();
    }
  }
}

function after(delayMs: number): () => boolean {
  const lastAt = performance.now() + delayMs;
  return () => performance.now() >= lastAt;
}

/** Reads a source to its end, and closes it. */
async function* bytesOf(source: ReadSource): AsyncGenerator<Uint8Array> {
  try {
    let cursor: Uint8Array | undefined;
    do {
      const chunk = await readChunk(source, cursor);
      yield chunk.bytes;
      cursor = chunk.next;
    } while (cursor !== undefined);
  } finally {
    source.close();
  }
}

const starting = (): OxbowError =>
  new OxbowError('server-starting', 'This node is still reading the map of the partitions. Try again in a moment.');

const moved = (): OxbowError =>
  new OxbowError('node-not-ready', 'This node lacks commits of a partition, or the partition has just moved. Try again.');
