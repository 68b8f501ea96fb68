/** What people do in a wiki page, as commands of the real editor. */
import { chainCommands, deleteSelection, joinBackward, setBlockType, splitBlock, toggleMark, wrapIn } from 'prosemirror-commands';
import { Fragment, Slice, type Attrs, type Node, type NodeType } from 'prosemirror-model';
import { liftListItem, sinkListItem, splitListItem, wrapInList } from 'prosemirror-schema-list';
import { Selection, type Command, type Transaction } from 'prosemirror-state';
import { addColumnAfter, addColumnBefore, addRowAfter, addRowBefore, deleteColumn, deleteRow, fixTables } from 'prosemirror-tables';
import { Step } from 'prosemirror-transform';
import { Transform as OlderTransform } from 'prosemirror-transform-1.13';
import type { Team } from './teams.js';
import { wikiNode, wikiSchema } from './wiki-schema.js';

export interface Action {
  readonly name: string;
  /** It works on some selected characters instead of at the cursor. */
  readonly selects?: boolean;
  /** It may delete or join blocks. */
  readonly removes?: boolean;
  /** `word` gives characters that nobody has used yet. */
  commands(word: () => string, team: Team): readonly Command[];
}

const typeOf = (name: string): NodeType => wikiSchema.nodes[name] ?? wikiSchema.topNodeType;
const task = typeOf('task');

const doing = (change: (tr: Transaction) => unknown): Command => (state, dispatch) => {
  const { tr } = state;
  change(tr);
  dispatch?.(tr);
  return true;
};
const typing = (text: string): Command => doing((tr) => tr.insertText(text));
const enter = chainCommands(splitListItem(task, { isDone: false }), splitBlock);

/** Calls `change` for the innermost node of these types around the cursor. */
const around = (names: readonly string[], change: (tr: Transaction, depth: number) => unknown): Command => doing((tr) => {
  const { $from } = tr.selection;
  let { depth } = $from;
  while (depth > 0 && !names.includes($from.node(depth).type.name)) depth--;
  if (depth > 0) change(tr, depth);
});

const setting = (names: readonly string[], attrs: (old: Attrs) => Attrs): Command => around(names, (tr, depth) => {
  const { attrs: old } = tr.selection.$from.node(depth);
  tr.setNodeMarkup(tr.selection.$from.before(depth), null, { ...old, ...attrs(old) });
});

const deleting = (...names: string[]): Command =>
  around(names, (tr, depth) => tr.deleteRange(tr.selection.$from.before(depth), tr.selection.$from.after(depth)));

const marking = (name: string, attrs: Attrs): Command =>
  doing((tr) => tr.addMark(tr.selection.from, tr.selection.to, wikiSchema.mark(name, attrs)));

/** `open`: how many nodes are cut open at both ends, as in a selection that was copied. */
const pasting = (slice: Slice): Command => doing((tr) => tr.replaceSelection(slice));
const sliceOf = (open: number, ...nodes: Node[]): Slice => new Slice(Fragment.from(nodes), open, open);
const paragraphsWith = (word: () => string): Slice =>
  sliceOf(1, wikiNode('paragraph', word()), wikiNode('heading', word()), wikiNode('paragraph', word()));
const tasksWith = (word: () => string): Slice =>
  sliceOf(3, wikiNode('tasks', ...[word(), word()].map((one) => wikiNode('task', wikiNode('paragraph', one)))));

/** After Enter at the start of a block, people go up into the new one. */
const up: Command = doing((tr) => {
  const above = Selection.findFrom(tr.doc.resolve(tr.selection.$from.before()), -1, true);
  if (above !== null) tr.setSelection(above);
});

/** The commands for tables need rows of equal length, which a merge may not leave. */
const fillTables: Command = (state, dispatch) => {
  const tr = fixTables(state);
  if (tr !== undefined) dispatch?.(tr);
  return true;
};

