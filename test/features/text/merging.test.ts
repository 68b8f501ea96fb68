/** Two edits of a rich text that meet, in both orders, and texts that no editor has written. */
// The editors need `globalThis.document`, so this file has a process of its own.
import './dom.js';
import { memory, openReplica } from '@oxbow/sdk/node';
import { openText, type TextEdit } from '@oxbow/sdk/text';
import { docOf, proseMirrorText } from '@oxbow/sdk/text/prosemirror';
import { joinBackward, splitBlock } from 'prosemirror-commands';
import { redo, undo } from 'prosemirror-history';
import { Schema, type Node } from 'prosemirror-model';
import { sinkListItem, splitListItem, wrapInList } from 'prosemirror-schema-list';
import { EditorState, TextSelection, type Command, type Transaction } from 'prosemirror-state';
import { addColumnAfter, addColumnBefore, addRowAfter, deleteColumn } from 'prosemirror-tables';
import { EditorView } from 'prosemirror-view';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runs, seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';
import { sketch } from './intent/session.js';
import { oxbowTeam } from './intent/teams.js';
import { wikiNode, wikiSchema } from './intent/wiki-schema.js';
import { notes } from './notes-app.js';

const taskType = wikiSchema.nodes['task'] ?? wikiSchema.topNodeType;
const p = (words: string): Node => wikiNode('paragraph', words);
const tasks = (...all: string[]): Node => wikiNode('tasks', ...all.map((words) => wikiNode('task', p(words))));
const table = (...rows: string[][]): Node =>
  wikiNode('table', ...rows.map((row) => wikiNode('table_row', ...row.map((words) => wikiNode('table_cell', p(words))))));

/** One thing that a person does. */
type Act = (view: EditorView) => unknown;

const change = (make: (tr: Transaction) => Transaction): Act => (view) => view.dispatch(make(view.state.tr));
const run = (command: Command): Act => (view) => expect(command(view.state, view.dispatch)).toBe(true);
const type = (words: string): Act => change((tr) => tr.insertText(words));
const select = (words: string, side?: 'start' | 'end'): Act => change((tr) => {
  let from = -1;
  tr.doc.descendants(({ text }, pos) => void (text?.includes(words) === true && (from = pos + text.indexOf(words))));
  return tr.setSelection(TextSelection.create(tr.doc, side === 'end' ? from + words.length : from, side === 'start' ? from : from + words.length));
});
const [before, behind] = [(words: string) => select(words, 'start'), (words: string) => select(words, 'end')];
/** `depth` counts from the block of the cursor outwards, as in `ResolvedPos`. */
const set = (depth: number, name: string, value: unknown): Act =>
  change((tr) => tr.setNodeAttribute(depth === 0 ? tr.selection.$from.before() : tr.selection.$from.before(depth), name, value));
const tick = set(-1, 'isDone', true);
const deleteTask = change((tr) => tr.delete(tr.selection.$from.before(-1), tr.selection.$from.after(-1)));
const erase = change((tr) => tr.deleteSelection());
const newTask = run(splitListItem(taskType));
const link = change((tr) => tr.addMark(tr.selection.from, tr.selection.to, wikiSchema.mark('link', { href: '/x' })));
const heading = change((tr) => tr.setBlockType(tr.selection.from, tr.selection.to, wikiSchema.nodes['heading'] ?? taskType));

async function page(...blocks: Node[]) {
  const team = await oxbowTeam(2);
  onTestFinished(() => team.close());
  const [ann, bob] = team.views as [EditorView, EditorView];
  ann.dispatch(ann.state.tr.insert(2, blocks).setMeta('addToHistory', false));
  team.sync([0, 1]);
  const act = (view: EditorView, ...acts: Act[]): void => acts.forEach((one) => one(view));
  function expectAll(blocksNow: string): void {
    const { doc, errors } = team.stored?.() ?? {};
    expect([...[ann.state.doc, bob.state.doc, doc ?? p('?')].map(sketch), errors]).toEqual([...Array<string>(3).fill(`doc(title() ${blocksNow})`), []]);
  }
  return { team, ann, bob, act, expectAll };
}

