/**
 * What the people in a session do. A seed gives other choices as soon as the list of actions
 * changes, so a session that is worth keeping is stored as its moves (rare-sessions.json).
 */
import type { Node } from 'prosemirror-model';
import { TextSelection, type Selection } from 'prosemirror-state';
import { cellAround } from 'prosemirror-tables';
import { Random } from '../../../shared/sim/world/random.js';
import { ACTIONS } from './actions.js';

const ROUNDS = 4;

/** After a pause, the action begins a new step of the undo history. */
export type Move = readonly [action: string, from: number, to: number, isAfterPause: boolean];

export interface Script {
  readonly people: number;
  readonly rounds: number;
  /** False if everybody begins with an empty page. */
  readonly hasPage: boolean;
  /** `docNow` gives the person's document after the moves so far. */
  movesOf(round: number, person: number, docNow: () => Node): Iterable<Move>;
}

export interface Recording {
  readonly hasPage: boolean;
  /** By round and person. */
  readonly moves: readonly (readonly (readonly Move[])[])[];
}

export const recordedScript = ({ hasPage, moves }: Recording): Script =>
  ({ hasPage, people: moves[0]?.length ?? 0, rounds: moves.length, movesOf: (round, person) => moves[round]?.[person] ?? [] });

/** In each round, everybody works near the same place. The script can be played once. */
export function randomScript(seed: number): Script {
  const random = new Random(seed);
  const hasPage = random.chance(0.9);
  let focus = random.unit();
  return {
    hasPage, people: seed % 4 === 0 ? 3 : 2, rounds: ROUNDS,
    * movesOf(_, person, docNow) {
      if (person === 0 && random.chance(0.4)) focus = random.unit();
      for (const { name, selects = false } of Array.from({ length: random.int(1, 4) }, () => random.pick(ACTIONS))) {
        const isAfterPause = random.chance(0.6);
        const { from, to } = selectionIn(docNow(), random, focus, selects);
        yield [name, from, to, isAfterPause];
      }
    },
  };
}

/** A selection in a block near `focus`, often at its start or end. */
function selectionIn(doc: Node, random: Random, focus: number, isRange: boolean): Selection {
  const blocks: { readonly start: number; readonly size: number }[] = [];
  doc.descendants((node, pos) => void (node.isTextblock && blocks.push({ start: pos + 1, size: node.content.size })));
  const index = Math.floor(focus * blocks.length) + random.pick([-1, 0, 0, 0, 1]);
  const { start, size } = blocks[Math.max(0, Math.min(index, blocks.length - 1))] ?? { start: 1, size: 0 };
  const from = start + Math.round(size * random.pick([0, 1, random.unit()]));
  const length = random.int(1, 8);
  const $to = doc.resolve(Math.min(from + (isRange ? length : 0), doc.content.size));
  const range = TextSelection.between(doc.resolve(from), $to);
  // Dragging out of a cell or into one selects whole cells, which the commands for tables cover.
  const isAcrossCells = cellAround(range.$from)?.pos !== cellAround(range.$to)?.pos;
  return isAcrossCells ? TextSelection.create(doc, from, start + size) : range;
}