const WRITING: readonly Action[] = [
  { name: 'type', commands: (word) => [typing(word())] },
  { name: 'type twice', commands: (word) => [typing(word()), typing(word())] },
  { name: 'press Enter and type', commands: (word) => [enter, typing(word())] },
  { name: 'press Enter and type above', commands: (word) => [enter, up, typing(word())] },
  { name: 'type two blocks', commands: (word) => [typing(word()), enter, typing(word())] },
  { name: 'tick', commands: () => [setting(['task'], ({ isDone }) => ({ isDone: !isDone }))] },
];

export const ACTIONS: readonly Action[] = [
  ...WRITING, ...WRITING,
  { name: 'press Backspace', removes: true, commands: () => [joinBackward] },
  { name: 'delete', selects: true, removes: true, commands: () => [deleteSelection] },
  { name: 'type over', selects: true, removes: true, commands: (word) => [typing(word())] },
  { name: 'paste paragraphs', selects: true, removes: true, commands: (word) => [pasting(paragraphsWith(word))] },
  { name: 'paste tasks', removes: true, commands: (word) => [pasting(tasksWith(word))] },
  { name: 'delete the task', removes: true, commands: () => [deleting('task')] },
  { name: 'delete the block', removes: true, commands: () => [deleting('paragraph', 'heading')] },
  { name: 'make a heading', commands: () => [setBlockType(typeOf('heading'), { level: 2 })] },
  { name: 'make a paragraph', commands: () => [setBlockType(typeOf('paragraph'))] },
  { name: 'align', commands: (word) => [setting(['paragraph', 'heading'], () => ({ align: word() }))] },
  { name: 'assign the tasks', commands: (word) => [setting(['tasks'], () => ({ owner: word() }))] },
  { name: 'color the cell', commands: (word) => [setting(['table_cell'], () => ({ color: word() }))] },
  { name: 'quote', commands: () => [wrapIn(typeOf('quote'))] },
  { name: 'make a task', commands: () => [wrapInList(typeOf('tasks'))] },
  { name: 'indent', commands: () => [sinkListItem(task)] },
  { name: 'outdent', commands: () => [liftListItem(task)] },
  { name: 'make bold', selects: true, commands: () => [toggleMark(wikiSchema.mark('strong').type)] },
  { name: 'link', selects: true, commands: (word) => [marking('link', { href: word() })] },
  { name: 'comment', selects: true, commands: (word) => [marking('comment', { id: word() })] },
  { name: 'clear the marks', selects: true, commands: () => [doing((tr) => tr.removeMark(tr.selection.from, tr.selection.to))] },
  { name: 'add a row above', commands: () => [fillTables, addRowBefore] },
  { name: 'add a row below', commands: () => [fillTables, addRowAfter] },
  { name: 'add a column left', commands: () => [fillTables, addColumnBefore] },
  { name: 'add a column right', commands: () => [fillTables, addColumnAfter] },
  { name: 'delete the row', removes: true, commands: () => [fillTables, deleteRow] },
  { name: 'delete the column', removes: true, commands: () => [fillTables, deleteColumn] },
  { name: 'undo', removes: true, commands: (_, team) => [team.undo] },
  { name: 'undo twice', removes: true, commands: (_, team) => [team.undo, team.undo] },
  { name: 'undo and redo', removes: true, commands: (_, team) => [team.undo, team.redo] },
  { name: 'redo', removes: true, commands: (_, team) => [team.redo] },
];

const pastingAsBefore = (slice: Slice): Command => doing((tr) => {
  const { steps } = new OlderTransform(tr.doc).replaceRange(tr.selection.from, tr.selection.to, slice);
  for (const step of steps) tr.step(Step.fromJSON(wikiSchema, step.toJSON()));
});

/**
 * Only recorded sessions use these. Before version 1.14, prosemirror-transform splits a table
 * around pasted blocks that don't fit into a cell, and apps may still have such a version.
 */
export const OLDER_PASTES: readonly Action[] = [
  { name: 'paste paragraphs with 1.13', removes: true, commands: (word) => [pastingAsBefore(paragraphsWith(word))] },
  { name: 'paste tasks with 1.13', removes: true, commands: (word) => [pastingAsBefore(tasksWith(word))] },
];