describe.each([['Ann', [0, 1]], ['Bob', [1, 0]]])('if %s reaches the server first,', (_, order) => {
  it.each<[string, Node, Act[], Act[], string]>([
    ['a tick stays when the task above is deleted', tasks('rent', 'call'), [behind('call'), tick], [behind('rent'), deleteTask], 'tasks(task:true(paragraph(call)))'],
    [
      'a tick stays with its task after Enter at the start', tasks('call'), [behind('call'), tick], [before('call'), newTask],
      'tasks(task(paragraph()) task:true(paragraph(call)))',
    ],
    [
      'a tick stays with its task when a line is typed in front of it', tasks('call'), [behind('call'), tick], [before('call'), type('fly'), newTask],
      'tasks(task(paragraph(fly)) task:true(paragraph(call)))',
    ],
    [
      'a tick stays when a line is typed in front of its task and joined to it again', tasks('call'), [behind('call'), tick],
      [before('call'), type('fly'), newTask, change((tr) => tr.delete(tr.selection.from - 4, tr.selection.from))], 'tasks(task:true(paragraph(flycall)))',
    ],
    [
      'an alignment stays when a line is typed in front of its block and undone', p('plan'), [behind('plan'), set(0, 'align', 'right')],
      [before('plan'), type('Hi'), run(splitBlock), run(undo)], 'paragraph:right(plan)',
    ],
    [
      'a tick stays when its task is indented', tasks('rent', 'call'), [behind('call'), tick], [behind('call'), run(sinkListItem(taskType))],
      'tasks(task(paragraph(rent) tasks(task:true(paragraph(call)))))',
    ],
    [
      'the attribute of a list stays when the list gets a new first task', tasks('call'), [behind('call'), set(-2, 'owner', 'ann')], [before('call'), newTask],
      'tasks:ann(task(paragraph()) task(paragraph(call)))',
    ],
    ['the alignment of a block stays when it becomes a heading', p('plan'), [behind('plan'), set(0, 'align', 'right')], [behind('plan'), heading], 'heading:right(plan)'],
    [
      'the end of a sentence stays out of a new block', p('Monday'), [behind('Monday'), run(splitBlock), heading, type('Budget')], [behind('Monday'), type('!')],
      'paragraph(Monday!) heading(Budget)',
    ],
    [
      'the start of a sentence stays out of a new line', p('meet'), [before('meet'), type('Hi'), run(splitBlock)], [before('meet'), type('We_')],
      'paragraph(Hi) paragraph(We_meet)',
    ],
    [
      'words in a deleted task keep that task', tasks('rent', 'call'), [behind('rent'), deleteTask], [behind('rent'), type('today')],
      'tasks(task(paragraph(today)) task(paragraph(call)))',
    ],
    [
      'a digit stays in its cell beside a new column', table(['1', '2']), [behind('1'), run(addColumnAfter)], [behind('1'), type('0')],
      'table(row(cell(paragraph(10)) cell(paragraph()) cell(paragraph(2))))',
    ],
    [
      'a digit stays in its cell above a new row', table(['1']), [behind('1'), run(addRowAfter)], [behind('1'), type('0')],
      'table(row(cell(paragraph(10))) row(cell(paragraph())))',
    ],
    [
      'a digit in a deleted cell changes no other number', table(['1', '2']), [behind('2'), run(deleteColumn)], [behind('2'), type('0')],
      'table(row(cell(paragraph(1) paragraph(0))))',
    ],
    [
      'rows stay apart when the first two columns are deleted', table(['a', 'b', 'c'], ['d', 'e', 'f']), [behind('a'), run(deleteColumn)], [behind('b'), run(deleteColumn)],
      'table(row(cell(paragraph(c))) row(cell(paragraph(f))))',
    ],
    [
      'a row stays whole when both add a first column', table(['a']), [behind('a'), run(addColumnBefore)], [behind('a'), run(addColumnBefore)],
      'table(row(cell(paragraph()) cell(paragraph()) cell(paragraph(a))))',
    ],
    ['a link covers what is typed inside it', p('manal'), [select('manal'), link], [behind('man'), type('u')], 'paragraph(manual~link/x)'],
    ['a link does not cover what is typed behind it', p('manual'), [select('manual'), link], [behind('manual'), type('!')], 'paragraph(manual~link/x !)'],
  ])('%s', async (_name, block, anns, bobs, merged) => {
    const { team, ann, bob, act, expectAll } = await page(block);
    act(ann, ...anns);
    act(bob, ...bobs);
    team.sync(order);
    expectAll(merged);
  });

  it('an alignment stays with words that were typed at the start of its block before it was chosen', async () => {
    const { team, ann, bob, act, expectAll } = await page(p('plan'));
    act(bob, before('plan'), type('Our'));
    team.sync(order);
    act(ann, behind('plan'), set(0, 'align', 'right'));
    act(bob, run(splitBlock));
    team.sync(order);
    expectAll('paragraph:right(Our) paragraph(plan)');
  });

  it('words that are joined to a deleted block keep that block', async () => {
    const { team, ann, bob, act, expectAll } = await page(p('one'), p('two'), p('three'));
    act(ann, before('three'), run(joinBackward));
    act(bob, behind('two'), change((tr) => tr.delete(tr.selection.$from.before(), tr.selection.$from.after())));
    team.sync(order);
    expectAll('paragraph(one) paragraph(three)');
  });

  it('a join by deleting a range gives way to a tick that has come before it', async () => {
    const { team, ann, bob, act, expectAll } = await page(tasks('rent', 'call'));
    act(ann, behind('rent'), change((tr) => tr.delete(tr.selection.from, tr.selection.from + 4)));
    act(bob, behind('call'), tick);
    team.sync(order);
    expectAll(order[0] === 0 ? 'tasks(task(paragraph(rentcall)))' : 'tasks(task(paragraph(rent)) task:true(paragraph(call)))');
  });

  it('a tick stays when Backspace joins its task to the one above, and is undone', async () => {
    const { team, ann, bob, act, expectAll } = await page(tasks('rent', 'call'));
    act(ann, before('call'), run(joinBackward), run(undo));
    act(bob, behind('call'), tick);
    team.sync(order);
    expectAll('tasks(task(paragraph(rent)) task:true(paragraph(call)))');
  });

  it('a list stays whole if both editors store the paragraph that its first task lacks', async () => {
    const { team, ann, bob, act } = await page(p('old'));
    const block = ['tasks', 'task', 'heading'].map((name) => ({ type: name }));
    team.texts[0]?.restore([{ piece: { block: [{ type: 'title' }], keep: 0 } }, { piece: { block, keep: 2 } }, { piece: 'plan' }]);
    team.sync([0, 1]);
    act(ann, behind('plan'), set(-2, 'owner', 'ann'));
    act(bob, behind('plan'), type('!'));
    team.sync(order);
    expect(ann.state.doc.children.slice(1).map(({ attrs, textContent }) => [attrs['owner'], textContent])).toEqual([['ann', 'plan!']]);
  });

  it('words that an undo brings back into a deleted task keep that task', async () => {
    const { team, ann, bob, act, expectAll } = await page(tasks('rent', 'call Tom'));
    act(bob, select('Tom'), erase);
    team.sync(order);
    act(ann, behind('call'), deleteTask);
    act(bob, run(undo));
    team.sync(order);
    expectAll('tasks(task(paragraph(rent)) task(paragraph(Tom)))');
  });

  it('words come back once if both undo their deletions, and new words stand in the middle of them', async () => {
    const { team, ann, bob, act, expectAll } = await page(p('one two three'));
    act(ann, select('one two'), erase);
    act(bob, select('two'), type('2'));
    team.sync(order);
    act(ann, run(undo));
    act(bob, run(undo));
    team.sync(order);
    expectAll('paragraph(one two three)');
  });

  it('words come back once if one of the undos also takes back words that were typed among them', async () => {
    const { team, ann, bob, act, expectAll } = await page(p('one two three'));
    act(ann, behind('one'), type('X'), select('oneX two'), erase);
    act(bob, select('one'), erase);
    team.sync(order);
    act(ann, run(undo));
    act(bob, run(undo));
    team.sync(order);
    expectAll('paragraph(one two three)');
  });

  it('no row keeps a link that was deleted, or that was put on deleted words', async () => {
    const { team, ann, bob, act } = await page(p('one two end'));
    act(ann, select('one'), link);
    team.sync(order);
    act(ann, select('two'), link);
    act(bob, change((tr) => tr.delete(3, 10)));
    team.sync(order);
    expect(JSON.stringify(team.stored?.().rows)).not.toContain('"/x"');
  });
});

