import { describe, expect, it } from 'vitest';
import { SEED } from '../../../../../../test/chance.js';
import { OxbowError } from '../../../protocol/index.js';
import { seededRandom } from '../../../replica/primitives/seeded-random.js';
import { decodeGroupMessage, encodeGroupMessage, type GroupMessage } from './frames.js';
import { answerText, idOf, invitationText, readAnswer, readInvitation } from './invitation.js';

const permit = { key: 'k'.repeat(43), user: 'Zoë von Ærø 100%', secret: 'ab'.repeat(16) };

const messages: readonly GroupMessage[] = [
  { kind: 'greet', tag: 'tag' },
  { kind: 'enter', user: 'bob', secret: 'secret', invitation: 'invitation' },
  { kind: 'refused', code: 'group-removed', message: 'No member.' },
  { kind: 'view', text: '{"id":"a"}', signature: 'signature' },
  { kind: 'key', secret: 'ab'.repeat(32) },
  { kind: 'copied', spaces: 3 },
  { kind: 'open', tunnel: 1 },
  { kind: 'data', tunnel: 12, frame: '{"kind":"ping"} 3 ' },
];

describe('the texts of a group', () => {
  it('are read as they were written', () => {
    expect(messages.map((one) => decodeGroupMessage(encodeGroupMessage(one)))).toEqual(messages);
    expect(readInvitation(` ${invitationText(permit, 'o x y')}\n`)).toEqual({ permit, offer: 'o x y' });
    expect(readAnswer(answerText(permit, 'a x'))).toEqual({ id: idOf(permit), answer: 'a x' });
  });

  it('may have messages of a newer version, which are ignored', () => {
    expect(decodeGroupMessage('G{"kind":"later"}')).toBeUndefined();
  });

  it('fail only with their own code, however they are damaged', () => {
    const random = seededRandom(SEED);
    const pieces = ['', ' ', '%', '"', '{', '}', 'null', '1e999', '\ud800', '__proto__', ','];
    const below = (count: number): number => Math.floor(random() * count);
    const cases: (readonly [text: string, read: (text: string) => unknown])[] = [
      ...messages.map((one) => [encodeGroupMessage(one), decodeGroupMessage] as const),
      [invitationText(permit, 'o x'), readInvitation], [answerText(permit, 'a x'), readAnswer],
    ];
    const codes = new Set<unknown>();
    for (const [text, read] of cases) {
      for (let round = 0; round < 300; round++) {
        const at = below(text.length);
        try {
          read(text.slice(0, at) + (pieces[below(pieces.length)] ?? '') + text.slice(at + below(9)));
        } catch (error) {
          codes.add(error instanceof OxbowError ? error.code : error);
        }
      }
    }
    expect([...codes]).toEqual(['bad-frame', 'invitation-invalid']);
  });
});
