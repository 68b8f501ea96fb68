/**
 * The part of the simulated app that saves whole rows (`--world saves`). Each change of a sheet
 * adds a mark to those that its author saw, so a mark that goes missing is a lost write.
 */
import { defineApp, mutation, table, unchecked, type Tx } from '@oxbow/sdk/internal';
import type { app } from '../clients/app.js';

export interface Sheet {
  readonly id: string;
  readonly marks: readonly number[];
  /** The user who has made the last change. */
  readonly by: string | null;
  readonly wasSaved: boolean;
  /** Only `server.after` writes it, so that no author sees the row that the server will have. */
  readonly stamp?: number;
}

export interface Save {
  readonly id: string;
  /** The sheet as its author saw it. */
  readonly saw: Sheet | null;
  readonly by: string | null;
  readonly isStamped: boolean;
  /** It is also the new mark. */
  readonly wish: number;
}

const tables = { sheet: table<Sheet>()({ key: 'id' }) };
export type SheetTables = typeof tables;

const save = (tx: Tx<SheetTables>, { id, saw, by, wish }: Save): void =>
  tx.sheet.put({ id, marks: [...saw?.marks ?? [], wish], by, wasSaved: true });

function stamp(tx: Tx<SheetTables>, { id, isStamped, wish }: Save): void {
  if (isStamped) tx.sheet.update(id, { stamp: wish });
}

const define = mutation<SheetTables>();

const mutations = {
  markSheet: define({
    args: unchecked<Save>(),
    apply: (tx, { id, by, wish }) =>
      tx.sheet.put({ id, marks: [...tx.sheet.get(id)?.marks ?? [], wish], by, wasSaved: false }),
  }),
  saveSheet: define({ args: unchecked<Save>(), apply: save, server: { after: stamp } }),
  saveSheetIn: define({
    args: unchecked<Save & { to: string }>(),
    spaces: ({ to }) => [to],
    apply: (tx, args) => save(tx.in(args.to), args),
    server: { after: (tx, args) => stamp(tx.in(args.to), args) },
  }),
};

export function withSheets(base: typeof app): typeof app {
  const added = defineApp({
    name: base.name, version: base.version, minVersion: base.minVersion, tables: { ...base.tables, ...tables }, mutations,
  });
  // reason: it has all tables and mutations of `base`.
  return { ...added, definitions: new Map([...base.definitions, ...added.definitions]) } as unknown as typeof app;
}
