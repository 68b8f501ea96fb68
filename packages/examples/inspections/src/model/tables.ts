/** The tables. Every space has all of them, and uses a few: spaces.ts says which. */
import { table, words, type ReadTx, type RowOf } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { textTable } from '@oxbow/sdk/text';
import { invitationTable, type Roles } from '@oxbow/sdk/workspaces';
import * as z from 'zod';

export const id = z.string().regex(/^[\w-]{1,64}$/);
export const role = z.enum(['manager', 'inspector', 'viewer']);
export const ROLES: Roles<Role> = { manager: 'manage', inspector: 'rw', viewer: 'r' };
export const name = z.string().min(1).max(100);
export const photoType = z.enum(['image/jpeg', 'image/png', 'image/webp']);
const counts = z.object({ passed: z.number(), failed: z.number(), open: z.number() });
const tally = z.record(z.string(), counts);

export const tables = {
  // In the spaces of jobs and locks.
  ...coordination.tables,

  // In the home of a user.
  mySite: table({
    schema: z.object({
      id, name, organisation: id,
      /** The present month of the site stays on the user's devices. */
      isKept: z.boolean(),
      /** A backend writes it for the managers of the site. */
      tally: tally.optional(),
    }),
    key: 'id', indexes: { byName: ['name'], byKept: ['isKept'] },
  }),

  // In the space of an organisation.
  organisation: table({ schema: z.object({ id, name }), key: 'id' }),
  staff: table({ schema: z.object({ user: id, name }), key: 'user' }),
  checklist: table({
    schema: z.object({ id, title: name, questions: z.array(z.string()) }), key: 'id',
  }),

  // In the space of a site.
  site: table({ schema: z.object({ id, name, organisation: id }), key: 'id' }),
  member: table({
    schema: z.object({ user: id, name, role, invitedAt: z.number().optional() }), key: 'user',
  }),
  invitation: invitationTable<Role>(),

  // In the space of a site and month.
  inspection: table({
    schema: z.object({
      id, site: id, checklist: id, title: name, due: z.iso.date(),
      /** How many questions the checklist had when the inspection was planned. */
      questions: z.number(),
      state: z.enum(['open', 'finished', 'approved']),
      /** Only the server writes this. */
      approval: z.object({ by: z.string(), at: z.number() }).nullable(),
    }),
    key: 'id', indexes: { byDue: ['due'], byState: ['state', 'due'] },
  }),
  answer: table({
    schema: z.object({
      id: z.string(), inspection: id, question: z.number(), isOk: z.boolean(),
      /** See notes.ts. `revision` counts how often version 1 has replaced the note. */
      note: z.string(), revision: z.number().optional(),
    }),
    key: 'id', indexes: { byInspection: ['inspection', 'question'], byWord: [words('note')] },
  }),
  noteText: textTable(),
  photo: table({
    /** `file` is the id that `files(space).add` has returned. */
    schema: z.object({ id, inspection: id, file: z.string().max(100), type: photoType }),
    key: 'id', indexes: { byInspection: ['inspection'] },
  }),
};

export type Tables = typeof tables;
export type Role = z.infer<typeof role>;
export type Counts = z.infer<typeof counts>;
/** By month. */
export type Tally = z.infer<typeof tally>;
export type MySite = RowOf<Tables, 'mySite'>;
export type Checklist = RowOf<Tables, 'checklist'>;
export type Inspection = RowOf<Tables, 'inspection'>;
export type Answer = RowOf<Tables, 'answer'>;
export type Photo = RowOf<Tables, 'photo'>;

/** Two inspectors who answer the same question offline write the same row. */
export const answerId = (inspection: string, question: number): string =>
  `${inspection}/${question}`;

export const faultsOf = (tx: Pick<ReadTx<Tables>, 'answer'>, inspection: string): Answer[] =>
  tx.answer.index('byInspection').get(inspection).all().filter(({ isOk }) => !isOk);
