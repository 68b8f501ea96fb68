/** Finds names for the IDs in a change, because an ID means nothing to a user. */
import { useLive, useSpace } from '@oxbow/sdk/react';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import type { Session } from '../account/session.ts';
import app from '../app/app.ts';

type Tables = Record<string, { all(): Record<string, unknown>[] }>;

const TABLES: { key: string; references?: Record<string, string> }[] = Object.values(app.tables);
const REFERENCED = new Set(TABLES.flatMap(({ references = {} }) => Object.values(references)));

/** Names the members, and those rows of referenced tables that have a `title` or a `name`. */
export function useNames(replica: Session['replica'], name: string): ReadonlyMap<string, string> {
  // The user's home belongs to no workspace, and has no members.
  const people = useSpace(replica, name.startsWith('{') ? membersSpaceOf(name) : name);
  const members = useLive(people, (tx) => tx.member.all());
  const rows = useLive(useSpace(replica, name), (tx) =>
    // reason: `defineApp` has checked that each reference names a table.
    [...REFERENCED].flatMap((table) => (tx as unknown as Tables)[table]?.all() ?? []),
  );
  const names = new Map(members.map((member) => [member.user, member.name]));
  for (const { id, title, name } of rows) {
    const shown = title ?? name;
    if (typeof id === 'string' && typeof shown === 'string') names.set(id, shown);
  }
  return names;
}
