/** Planted bugs in shared text and in `watch` (../clients/typist.ts). */
import { inScene, type PlantedBug } from './planted-bug.js';

const text = 'packages/sdk/src/features/text/machine';
const watch = 'packages/sdk/src/features/watch/machine/changed-rows.ts';

export const TEXT_BUGS: readonly PlantedBug[] = inScene({ text: 1, servers: 1, programs: 3, browsers: 0 }, [
  {
    name: 'insert-behind-the-row',
    what: 'an insert in the middle of a row lands behind the row',
    breaks: 'an editor shows the text of its replica',
    file: `${text}/apply.ts`,
    find: 'return row && split(rows, row, offsetOf(after) + 1)[0];',
    put: 'return row;',
  },
  {
    name: 'insert-cuts-the-chain',
    what: 'new rows of a text do not name the row behind them',
    breaks: 'the chain of a text reaches each row once',
    file: `${text}/apply.ts`,
    find: 'idAt(bunch, offset) : left.next',
    put: 'idAt(bunch, offset) : pieces.length > 1 ? null : left.next',
  },
  {
    name: 'displaced-in-silence',
    what: 'an author is not told that the passage in which they typed was deleted',
    breaks: 'an author is told exactly if the place of an insert is gone',
    file: `${text}/apply.ts`,
    find: "return typeof part !== 'number';",
    put: 'return part !== undefined;',
  },
  {
    name: 'deletion-skips-missing-characters',
    what: 'a deletion of characters that have not arrived is committed without effect on them',
    breaks: 'an applied edit names only characters that the text has',
    file: `${text}/apply.ts`,
    find: 'if (missing !== undefined) return',
    put: 'if (missing !== undefined && isInsert(op)) return',
  },
  {
    name: 'undo-overrules-a-deletion',
    what: 'an undo brings back words that another person has deleted as well',
    breaks: 'a character is visible in its place unless an applied edit has deleted it',
    file: `${text}/apply.ts`,
    find: 'op.isUndo === true && drops > 0',
    put: 'false',
  },
  {
    name: 'editor-keeps-refused-words',
    what: 'an editor goes on showing an edit that its replica has rejected',
    breaks: 'an editor shows the text of its replica',
    file: `${text}/shown-text.ts`,
    find: 'for (const id of [...ids, ...this.#written]) {',
    put: 'for (const id of ids) {',
  },
  {
    name: 'deleted-block-spills-words',
    what: 'the words that others have typed in a deleted block run into the block before it',
    breaks: 'words of others in a deleted block keep their block',
    file: `${text}/blocks.ts`,
    find: 'hasWords ||= isOwn && shownIn(one) > 0;',
    put: '',
  },
  {
    name: 'new-block-cuts-off-words',
    what: 'a new block takes the words that others have added to the block before it',
    breaks: 'a new block takes no words from the block before it',
    file: `${text}/blocks.ts`,
    find: 'if (before !== undefined) return placeBlock(rows, start, add, op);',
    put: '',
  },
  {
    name: 'block-change-overwrites',
    what: 'a change of a block overwrites the attributes that others have set',
    breaks: 'a change of a block sets what its author has changed, and nothing else',
    file: `${text}/blocks.ts`,
    find: 'const atom = mergeAtoms(was, set, now);',
    put: 'const atom = set;',
  },
  {
    name: 'watch-misses-a-transfer',
    what: 'a watch does not give all rows after they were replaced',
    breaks: 'a copy that is built from a watch equals the query',
    faults: { keptEntries: 2 },
    file: watch,
    find: 'this.#revision += 1;\n    this.#changed = undefined;',
    put: 'this.#revision += 1;',
  },
  {
    name: 'watch-mixes-the-views',
    what: 'a watch of the committed view shows own tentative writes',
    breaks: 'a copy that is built from a watch equals the query',
    file: watch,
    find: "this.#of.view === 'tentative' && this.#isWatched(change)",
    put: 'this.#isWatched(change)',
  },
]);
