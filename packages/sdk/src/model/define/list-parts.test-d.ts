import { expectTypeOf } from 'vitest';
import { each, table, words, type ReadTx } from '../index.js';

interface Note {
  readonly id: string;
  readonly stars: number;
  readonly title?: string;
  readonly tags: readonly ('red' | 'blue')[];
  readonly years?: readonly number[];
  readonly photos: readonly { readonly url: string }[];
}

const indexes = {
  byTag: [each('tags'), 'stars'], byYear: [each('years')],
  byWord: ['stars', words('title', 'tags')],
} as const;
export const tables = {
  note: table<Note>()({ key: 'id', indexes }),
  loose: table<Note>({ key: 'id', indexes }),
};

export const queries = ({ note, loose }: ReadTx<typeof tables>): void => {
  expectTypeOf(note.index('byWord').search(5, 'caf').limit(1).all())
    .toEqualTypeOf<Readonly<Note>[]>();
  note.index('byTag').get('red', 5).startsWith('re');
  note.index('byYear').between([null], [2026]);
  loose.index('byWord').search(5, 'caf');
  // @ts-expect-error: there is no such tag.
  note.index('byTag').get('green');
  // @ts-expect-error: years are not strings.
  note.index('byYear').startsWith('20');
  // @ts-expect-error: stars are numbers.
  note.index('byWord').search('5', 'caf');
};

export const definitions = (): void => {
  // @ts-expect-error: the title is not a list.
  table<Note>()({ key: 'id', indexes: { by: [each('title')] } });
  // @ts-expect-error: photos are not keys.
  table<Note>()({ key: 'id', indexes: { by: [each('photos')] } });
  table<Note>()({ key: 'id', indexes: { by: [words({ title: 10 })], both: [words({ title: 10, tags: 1 })] } });
  // @ts-expect-error: stars are not a text.
  table<Note>()({ key: 'id', indexes: { by: [words({ title: 10, stars: 1 })] } });
  // @ts-expect-error: years are not texts.
  table<Note>()({ key: 'id', indexes: { by: [words('title', 'years')] } });
};
