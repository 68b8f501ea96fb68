/**
 * A session of two or three people on one page. In each round they follow a script without seeing
 * each other, and then sync.
 */
import { Fragment, type Node } from 'prosemirror-model';
import { TextSelection } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { ACTIONS, OLDER_PASTES } from './actions.js';
import { faultsOfMerge, type Version } from './oracle.js';
import type { Move, Recording, Script } from './scripts.js';
import type { Team } from './teams.js';
import { wikiPage } from './wiki-schema.js';

interface Verdict {
  /** Those of the first round that had any. */
  readonly faults: readonly string[];
  /** What happened in that round, for whoever must find the cause. */
  readonly story: readonly string[];
}

export interface Played extends Verdict, Recording {
  /** The document after the last round that was played. */
  readonly merged: string;
}

export function play(team: Team, script: Script, isReversed: boolean): Played {
  const { hasPage } = script;
  const { views } = team;
  const order = isReversed ? [...views.keys()].reverse() : [...views.keys()];
  const docOf = (at: number): Node => views[at]?.state.doc ?? wikiPage(() => '?');
  /** Who has typed each character, and who has ever deleted it. */
  const [typists, deleters] = [new Map<string, EditorView | undefined>(), new Map<string, Set<EditorView>>()];
  const wordOf = (view?: EditorView): string => Array.from({ length: view ? 2 : 3 }, () => {
    const char = String.fromCharCode(0x4e00 + typists.size);
    typists.set(char, view);
    return char;
  }).join('');

  if (hasPage) {
    const { content } = wikiPage(wordOf);
    views[0]?.dispatch(views[0].state.tr.replaceWith(0, docOf(0).content.size, content).setMeta('addToHistory', false));
    team.sync(order);
  }
  const moves: Move[][][] = [];
  const past: Node[] = [];
  const deletions: Set<string>[] = [];
  for (let round = 0; round < script.rounds; round++) {
    moves.push(views.map(() => []));
    const base = docOf(0);
    const [faults, story]: [string[], string[]] = [[], [`round ${round}: ${JSON.stringify(sketch(base))}`]];
    const versions = views.map((view, person): Version => {
      const steps: Node[] = [];
      const deleted = deletions[person] ??= new Set();
      let hasRemoved = false;
      for (const move of script.movesOf(round, person, () => view.state.doc)) {
        const [name, from, to, isAfterPause] = move;
        const action = [...ACTIONS, ...OLDER_PASTES].find((one) => one.name === name);
        if (action === undefined) throw new Error(`No action is named "${name}".`);
        moves[round]?.[person]?.push(move);
        hasRemoved ||= action.removes === true;
        if (isAfterPause) team.pause(view);
        view.dispatch(view.state.tr.setSelection(TextSelection.create(view.state.doc, from, to)));
        for (const command of action.commands(() => wordOf(view), team)) {
          const before = view.state.doc.textContent;
          command(view.state, view.dispatch, view);
          steps.push(view.state.doc);
          const after = view.state.doc.textContent;
          for (const char of after) deleted.delete(char);
          for (const char of [...before].filter((one) => !after.includes(one))) {
            deleted.add(char);
            // Redo may delete again what the user had deleted.
            const isOwn = typists.get(char) === view || (command === team.redo && deleters.get(char)?.has(view) === true);
            if (!isOwn && [team.undo, team.redo].includes(command)) faults.push(`undo: it has deleted ${char} of another person`);
            deleters.set(char, new Set(deleters.get(char)).add(view));
          }
        }
        story.push(`${person}: ${name} at ${from}-${to}: ${JSON.stringify(sketch(view.state.doc))}`);
      }
      return { doc: view.state.doc, steps, hasRemoved, deleted };
    });
    team.sync(order);
    story.push(`merged: ${JSON.stringify(sketch(docOf(0)))}`);
    faults.push(...faultsOfMerge(base, versions, docOf(0), past), ...faultsOfState(team, docOf(0)));
    if (faults.length > 0) return { hasPage, moves, merged: sketch(docOf(0)), faults, story };
    past.push(base, ...versions.flatMap(({ steps }) => steps));
  }
  return { hasPage, moves, merged: sketch(docOf(0)), ...undoAll(team, order, typists) };
}

/** At the end, the first person takes back everything. The words of the others must remain. */
function undoAll(team: Team, order: readonly number[], typists: ReadonlyMap<string, unknown>): Verdict {
  const [view] = team.views;
  if (view === undefined) return { faults: [], story: [] };
  const before = view.state.doc;
  for (let left = 100; left > 0 && team.undo(view.state, view.dispatch); left--);
  team.sync(order);
  const { doc } = view.state;
  const lost = [...before.textContent].filter((char) => typists.get(char) !== view && !doc.textContent.includes(char));
  const faults = [...lost.map((char) => `undo: it has deleted ${char} of another person`), ...faultsOfState(team, doc)];
  return { faults, story: [`before undoing all: ${JSON.stringify(sketch(before))}`, `after: ${JSON.stringify(sketch(doc))}`] };
}

function* faultsOfState({ views, stored }: Team, doc: Node): Generator<string> {
  doc.check();
  if (!views.every(({ editable }) => editable)) yield 'state: an editor is read-only';
  if (!views.every(({ state }) => areEqual(state.doc, doc))) yield 'state: the editors differ';
  const { doc: read = doc, rows = [], errors = [] } = stored?.() ?? {};
  if (!areEqual(read, doc)) yield `state: the rows have ${JSON.stringify(sketch(read))}`;
  for (const error of errors) yield `state: ${error instanceof Error ? error.stack : JSON.stringify(error)}`;
  for (const { parts, marks } of rows) {
    const text = parts.filter((part) => typeof part === 'string').join('');
    const isStale = [...text].some((char) => char !== ' ' && !doc.textContent.includes(char)) || (text === '' && marks !== undefined);
    if (isStale) yield `rows: they keep ${JSON.stringify({ parts, marks })}`;
  }
}

/** A short form of a node, with the attributes that are not the default, and with its marks. */
export function sketch(node: Node): string {
  if (node.isText) return `${node.text}${node.marks.map(({ type, attrs }) => `~${type.name}${Object.values(attrs).join()}`).join('')}`;
  const attrs = Object.entries(node.attrs).filter(([name, value]) => value !== node.type.spec.attrs?.[name]?.default);
  return `${node.type.name.replace('table_', '')}${attrs.map(([, value]) => `:${value}`).join('')}(${node.children.map(sketch).join(' ')})`;
}

/** The order of overlapping marks of one type only says which came first. */
const areEqual = (a: Node, b: Node): boolean => a.eq(b) || withSortedMarks(a).eq(withSortedMarks(b));

function withSortedMarks(node: Node): Node {
  const marks = node.marks.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
  return (node.isText ? node : node.copy(Fragment.fromArray(node.children.map(withSortedMarks)))).mark(marks);
}
