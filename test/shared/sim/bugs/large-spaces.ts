/** Planted bugs in the code that only large spaces use. */
import { FOLDS, SMALL_PAGES } from '../worlds.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';

const PAGE_BUGS = inScene(SMALL_PAGES, [
  {
    name: 'count-includes-replaced-rows',
    what: 'a count includes the rows of a page that later commits have replaced',
    breaks: 'an index counts the rows that the table has',
    file: `${sdk}/replica/disk/paged-table.ts`,
    find: 'this.#written.cursor(lowest, above).next() !== undefined',
    put: 'lowest === above',
  },
  {
    name: 'lookup-skips-marked-pages',
    what: 'a page stores the marks of whole places, so that lookups skip it',
    breaks: 'an index counts the rows that the table has',
    file: `${sdk}/replica/disk/marks.ts`,
    find: 'new Set(indexKeys.map(firstPart))',
    put: 'new Set(indexKeys)',
  },
  {
    name: 'borrowed-rows-incomplete',
    what: 'a tab leaves out a table when it reads the rows from the disk',
    breaks: "the committed view of … is the server's order",
    file: `${sdk}/features/tabs/borrowed-rows.ts`,
    find: '    head, tables, ledger,',
    put: '    head, tables: tables.slice(1), ledger,',
  },
]);

const FOLD_BUGS = inScene(FOLDS, [
  {
    name: 'fold-deleted-too-early',
    what: 'a replica deletes a fold although some pages still lack its rows',
    breaks: "the committed view of … is the server's order",
    file: `${sdk}/replica/disk/layout.ts`,
    find: 'this.#dropFolds(this.#reached);',
    put: 'this.#dropFolds(this.#folded - 1);',
  },
]);

export const LARGE_SPACE_BUGS: readonly PlantedBug[] = [...PAGE_BUGS, ...FOLD_BUGS];
