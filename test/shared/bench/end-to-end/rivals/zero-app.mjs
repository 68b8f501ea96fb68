import {
  createBuilder, createSchema, defineMutator, defineMutators, defineQueries, defineQuery, string, table,
} from '@rocicorp/zero';

const item = table('item').columns({ id: string(), team: string(), v: string() }).primaryKey('id');
export const schema = createSchema({ tables: [item] });
const zql = createBuilder(schema);

export const queries = defineQueries({
  ofTeam: defineQuery(({ args: team }) => zql.item.where('team', team)),
});

export const mutators = defineMutators({
  putAll: defineMutator(async ({ tx, args: { team, items } }) => {
    for (const row of items) await tx.mutate.item.insert({ ...row, team });
  }),
});
