/**
 * What people do in Tiptap every day, and the pages on which they do it. Every word and image has a
 * name of its own that begins with a capital letter, so it can be found even inside another word.
 */
import '../dom.js';
import type { Editor } from '@tiptap/core';
import Image from '@tiptap/extension-image';
import { TaskItem, TaskList } from '@tiptap/extension-list';
import { TableKit } from '@tiptap/extension-table';
import StarterKit from '@tiptap/starter-kit';
import type { Node } from 'prosemirror-model';

export const EXTENSIONS = [StarterKit.configure({ undoRedo: false }), Image, TaskList, TaskItem.configure({ nested: true }), TableKit];

const item = (words: string): string => `<li><p>${words}</p></li>`;
const task = (words: string): string => `<li data-type="taskItem"><p>${words}</p></li>`;
const row = (...cells: string[]): string => `<tr>${cells.map((words) => `<td><p>${words}</p></td>`).join('')}</tr>`;

/** Each page has neighbouring places for the cursor, which `|` marks. */
export const PAGES: Readonly<Record<string, string>> = {
  'two paragraphs': '<p>Top</p><p>One| Two|</p><p>|Three Four</p><p>End</p>',
  'the last item and the empty line behind it': `<p>Top</p><ul>${item('One')}${item('Two Three|')}</ul><p>|</p>`,
  'an empty line between an image and a heading': '<p>Top</p><img src="Photo"><p>|</p><h3>One Two|</h3><p>End</p>',
  'a list': `<p>Top</p><ul>${item('|One Two')}${item('Three Four|')}${item('Five')}</ul><p>End</p>`,
  'a task and an empty one': `<p>Top</p><ul data-type="taskList">${task('One Two|')}${task('|')}${task('Three')}</ul><p>End</p>`,
  'a cell and an empty one': `<p>Top</p><table>${row('One Two|', '|', 'Three')}${row('Four', 'Five', 'Six')}</table><p>End</p>`,
};

const press = ({ view }: Editor, key: string): unknown =>
  view.someProp('handleKeyDown', (handle) => handle(view, new window.KeyboardEvent('keydown', { key })));

/** Input rules apply as they do with a keyboard, so "## " begins a heading. */
export function type(editor: Editor, keys: string): void {
  const { view } = editor;
  for (const chars of keys.match(/\s|\S+/g) ?? []) {
    const { from, to } = view.state.selection;
    const insert = () => view.state.tr.insertText(chars);
    if (chars === '\n') press(editor, 'Enter');
    else if (!view.someProp('handleTextInput', (handle) => handle(view, from, to, chars, insert))) view.dispatch(insert());
  }
}

function selectWord({ state: { selection: { $from } }, commands }: Editor): boolean {
  const [word = ''] = $from.parent.textContent.split(' ');
  return word !== '' && commands.setTextSelection({ from: $from.start(), to: $from.start() + word.length });
}

/** What a drag handle takes: the list item around the cursor, or else the top-level block. */
function blockOf({ state: { selection: { $from } } }: Editor): { from: number; to: number; node: Node } {
  const depth = $from.node(-1).type.name.endsWith('Item') ? -1 : 1;
  return { from: $from.before(depth), to: $from.after(depth), node: $from.node(depth) };
}

function moveBlock(editor: Editor): void {
  const { from, to, node } = blockOf(editor);
  const { doc, tr } = editor.state;
  const above = doc.resolve(from).nodeBefore;
  const target = above ? from - above.nodeSize : from + (doc.nodeAt(to)?.nodeSize ?? 0);
  editor.view.dispatch(tr.delete(from, to).insert(target, node));
}

export type Action = (editor: Editor, name: string, undo: () => void) => unknown;

/** An action that changes nothing at a place is left out there. */
export const ACTIONS: Readonly<Record<string, Action>> = {
  'type': (editor, name) => type(editor, name),
  'add a line': (editor, name) => type(editor, `\n${name}`),
  'type two lines': (editor, name) => type(editor, `${name}\n${name}more`),
  'begin a section': (editor, name) => type(editor, `## ${name}\n${name}more`),
  'begin a list': (editor, name) => type(editor, `- ${name}\n${name}more`),
  'paste blocks': ({ commands }, name) => commands.insertContent(`<h2>${name}</h2><p>${name}more</p>`),
  'add an image': ({ commands }, src) => commands.setImage({ src }),
  'add a table': (editor, name) => editor.commands.insertTable({ rows: 2, cols: 2 }) && type(editor, name),
  'replace a word': (editor, name) => selectWord(editor) && type(editor, name),
  'make a word bold': (editor) => selectWord(editor) && editor.commands.toggleBold(),
  'make a heading': ({ commands }) => commands.toggleHeading({ level: 1 }),
  'quote': ({ commands }) => commands.toggleBlockquote(),
  'number': ({ commands }) => commands.toggleOrderedList(),
  'toggle tasks': ({ commands }) => commands.toggleTaskList(),
  'tick': ({ commands }) => commands.updateAttributes('taskItem', { checked: true }),
  'indent': (editor) => press(editor, 'Tab'),
  'press Backspace at the start': (editor) => editor.commands.selectTextblockStart() && press(editor, 'Backspace'),
  'move the block': moveBlock,
  'delete the block': (editor) => editor.commands.deleteRange(blockOf(editor)),
  'delete the block and undo': (editor, _, undo) => editor.commands.deleteRange(blockOf(editor)) && undo(),
  'delete all and undo': (editor, _, undo) => editor.chain().selectAll().deleteSelection().run() && undo(),
  'add a row': ({ commands }) => commands.addRowAfter(),
  'add a column': ({ commands }) => commands.addColumnAfter(),
  'delete the row': ({ commands }) => commands.deleteRow(),
  'delete the column': ({ commands }) => commands.deleteColumn(),
};
