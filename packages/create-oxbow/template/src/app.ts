/**
 * The tables, and the mutations that change them. The page runs a mutation at once, even offline.
 * The server runs it again, and its result is final. So a mutation uses tx.now, not Date.now().
 */
import { defineApp, mutation, reject, table } from '@oxbow/sdk';
import { enqueue } from '@oxbow/sdk/backend';
import { place } from '@oxbow/sdk/order';
import { deleteText, textMutation, textTable } from '@oxbow/sdk/text';
import { z } from 'zod';
import { base, OUTBOX } from './base.ts';

const id = z.string().min(1).max(40);
const title = z.string().trim().min(1).max(100);
const attachment = z.object({ file: z.string().max(100), name: z.string().max(255) }).optional();

const Job = z.object({
  id,
  title,
  owner: z.string().nullable(),
  rank: z.string(),
  attachment,
});

const tables = {
  ...base.tables,
  job: table({ schema: Job, key: 'id', indexes: { byRank: ['rank'] } }),
  description: textTable(),
};

const removed = () => reject('removed', 'The job was removed.');

export default defineApp({
  ...base,
  version: 1,
  tables,
  mutations: {
    ...base.mutations,

    add: mutation({
      // A description also offers the mutation over HTTP, as README.md shows.
      description: 'Adds a job to the end of the list. The caller chooses a new id for it.',
      args: z.object({ id, title }),
      check: (tx, { id }) => !tx.job.has(id),
      apply: (tx, job) => {
        const rank = place(tx.job, 'byRank', [], job);
        tx.job.put({ ...job, owner: null, rank });
      },
    }),

    take: mutation({
      args: z.object({ id }),
      // The rule: a job has one owner. If two people take it offline, the first to sync keeps it.
      check: (tx, { id }) => {
        const job = tx.job.get(id);
        if (job === undefined) return removed();
        if (job.owner !== null) return reject('taken', `Somebody else took “${job.title}” first.`);
        return true;
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: tx.user }),
      // The rest gives work to server/backend.ts, in the same commit. It passes only keys, because
      // the history of the outbox keeps them even after the workspace is deleted.
      spaces: () => [OUTBOX],
      server: {
        after: (tx, { id }, { space }) => enqueue(tx.in(OUTBOX), 'announce', { space, id }),
      },
    }),

    giveBack: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => {
        const isMine = tx.job.get(id)?.owner === tx.user;
        return isMine || reject('not-yours', 'The job is not yours.');
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: null }),
    }),

    remove: mutation({
      args: z.object({ id }),
      apply: (tx, { id }) => {
        tx.job.delete(id);
        deleteText(tx.description, id);
      },
    }),

    // It names a neighbour and no position, so it still fits after others have moved jobs.
    move: mutation({
      args: z.object({ id, before: id }),
      check: (tx, { id }) => tx.job.has(id) || removed(),
      apply: (tx, move) => tx.job.update(move.id, { rank: place(tx.job, 'byRank', [], move) }),
    }),

    // The last two are for Details.tsx.
    describe: textMutation<typeof tables>()({
      table: 'description',
      allow: (tx, id) => tx.job.has(id) || removed(),
    }),

    attach: mutation({
      args: z.object({ id, attachment }),
      check: (tx, { id }) => tx.job.has(id) || removed(),
      apply: (tx, { id, attachment }) => tx.job.update(id, { attachment }),
    }),
  },
});
