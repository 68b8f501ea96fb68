/** Writes the updates of the devices to the twin's other database, as plain SQL. */
import pg from 'pg';
import { columnsOf, type Write } from './schema.js';
import type { Placed } from './steps.js';

export type Rows = ReadonlyMap<string, Placed>;

export function after(rows: Rows, writes: readonly Write[]): Rows {
  const next = new Map(rows);
  for (const { table, id, to, row } of writes) {
    if (to !== undefined && row !== undefined) next.set(id, { table, space: to, row });
    else next.delete(id);
  }
  return next;
}

export class PlainBackend {
  /** The rows as this backend has last written them. */
  written: Rows = new Map();

  constructor(readonly sessions: { readonly plain: pg.Client }) {}

  /** Writes the rows that have changed, or all. Returns false if a constraint refuses that. */
  async write(rows: Rows, which: 'changed' | 'all' = 'changed'): Promise<boolean> {
    const due = [...rows].filter(([id, one]) => which === 'all' || this.written.get(id) !== one);
    const gone = [...this.written].filter(([id]) => !rows.has(id));
    const together = (statements: readonly string[]): string => (statements.length === 0
      ? '' : `with ${statements.map((text, at) => `s${at} as (${text})`).join()} select;`);
    try {
      await this.sessions.plain.query(`
        update orders set seat = null where id = any ('{${[...due, ...gone].map(([id]) => id).join()}}');
        ${together(due.flatMap(([, one]) => this.#statementsOf(one)))}
        ${together(gone.map(([id, { table }]) => `delete from ${table} where id = '${id}'`))}`);
    } catch (error) {
      if (!(error instanceof pg.DatabaseError) || error.code?.startsWith('23') !== true) throw error;
      return false;
    }
    this.written = rows;
    return true;
  }

  #statementsOf({ table, space, row }: Placed): string[] {
    const values = new Map(Object.entries({ ...columnsOf(row), space })
      .map(([name, value]) => [name, value === null ? 'null' : pg.escapeLiteral(String(value))]));
    const lost = Object.entries(columnsOf(this.written.get(row.id)?.row ?? row)).filter(([name]) => !values.has(name));
    const sets = [
      ...[...values].map(([name, value]) => `${name} = ${value}`),
      // Only `status` can be lost. It gets its default, unless the team has set it since.
      ...lost.map(([name, value]) => `${name} = case ${name} when '${value}' then 'new' else ${name} end`),
    ];
    return [
      `update ${table} set ${sets.join()} where id = '${row.id}'`,
      `insert into ${table} (${[...values.keys()].join()}) select ${[...values.values()].join()}
        where not exists (select from ${table} where id = '${row.id}')`,
    ];
  }
}
