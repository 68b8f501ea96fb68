/**
 * Stores the description of the highest release that has served a database. The table is made at
 * the first write. It is optional, so the layout keeps its number.
 */
import { fieldsIn, parseJson } from '@oxbow/sdk/internal';
import type { ReleaseNote } from '../../../drivers/disk/release-note.js';
import type { Connection } from './connection.js';
import { sqlStateOf } from './failures.js';
import { CREATED_BY_ANOTHER } from './schema.js';
import { MARK } from './statements.js';

type Session = Pick<Connection, 'query'>;

/** `s` is the quoted name of the schema. Returns undefined if no release is stored. */
export async function readReleaseNote(
  session: Session, s: string,
): Promise<ReleaseNote | undefined> {
  if (!await hasTable(session, s)) return undefined;
  const [row] = await session.query<{ description: string }>(
    `${MARK} select description from ${s}.served_app`);
  return row && fieldsIn(parseJson(row.description));
}

export async function writeReleaseNote(
  session: Session, s: string, note: ReleaseNote,
): Promise<void> {
  if (!await hasTable(session, s)) {
    await session.query(
      `create table ${s}.served_app (id int primary key, description text not null)`,
    ).catch((error: unknown) => {
      if (!CREATED_BY_ANOTHER.includes(sqlStateOf(error) ?? '')) throw error;
    });
  }
  await session.query(
    `${MARK} insert into ${s}.served_app values (1, $1)
    on conflict (id) do update set description = excluded.description`,
    [JSON.stringify(note)]);
}

async function hasTable(session: Session, s: string): Promise<boolean> {
  const [found] = await session.query<{ made: boolean }>(
    `${MARK} select to_regclass($1) is not null as made`, [`${s}.served_app`]);
  return found?.made === true;
}