it('a change that was meant for words does not bring back their old marker, which was replaced as an empty line', async () => {
  const { team, ann, bob, act, expectAll } = await page(p('our'), p('plan'));
  act(ann, behind('plan'), heading);
  // The old marker stays with the line that Bob types in front of the words.
  act(bob, before('plan'), type('x'), run(splitBlock));
  act(bob, select('x'), erase, heading);
  act(bob, before('plan'), run(joinBackward), run(joinBackward));
  team.sync([1, 0]);
  expectAll('paragraph(ourplan)');
});

describe('undo', () => {
  it('leaves the words and the paragraphs that another person has put into the passage, and redo restores the rest', async () => {
    const { team, ann, bob, act, expectAll } = await page(wikiNode('paragraph'));
    act(ann, change((tr) => tr.setSelection(TextSelection.atEnd(tr.doc))), type('Agenda'), run(splitBlock), type('Other'));
    team.sync([0, 1]);
    act(bob, behind('Agenda'), run(splitBlock), type('First'), behind('Oth'), type('BOB'));
    team.sync([1, 0]);
    act(ann, run(undo));
    team.sync([0, 1]);
    expectAll('paragraph() paragraph(First) paragraph(BOB)');
    act(bob, behind('First'), type('!'));
    team.sync([1, 0]);
    act(ann, run(redo));
    team.sync([0, 1]);
    expectAll('paragraph(Agenda) paragraph(First!) paragraph(OthBOBer)');
  });

  it('does not insert words again that a restored version has brought back', async () => {
    const { team, bob, act, expectAll } = await page(p('one two'), p('three'));
    const version = team.texts[0]?.content() ?? [];
    act(bob, select('two'), erase, before('three'), run(joinBackward));
    team.sync([1, 0]);
    team.texts[0]?.restore(version);
    team.sync([0, 1]);
    act(bob, run(undo));
    team.sync([1, 0]);
    expectAll('paragraph(one two) paragraph(three)');
  });

  it('gives a deleted task its words and its tick back, around the words that another person has typed in it', async () => {
    const { team, ann, bob, act, expectAll } = await page(tasks('rent', 'call Tom'));
    act(bob, behind('call'), tick);
    team.sync([1, 0]);
    act(ann, behind('call'), deleteTask);
    act(bob, type(' up'));
    team.sync([0, 1]);
    act(ann, run(undo));
    team.sync([0, 1]);
    expectAll('tasks(task(paragraph(rent)) task:true(paragraph(call up Tom)))');
  });

  it('leaves an attribute that another person has changed on the same block', async () => {
    const { team, ann, bob, act, expectAll } = await page(p('plan'));
    act(ann, behind('plan'), heading);
    team.sync([0, 1]);
    act(bob, behind('plan'), set(0, 'align', 'right'));
    team.sync([1, 0]);
    act(ann, run(undo));
    team.sync([0, 1]);
    expectAll('paragraph:right(plan)');
  });

  it('leaves a table in which another person has typed, with all cells of that row', async () => {
    const { team, ann, bob, act, expectAll } = await page(p('end'));
    act(ann, change((tr) => tr.insert(2, table(['a', 'b'], ['c', 'x']))));
    team.sync([0, 1]);
    act(bob, behind('b'), type('BOB'));
    team.sync([1, 0]);
    act(ann, run(undo));
    team.sync([0, 1]);
    expectAll('table(row(cell(paragraph()) cell(paragraph(BOB)))) paragraph(end)');
  });
});

