/**
 * The app of the random test. Each update stores what it has read in other spaces, or returns it
 * with a rejection. So a test can check later whether this was right.
 */
import {
  defineApp, mutation, reject, table, unchecked, type ReadTx, type SpacesTx,
} from '@oxbow/sdk/internal';

export interface Work {
  readonly id: string;
  readonly key: string;
  /**
   * `append`: reads a list, and adds `id` to it. `count`: counts rows by an index, and adds one.
   * `post`: adds a row without reading anything. `look`: counts, and is then rejected.
   */
  readonly how: 'append' | 'count' | 'post' | 'look';
  /** The spaces to write to, and those that are only read. */
  readonly writes: readonly string[];
  readonly reads: readonly string[];
}

/** What an update has read in each space: the last item of the list, or a number of rows. */
export type Seen = Readonly<Record<string, string | number>>;

const tables = {
  list: table<{ readonly id: string; readonly items: readonly string[] }>()({ key: 'id' }),
  post: table<{ readonly id: string; readonly key: string }>()({
    key: 'id', indexes: { byKey: ['key'] },
  }),
  seen: table<{ readonly id: string; readonly seen: Seen }>()({ key: 'id' }),
};

function look(tx: SpacesTx<ReadTx<typeof tables>>, { how, key, writes, reads }: Work): Seen {
  const seen: Record<string, string | number> = {};
  if (how === 'post') return seen;
  for (const space of [...writes, ...reads]) {
    const { list, post } = tx.in(space);
    seen[space] = how === 'append'
      ? list.get(key)?.items.at(-1) ?? '' : post.index('byKey').get(key).count();
  }
  return seen;
}

export const seenApp = defineApp({
  name: 'seen',
  version: 1,
  tables,
  mutations: {
    work: mutation({
      args: unchecked<Work>(),
      spaces: ({ writes, reads }) => [...writes, ...reads],
      check: (tx, work) => work.how !== 'look' || reject('looked', look(tx, work)),
      apply: (tx, work) => {
        const { id, key, how, writes } = work;
        const seen = look(tx, work);
        for (const space of writes) {
          const { list, post } = tx.in(space);
          if (how !== 'append') post.put({ id, key }, { overwrite: true });
          else list.put({ id: key, items: [...list.get(key)?.items ?? [], id] });
        }
        tx.seen.put({ id, seen }, { overwrite: true });
      },
    }),
  },
});
