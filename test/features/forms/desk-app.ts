/** A lending desk, with two forms for one row. */
import { defineApp, mutation, reject, table } from '@oxbow/sdk';
import { clashingFields, defineForm } from '@oxbow/sdk/forms';
import * as z from 'zod';

const id = z.string();
const Fields = z.object({ name: z.string().trim().min(1), count: z.int().min(1), tags: z.array(z.string()).nullish() });
const Tool = Fields.extend({ id, isLocked: z.boolean().optional() });

export const app = defineApp({
  name: 'desk',
  version: 1,
  tables: { tool: table({ schema: Tool, key: 'id', indexes: { byName: ['name'] }, unique: ['byName'] }) },
  mutations: {
    add: mutation({ args: Fields.extend({ id }), apply: (tx, tool) => tx.tool.insert(tool) }),
    edit: mutation({
      args: z.object({ id, from: Fields.partial(), to: Fields.partial() }),
      check: (tx, edit) => {
        const tool = tx.tool.get(edit.id);
        if (tool === undefined) return reject('removed');
        if (tool.isLocked) return reject('locked');
        return clashingFields(tool, edit).length === 0 || reject('changed');
      },
      apply: (tx, edit) => tx.tool.update(edit.id, edit.to),
    }),
    remove: mutation({ args: z.object({ id }), apply: (tx, tool) => tx.tool.delete(tool.id) }),
    lock: mutation({
      args: z.object({ id, isLocked: z.boolean() }),
      apply: (tx, lock) => tx.tool.update(lock.id, { isLocked: lock.isLocked }),
    }),
  },
});

export const toolForm = defineForm(app, {
  name: 'tool', row: (tx, key) => tx.tool.get(key), create: 'add', edit: 'edit', fields: ['name', 'count', 'tags'],
});
export const countForm = defineForm(app, { name: 'count', row: (tx, key) => tx.tool.get(key), edit: 'edit', fields: ['count'] });
export const forms = [countForm, toolForm];
