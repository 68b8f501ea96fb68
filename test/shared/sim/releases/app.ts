/** The releases of one app. All but the last are written as the manual tells a team to. */
import {
  defineApp, mutation, table, unchecked, type AppDefinition, type Row,
} from '@oxbow/sdk/internal';
import * as z from 'zod';

/** The number of the release that brings each change. It is also the app's version. */
export const SINCE = {
  /** `code`, `count` in each part, and the state `dropped`. */
  optionalFields: 2,
  newMutation: 3,
  /** `note` becomes `details`. */
  rename: 4,
  /** `effort` changes from hours to minutes. */
  minutes: 5,
  /** `labels` becomes `tags`, with a step that fails if a blank follows a comma. */
  tags: 6,
  correction: 7,
  /** The argument `pin` becomes `place`, and the team forgets the `upgrade` step. */
  last: 8,
} as const;
export const STEPS: readonly number[] = [SINCE.rename, SINCE.minutes, SINCE.tags];

const renamed = ({ note, ...rest }: Row): Row => ({ ...rest, details: note });
const inMinutes = (row: Row): Row => ({ ...row, effort: Number(row['effort']) * 60 });

interface Table {
  get(id: string): Row | undefined;
  put(row: Row): void;
  update(id: string, patch: Row): void;
}
export type JobsTx = Record<'job' | 'journal', Table>;

/** Every edit leaves its ticket in a journal, which tells the order of the confirmed ones. */
export function sign(tx: JobsTx, ticket: unknown): void {
  tx.journal.put({ id: 'all', tickets: [...ticketsIn(tx), ticket] });
}

/** `countTags` computes a value from a job, and writes it to another table under this key. */
export const countIdOf = (ticket: number): string => `count ${ticket}`;
export const ticketsIn = (tx: JobsTx): readonly number[] => z.array(z.number()).parse(tx.journal.get('all')?.['tickets'] ?? []);
export const partsOf = (job: Row | undefined): readonly Row[] => z.array(z.looseObject({})).parse(job?.['parts']);

function release(version: number): AppDefinition {
  const has = (change: keyof typeof SINCE): boolean => version >= SINCE[change];
  const state = z.enum(has('optionalFields') ? ['open', 'done', 'dropped'] : ['open', 'done']);
  const code = has('optionalFields') ? { code: z.string().optional() } : {};
  const count = has('optionalFields') ? { count: z.number().optional() } : {};
  const form = { title: z.string(), [has('rename') ? 'details' : 'note']: z.string().default(''), effort: z.number() };
  const schema: z.ZodType<{ id: string }> = z.object({
    ...form, ...code, id: z.string(), state, parts: z.array(z.object({ name: z.string(), ...count })),
    ...(has('newMutation') && { pin: z.number().optional() }),
    ...(has('tags') ? { tags: z.array(z.string().regex(/^\w+$/)).default([]) } : { labels: z.string() }),
  });
  const tagged = ({ labels, ...rest }: Row): Row => ({ ...rest, tags: String(labels).split(has('correction') ? /, */ : ',') });
  const steps = [[SINCE.rename, renamed], [SINCE.minutes, inMinutes], [SINCE.tags, tagged]] as const;
  const upgrade = { ...(has('rename') && { 1: renamed }), ...(has('minutes') && { 2: inMinutes }) };

  const edit = (fields: object, apply: (job: Table, id: string, args: Row) => void, more: object = {}) => mutation({
    ...more, args: z.object({ ...fields, id: z.string(), ticket: z.number() }),
    apply: (tx, { id, ticket, ...args }) => {
      apply(Object(tx).job, id, args);
      sign(Object(tx), ticket);
    },
  });
  const patch = (job: Table, id: string, args: Row): void => job.update(id, args);
  const pin = has('last')
    ? edit({ place: z.number().optional() }, (job, id, { place }) => job.update(id, place === undefined ? {} : { pin: place }))
    : edit({ pin: z.number() }, patch);
  return defineApp({
    name: 'jobs', version, minVersion: has('rename') ? Math.min(version, SINCE.minutes) : undefined,
    tables: {
      job: table({ schema, key: 'id', migrate: Object(Object.fromEntries(steps.filter(([to]) => to <= version))) }),
      journal: table<{ id: string }>()({ key: 'id' }),
    },
    mutations: Object({
      add: mutation({ args: unchecked<Row>(), apply: (tx, job) => Object(tx).job.put(job, { overwrite: true }) }),
      saveForm: edit(form, patch, { version: Object.keys(upgrade).length + 1, upgrade }),
      retitle: edit({ title: z.string(), ...code }, (job, id, args) => job.put({ ...job.get(id), ...args })),
      setState: edit({ state }, patch),
      addPart: edit({ name: z.string(), ...count }, (job, id, part) => job.update(id, { parts: [part, ...partsOf(job.get(id))] })),
      countTags: mutation({
        args: z.object({ id: z.string(), ticket: z.number() }),
        apply: (tx, { id, ticket }) => {
          const { tags = [], labels = '' } = Object(tx).job.get(id);
          Object(tx).journal.put({ id: countIdOf(ticket), count: (has('tags') ? tags : labels.split(',')).length }, { overwrite: true });
          sign(Object(tx), ticket);
        },
      }),
      ...(has('newMutation') && { pin }),
    }),
  });
}

const releases: AppDefinition[] = [];

export const appOf = (version: number): AppDefinition => (releases[version] ??= release(version));