describe('after a restore, an edit may arrive before one that its author has seen. It waits for that one', () => {
  const wrap = run(wrapInList(wikiSchema.nodes['tasks'] ?? taskType));
  const clear = change((tr) => tr.delete(2, tr.doc.content.size));
  it.each<[string, Node[], Act[], Act[]]>([
    ['if it ticks a paragraph that has become a task', [p('milk')], [behind('milk'), wrap], [tick]],
    ['if it takes a tick back', [tasks('milk')], [behind('milk'), tick], [set(-1, 'isDone', false)]],
    ['if it undoes a heading', [p('milk')], [behind('milk'), heading], [run(undo)]],
    ['if it splits a block in front of new words', [p('one three')], [behind('one '), type('two ')], [before('two'), run(splitBlock)]],
    ['if it undoes the deletion of words', [p('one two')], [select('two'), erase], [run(undo)]],
    ['if it undoes a join', [p('one'), p('two')], [before('two'), run(joinBackward)], [run(undo)]],
    ['if it undoes the deletion of everything', [p('one'), tasks('two', 'three')], [clear], [run(undo)]],
  ])('%s', async (_, blocks, first, second) => {
    const { team, ann, act } = await page(...blocks);
    for (const acts of [first, second]) {
      team.pause(ann);
      act(ann, ...acts);
      team.sync([0]);
    }
    const edits = team.space.pending().map(({ args }) => ({ ...args as unknown as TextEdit, text: 'restored' }));
    const send = (edit: TextEdit) => team.space.mutate.write(edit).outcome;
    const [earlier, later] = edits.splice(-2) as [TextEdit, TextEdit];
    edits.forEach(send);
    expect(send(later)).toMatchObject({ code: 'text-missing' });
    expect([earlier, later].map((edit) => send(edit)?.kind)).not.toContain('rejected');
    expect(sketch(docOf(openText(team.space, 'write', 'restored'), wikiSchema))).toBe(sketch(ann.state.doc));
  });
});

