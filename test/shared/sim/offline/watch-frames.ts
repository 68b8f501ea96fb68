/** Faults and a checker for a tab's watches, whose questions are lost and repeated. */
import {
  decodeHeadsAnswer, decodeHeadsQuestion, isHeadsQuestion,
} from '../../../../packages/sdk/src/protocol/wire/heads.js';
import type { Machine } from '../../../../packages/sdk/src/replica/open-questions.js';
import { Violation } from '../checks/checkers.js';
import type { Random } from '../world/random.js';

export function meddleWithWatches(
  machine: Machine, random: Random, isHealed: () => boolean, onLost: () => void,
): void {
  const faults = random.pick([0, 0, 0.03]);
  /** The last head, by watch and space. */
  const told = new Map<string, string>();
  const { out } = machine;
  const send = out.send.bind(out);
  out.send = (link, frame) => {
    if (!isHeadsQuestion(frame)) return send(link, frame);
    const [id, question] = decodeHeadsQuestion(frame);
    for (const space of question.list?.add ?? []) told.delete(`${id} ${space}`);
    const copies = !isHealed() && random.chance(faults) ? random.pick([0, 2]) : 1;
    if (copies === 0) onLost();
    for (let copy = 0; copy < copies; copy++) send(link, frame);
  };

  const turns = new Map<number, number>();
  const heads = (_link: unknown, frame: string): boolean => {
    const [id, answer] = decodeHeadsAnswer(frame);
    if ('code' in answer || answer.edits === undefined || answer.turn !== (turns.get(id) ?? 0)) return false;
    turns.set(id, answer.turn + 1);
    for (const head of answer.heads) {
      const key = `${id} ${head[0]}`;
      if (told.get(key) === head.join()) throw new Violation('a list is sent only the heads that have changed', frame);
      told.set(key, head.join());
    }
    return false;
  };
  machine.extend('observer', { frames: { heads } });
}
