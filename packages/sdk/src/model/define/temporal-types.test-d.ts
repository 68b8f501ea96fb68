import * as z from 'zod';
import type { Space } from '../../index.js';
import { defineApp, mutation, table, unchecked } from '../index.js';

const Instant = z.instanceof(Temporal.Instant);
const Day = z.codec(z.iso.date(), z.instanceof(Temporal.PlainDate), {
  decode: (text) => Temporal.PlainDate.from(text),
  encode: (day) => day.toString(),
});

defineApp({
  name: 'refused',
  version: 1,
  tables: {
    // @ts-expect-error: a row cannot contain an instant.
    instant: table({ schema: z.object({ id: z.string(), at: Instant }), key: 'id' }),
    // @ts-expect-error: a table stores the output of its schema.
    codec: table({ schema: z.object({ id: z.string(), due: Day.optional() }), key: 'id' }),
    // @ts-expect-error: the same goes for a table without a schema.
    typed: table<{ id: string; at: Temporal.ZonedDateTime | null }>()({ key: 'id' }),
    // @ts-expect-error: and for values further inside.
    nested: table<{ id: string; breaks: Map<string, { lengths: Temporal.Duration[] }> }>({ key: 'id' }),
  },
  mutations: {},
});

interface Tree {
  readonly id: string;
  readonly children: readonly Tree[];
}
const tableOf = <V>() => table<{ id: string; value: V }>()({ key: 'id' });

export const app = defineApp({
  name: 'tasks',
  version: 1,
  tables: {
    task: table<{ id: string; due: string; at: Date; extra: unknown; tags: Set<string> }>()({ key: 'id' }),
    tree: table<Tree>()({ key: 'id' }),
    loose: table({ schema: z.object({ id: z.string(), json: z.json(), anything: z.any() }), key: 'id' }),
    generic: tableOf<number>(),
  },
  mutations: {
    postpone: mutation({
      args: z.object({ id: z.string(), due: Day }),
      apply: (tx, { id, due }) => tx.task.update(id, { due: due.add({ days: 1 }).toString() }),
    }),
    start: mutation({ args: z.object({ at: Instant }), apply: () => undefined }),
    plan: mutation({ args: unchecked<Temporal.PlainTime[]>(), apply: () => undefined }),
  },
});

declare const space: Space<typeof app>;
// Only the input of the arguments is sent, so their codec may return a Temporal value.
space.mutate.postpone({ id: 'a', due: '2030-01-31' });
// @ts-expect-error: an instant cannot be sent.
space.mutate.start({ at: Temporal.Now.instant() });
// @ts-expect-error: nor can a list of times.
space.mutate.plan([Temporal.PlainTime.from('09:00')]);
