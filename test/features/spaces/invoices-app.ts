/** Invoices whose keys come from a counter, and other rows that are inserted and then edited. */
import { defineApp, mutation, reject, table, unchecked, type Tx } from '@oxbow/sdk';

interface Invoice {
  readonly id: number;
  readonly to: string;
  readonly sum: number;
  readonly isLatest?: boolean;
}

const tables = {
  invoice: table<Invoice>()({ key: 'id' }),
  note: table<{ id: string; text: string }>()({ key: 'id' }),
  tag: table<{ id: string; uses: number }>()({ key: 'id' }),
  line: table<{ id: string; invoice: number | null; tag: string | null }>()({
    key: 'id', indexes: { byInvoice: ['invoice'], byTag: ['tag'] }, references: { invoice: 'invoice', tag: 'tag' },
  }),
  audit: table<{ id: number }>()({ key: 'id' }),
};
const define = mutation<typeof tables>();

function add(tx: Tx<typeof tables>, to: string): number {
  const id = (tx.invoice.scan().reverse().first()?.id ?? 0) + 1;
  tx.invoice.insert({ id, to, sum: 0 });
  return id;
}

function useTag(tx: Tx<typeof tables>, id: string): void {
  const tag = tx.tag.get(id);
  if (tag === undefined) tx.tag.insert({ id, uses: 1 });
  else tx.tag.update(id, { uses: tag.uses + 1 });
}

/** Only the server knows that this customer is blocked, until a note says `unblocked`. */
const server = {
  check: (tx: { note: { has(id: string): boolean } }, { to }: { to: string }) =>
    to !== 'Blocked' || tx.note.has('unblocked') || reject('blocked'),
};

export const app = defineApp({
  name: 'invoices',
  version: 1,
  tables,
  mutations: {
    add: define({
      args: unchecked<{ to: string; tags?: readonly string[] }>(),
      apply(tx, { to, tags = [] }) {
        add(tx, to);
        for (const tag of tags) useTag(tx, tag);
      },
      inverse: (_args, { after }) => ({ name: 'remove', args: { id: after.invoice.scan().reverse().first()?.id } }),
      server,
    }),
    addAsLatest: define({
      args: unchecked<{ to: string }>(),
      apply(tx, { to }) {
        const id = add(tx, to);
        if (id > 1) tx.invoice.update(id - 1, { isLatest: false });
      },
    }),
    setSum: define({
      args: unchecked<{ id: number; sum: number }>(),
      apply: (tx, { id, sum }) => tx.invoice.update(id, { sum }),
    }),
    setSumIfApproved: define({
      args: unchecked<{ id: number; sum: number }>(),
      check: (tx, { id }) => tx.invoice.has(id) && tx.note.has('approved'),
      apply: (tx, { id, sum }) => tx.invoice.update(id, { sum }),
    }),
    setLastSum: define({
      args: unchecked<number>(),
      apply: (tx, sum) => tx.invoice.update(tx.invoice.scan().reverse().first()?.id ?? 0, { sum }),
    }),
    addLine: define({
      args: unchecked<{ id: string; invoice?: number; tag?: string }>(),
      apply(tx, { id, invoice = null, tag = null }) {
        if (tag !== null && !tx.tag.has(tag)) tx.tag.insert({ id: tag, uses: 0 });
        tx.line.insert({ id, invoice, tag });
      },
    }),
    remove: define({ args: unchecked<{ id: number }>(), apply: (tx, { id }) => tx.invoice.delete(id) }),
    addThere: define({
      args: unchecked<{ space: string; to: string }>(),
      spaces: ({ space }) => [space],
      apply: (tx, { space, to }) => void add(tx.in(space), to),
      server,
    }),
    setSumThere: define({
      args: unchecked<{ space: string; id: number; sum: number }>(),
      spaces: ({ space }) => [space],
      apply: (tx, { space, id, sum }) => tx.in(space).invoice.update(id, { sum }),
    }),
    addNote: define({
      args: unchecked<{ id: string; to: string }>(),
      apply: (tx, { id, to }) => tx.note.insert({ id, text: to }),
      server: { ...server, after: (tx) => tx.audit.insert({ id: (tx.audit.scan().reverse().first()?.id ?? 0) + 1 }) },
    }),
    restoreNote: define({ args: unchecked<{ id: string; text: string }>(), apply: (tx, note) => tx.note.insert(note) }),
    removeNote: define({
      args: unchecked<{ id: string }>(),
      apply: (tx, { id }) => tx.note.delete(id),
      inverse: ({ id }, { before }) => ({ name: 'restoreNote', args: before.note.get(id) }),
      server: { check: (_tx, { id }) => id !== 'pinned' || reject('pinned') },
    }),
    editNote: define({
      args: unchecked<{ id: string; text: string }>(),
      check: (tx, { id }) => tx.note.has(id),
      apply: (tx, { id, text }) => tx.note.update(id, { text }),
    }),
    editAllNotes: define({
      args: unchecked<string>(),
      apply(tx, text) {
        for (const { id } of tx.note.all()) tx.note.update(id, { text });
      },
    }),
    ensureNote: define({
      args: unchecked<{ id: string }>(),
      apply(tx, { id }) {
        if (!tx.note.has(id)) tx.note.put({ id, text: '' });
      },
    }),
    useTag: define({ args: unchecked<string>(), apply: useTag }),
  },
});
