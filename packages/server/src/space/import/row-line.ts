/**
 * A row as one line of JSON that people can read: `{"table":"event","row":{…}}`. If JSON loses
 * something, or a text looks like a date, the line also has `types` (typed-json.ts in the SDK).
 */
import { withTypes } from '@oxbow/sdk/internal';
import type { KeyText, Row } from '@oxbow/sdk/protocol';

/** `key`: only for an export that also has the server's own tables, whose rows lack their keys. */
export function rowLine(table: string, row: Row, key?: KeyText): string {
  const { json, types, hasDateText } = withTypes(row);
  const line = { table, key, row: json };
  return JSON.stringify(types.length > 0 || hasDateText ? { ...line, types } : line);
}
