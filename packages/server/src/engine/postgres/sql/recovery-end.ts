/** Stores the end of a waiting period among the database's settings. It ends no node's term. */
import type { RecoveryEndPlace } from '../../../drivers/disk/recovery-end.js';
import type { Lane } from './lane.js';
import { quoted } from './schema.js';
import { MARK } from './statements.js';

export function recoveryEndInMeta(lane: Pick<Lane, 'run'>, schema: string): RecoveryEndPlace {
  const table = `${quoted(schema)}.meta`;
  return {
    read: () => lane.run(async (connection) => {
      const [row] = await connection.query<{ settings: string | null }>(
        `${MARK} select settings from ${table}`);
      return JSON.parse(row?.settings ?? '{}').recoveryEnd;
    }),
    write: (recoveryEnd) => lane.run(async (connection) => {
      await connection.query(
        `${MARK} update ${table} set settings = (settings::jsonb || $1::jsonb)::text`,
        [JSON.stringify({ recoveryEnd })]);
    }),
  };
}
