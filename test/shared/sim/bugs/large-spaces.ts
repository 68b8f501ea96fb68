/** Planted bugs in the code that only large spaces use. */
import { SMALL_PAGES } from '../worlds.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';

export const LARGE_SPACE_BUGS: readonly PlantedBug[] = inScene(SMALL_PAGES, [
  {
    name: 'count-includes-replaced-rows',
    what: 'a count includes the rows of a page that later commits have replaced',
    breaks: 'an index counts the rows that the table has',
    file: `${sdk}/replica/disk/paged-table.ts`,
    find: 'this.#written.get(key) === undefined && isHidden?.(key) !== true',
    put: 'isHidden?.(key) !== true',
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
    find: 'const rows = { head, tables,',
    put: 'const rows = { head, tables: tables.slice(1),',
  },
]);
