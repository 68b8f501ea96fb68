/** The rows of all spaces of a group, for tests of transactions. */
import { Tables, updateKey, type CommitEntry, type SpaceId } from '@oxbow/sdk/internal';
import type { LogEntry } from '../log-records.js';
import { seenApp } from './seen-app.js';

interface TestSpace {
  readonly tables: Tables;
  readonly commits: CommitEntry[];
}

export class TestRows {
  readonly spaces: Map<SpaceId, TestSpace>;
  /** The updates that were committed in their homes. */
  readonly done: Set<string>;
  /** The highest timestamp in the log. */
  timestamp: number;

  /** Copies `from`, or makes empty spaces. */
  constructor(from: TestRows | readonly SpaceId[]) {
    const isCopy = from instanceof TestRows;
    this.spaces = new Map(isCopy
      ? Array.from(from.spaces, ([space, { tables, commits }]) => [space, { tables: tables.clone(), commits: [...commits] }])
      : from.map((space) => [space, { tables: new Tables(seenApp), commits: [] }]));
    this.done = new Set(isCopy ? from.done : []);
    this.timestamp = isCopy ? from.timestamp : 0;
  }

  space(space: SpaceId): TestSpace {
    const known = this.spaces.get(space);
    if (known === undefined) throw new Error(`this group does not have ${space}`);
    return known;
  }

  copy(space: SpaceId, from: TestRows): void {
    const { tables, commits } = from.space(space);
    this.spaces.set(space, { tables: tables.clone(), commits: [...commits] });
  }

  csnOf(space: SpaceId): number {
    return this.space(space).commits.length;
  }

  apply({ records, batches }: LogEntry): void {
    for (const record of records) {
      if (record.word !== 'delivered') this.timestamp = Math.max(this.timestamp, record.timestamp);
    }
    for (const { space, entries } of batches) {
      const { tables, commits } = this.space(space);
      for (const entry of entries) {
        commits.push(entry);
        if (entry.csn !== commits.length) throw new Error(`the commits of a space have no gaps and no doubles: ${space} has ${entry.csn} as commit ${commits.length}`);
        tables.apply(entry.effects);
        this.timestamp = Math.max(this.timestamp, entry.at);
        if (entry.of === undefined) this.done.add(updateKey(entry.id));
      }
    }
  }
}