it.each<[string, Act[]]>([
  ['a join', [before('two'), run(joinBackward)]],
  ['the deletion of everything', [change((tr) => tr.replaceWith(2, tr.doc.content.size, wikiNode('paragraph')))]],
])('if both make %s and undo it one after the other, no empty block is left', async (_, acts) => {
  const { team, ann, bob, act, expectAll } = await page(p('one'), p('two'), p('three'));
  for (const view of [ann, bob]) act(view, ...acts);
  team.sync([0, 1]);
  const deleted = ann.state.doc.children.slice(1).map(sketch).join(' ');
  for (const view of [ann, bob]) {
    act(view, run(undo));
    team.sync([0, 1]);
    expectAll(view === ann ? deleted : 'paragraph(one) paragraph(two) paragraph(three)');
  }
});

it('a keystroke of another person in a long list builds only its own paragraph anew', async () => {
  const { team, ann, bob, act } = await page(tasks(...Array.from({ length: 300 }, (_, at) => `task ${at}.`)));
  act(bob, behind('task 150.'), type('!'));
  const created = vi.spyOn(taskType, 'create');
  const old = ann.state.doc.child(1).children;
  team.sync([1, 0]);
  const changed = ann.state.doc.child(1).children.filter((task, at) => task !== old[at]);
  expect(changed.map(({ textContent }) => textContent)).toEqual(['task 150.!']);
  expect(created.mock.calls.length).toBeLessThan(5);
  created.mockRestore();
});

