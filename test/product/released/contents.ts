/**
 * Collects everything that a replica shows, so that a test can compare it. The result is text,
 * because a page can send nothing else to the test.
 */
import type { Replica, Space } from '@oxbow/sdk';
import { inspect } from '@oxbow/sdk/inspector';
import type { app } from './app.js';

export interface Contents {
  readonly replica: string;
  readonly team: SpaceContents;
  readonly home: SpaceContents;
}

export interface SpaceContents {
  /** The number of the last commit that the replica has. */
  readonly csn: number;
  /** The last commits that the replica still stores, the newest first. */
  readonly places: readonly string[];
  readonly committed: readonly string[];
  /** The rows as the user sees them, including the updates that no server has seen. */
  readonly shown: readonly string[];
  readonly pending: readonly string[];
  readonly conflicts: readonly string[];
  /** The receipts of the replica's own updates, in the order of their numbers from 1. */
  readonly receipts: readonly string[];
}

export async function contentsOf(replica: Replica<typeof app>, author: string): Promise<Contents> {
  const [team, home] = [await replica.open('team'), await replica.open(`home-of-${author}`)];
  return { replica: replica.id, team: contentsOfSpace(replica, team), home: contentsOfSpace(replica, home) };
}

function contentsOfSpace(replica: Replica<typeof app>, space: Space<typeof app>): SpaceContents {
  const receipts: string[] = [];
  for (let seq = 1; ; seq++) {
    const receipt = space.receipt({ replica: replica.id, seq });
    if (receipt === undefined) break;
    receipts.push(`${seq} ${receipt.name} ${receipt.stage} ${receipt.outcome.kind}`);
  }
  const inspector = inspect(replica);
  const places = inspector.entries(space.id).map(({ entry }) =>
    `${entry.csn} ${entry.user} ${entry.outcome.kind}`);
  inspector.close();
  return {
    csn: space.summary().csn,
    places,
    committed: rowsOf(space, 'committed'),
    shown: rowsOf(space, 'tentative'),
    pending: space.pending().map(({ id, name, receipt }) => `${id.seq} ${name} ${receipt?.stage ?? 'of another'}`),
    conflicts: space.conflicts.map(({ id, name, args, outcome, csn }) => {
      const asked = 'room' in args ? `${args.room} at ${args.hour}` : args.id;
      const code = outcome.kind === 'rejected' ? ` ${outcome.code}` : '';
      return `${id.seq} ${name} ${asked}: ${outcome.kind}${code}, place ${csn}`;
    }),
    receipts,
  };
}

/** Describes each row as text, including fields of types that JSON does not have. */
export const rowsOf = (space: Space<typeof app>, view: 'committed' | 'tentative'): string[] =>
  space.query((tx) => tx.booking.all().map(({ id, room, hour, title, edits, day, guests }) =>
    `${id}: ${room} at ${hour}, '${title}', edits ${edits}, ${day.toISOString().slice(0, 10)}, ${[...guests].join('+')}`), { view });