describe('whatever blocks and marks a writer stores,', () => {
  const withTop = (content: string): Schema => new Schema({ nodes: wikiSchema.spec.nodes.update('doc', { content }), marks: wikiSchema.spec.marks });
  const SCHEMAS = [wikiSchema, withTop('paragraph'), withTop('text*'), withTop('title paragraph+ heading')];
  const TYPES = [...Object.keys(wikiSchema.nodes), 'paragraph', 'tasks', 'task', 'unknown', 'constructor'];
  const ATTRS = [{}, {}, { level: 'two' }, { level: 3 }, { href: 7 }, { href: '/a' }, { id: 1 }, { unknown: true }];

  it.each(seeds(runs(400)))('an editor shows all words in a valid document, and its edits hit the right place (seed %i)', async (seed) => {
    const random = new Random(seed);
    const schema = random.pick(SCHEMAS);
    const reports: unknown[] = [];
    const replica = await openReplica({ app: notes, storage: memory(), onReport: (error) => reports.push(error) });
    onTestFinished(() => replica.close({ discard: true }));
    const space = await replica.open('team');
    const text = openText(space, 'write', 'n');
    const view = new EditorView(document.createElement('div'), { state: EditorState.create({ schema, plugins: [proseMirrorText(text)] }) });
    onTestFinished(() => view.destroy());
    await Promise.resolve();

    const spec = () => ({ type: random.pick(TYPES), attrs: random.pick(ATTRS) });
    const lettersOf = (all: string): string => all.replace(/[^a-zA-Z]/g, '');
    for (let step = 0; step < 20; step++) {
      const block = Array.from({ length: random.int(1, 4) }, spec);
      const add = random.pick([String.fromCharCode(97 + step), { block, keep: random.int(0, block.length) }, { inline: spec() }]);
      const marks = { [random.pick(['link', 'strong', 'comment {}', 'unknown'])]: random.pick(ATTRS) };
      const op = { id: `odd-${step}/000`, add, after: text.anchorAt(random.int(0, text.length + 1)) || null, marks };
      expect(space.mutate.write({ text: 'n', ops: [op] } as TextEdit).outcome).toEqual({ kind: 'applied' });
      text.flush();
      view.state.doc.check();
      if (random.chance(0.6)) continue;

      const { doc, tr } = view.state;
      const { $from } = TextSelection.near(doc.resolve(random.int(0, doc.content.size + 1)));
      if ($from.parent.inlineContent) view.dispatch(tr.insertText(String.fromCharCode(65 + step), $from.pos));
      text.flush();
      expect([view.editable, view.state.doc.eq(tr.doc)]).toEqual([true, true]);
      expect([text.toString(), docOf(text, schema).textContent].map(lettersOf)).toEqual(Array(2).fill(lettersOf(tr.doc.textContent)));
    }
    expect(reports).toEqual([]);
  });
});

it('a new first task splits no block if the task that its author saw behind it stands in front', async () => {
  const replica = await openReplica({ app: notes, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('team');
  const text = openText(space, 'write', 'n');
  const task = { block: [{ type: 'tasks' }, { type: 'task' }, { type: 'paragraph' }], keep: 0 };
  const ops = [
    { id: 'task/000', add: task, after: null },
    { id: 'words/000', add: 'rent', after: 'task/000' },
    { id: 'first/000', add: task, after: 'words/001', before: 'task/000', shares: 1 },
  ];
  for (const op of ops) space.mutate.write({ text: 'n', ops: [op] } as TextEdit);
  text.flush();
  expect(text.toString().split('\n')).toContain('rent');
});

it.each(seeds(runs(100)))('whatever a writer claims to have seen, the text stays readable (seed %i)', async (seed) => {
  const random = new Random(seed);
  const replica = await openReplica({ app: notes, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('team');
  const text = openText(space, 'write', 'n');
  const marker = () => {
    const types = random.pick([['paragraph'], ['tasks', 'task', 'paragraph'], ['table', 'table_row', 'table_cell', 'paragraph']]);
    return { block: types.map((name) => ({ type: name })), keep: random.int(0, types.length) };
  };
  const ids: string[] = [];
  const some = () => random.pick(ids);
  for (let step = 0; step < 40; step++) {
    const fresh = `odd-${step}/000`;
    const op = step < 6 ? { id: fresh, add: marker(), after: ids.at(-1) ?? null } : random.pick([
      { id: fresh, add: 'a', after: some(), block: some() },
      { id: fresh, add: marker(), after: some(), before: some(), shares: random.int(0, 6), was: marker() },
      { id: some(), drop: 1, isWhole: true, continues: random.int(0, 6), opener: some(), ...(random.chance(0.5) && { instead: marker() }) },
      { id: some(), drop: 1, block: some(), was: marker() },
      { id: some(), set: marker(), was: marker(), opener: some(), sets: random.int(-1, 1) },
      { id: some(), revive: marker(), opener: some(), before: some() },
    ]);
    if (op.id === fresh) ids.push(fresh);
    expect(space.mutate.write({ text: 'n', ops: [op] } as TextEdit).outcome?.kind).not.toBe('rejected');
    text.flush();
    expect(() => docOf(text, wikiSchema).check()).not.toThrow();
  }
});
