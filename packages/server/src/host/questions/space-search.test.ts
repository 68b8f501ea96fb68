import { isSpaceId, type ListAnswer, type SpaceId } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { Listing } from '../../clients/listing.js';
import type { Claims } from '../../clients/outputs.js';
import { partitionOf } from '../../cluster/placement/space-hash.js';
import { namesFound } from '../../space/store/state-store.js';
import type { NodeQuestions } from './node-questions.js';
import type { Answered, Question } from './question-kinds.js';
import { SpaceSearch } from './space-search.js';

const GROUPS = [0, 1, 2, 3, 4, 5, 6, 7];
const ALL = Array.from({ length: 6_000 }, (_, n) => `{${1_000 + Math.floor(n / 12)}}/${n % 12}`)
  .filter(isSpaceId).sort();
const groupOf = (space: SpaceId): number => partitionOf(space, GROUPS.length);
const STORED = GROUPS.map((group) => ALL.filter((space) => groupOf(space) === group));

function scene(isMember: (space: string) => boolean) {
  const work = { names: 0, rules: 0 };
  const timers: (() => void)[] = [];
  const search = new SpaceSearch({
    hasRule: true,
    engine: { storingGroups: GROUPS, groupOf, leaderOf: (group) => `node-${group % 3}` },
    clock: {
      now: () => 0,
      after: (_ms, task) => {
        timers.push(task);
        return () => undefined;
      },
    },
    questions: {
      ask: ((_node: string, question: Question<'names'> | Question<'readable'>, done: Answered<'names'>) => {
        if (question.what === 'readable') {
          work.rules += question.groups.flatMap(([, spaces]) => spaces).length;
          done(question.groups.map(([, spaces]) => ({ names: spaces.filter(isMember) })));
        } else if (question.what === 'names') {
          const { ranges, max } = question.ask;
          const found = question.groups.map((group) => namesFound((STORED[group] ?? [])
            .filter((space) => ranges.some(({ from, to }) => from <= space && space < to))
            .map((space) => ({ space, isPresent: true })), max));
          work.names += found.flatMap(({ names }) => names).length;
          done(found);
        }
      }) as NodeQuestions['ask'],
    },
  });
  const pause = (): void => timers.splice(0).forEach((task) => task());
  /** Returns all answers of one listing. */
  const list = (spaces: Claims['spaces'], pattern: string): ListAnswer[] => {
    const listing = new Listing({ user: 'ann', spaces });
    const answers: ListAnswer[] = [];
    for (let after = '', isEnd = false; !isEnd && answers.length < 100; pause()) {
      const [wanted, answerOf] = listing.begin({ pattern, after, limit: 50, resumes: true });
      search.search(wanted, (found) => answers.push(answerOf(found)));
      const last = answers.at(-1);
      if (last === undefined || 'code' in last) break;
      after = last.names.at(-1) ?? after;
      isEnd = last.isEnd;
    }
    return answers;
  };
  return { work, search, pause, list };
}

const namesIn = (answers: readonly ListAnswer[]): string[] =>
  answers.flatMap((answer) => ('names' in answer ? answer.names : []));

test('few readable spaces among many are all found, in bounded steps that name no other', () => {
  const isMember = (space: string): boolean => /^\{1[04][09]7\}/.test(space);
  const { work, list } = scene(isMember);
  const answers = list({ '{*': 'ask' }, '*');
  expect(namesIn(answers)).toEqual(ALL.filter(isMember));
  expect(answers.at(-1)).toMatchObject({ isEnd: true });
  expect(work.rules).toBe(ALL.length);
  expect(answers.length).toBeGreaterThanOrEqual(ALL.length / 500);
  expect(JSON.stringify(answers).match(/\{\d+\}/g)?.filter((name) => !isMember(name))).toEqual([]);
});

test('the stores look only where both the pattern and the token allow', () => {
  const { work, list } = scene(() => true);
  expect(namesIn(list({ '*': 'r' }, '{1234}/*'))).toHaveLength(12);
  expect(work.names).toBe(12);
  const named = ALL.filter((_, at) => at % 40 === 0);
  const spaces = Object.fromEntries(named.map((name) => [name, 'r'] as const));
  expect(namesIn(list({ ...spaces, '*': 'w', '\0*': 'r' }, '*'))).toEqual(named);
  expect(work.names).toBeLessThan(2 * named.length);
  expect(work.rules).toBe(0);
});

test('a user who asks without end waits between searches, and does not delay another user', () => {
  const { search, pause } = scene(() => true);
  const ended: string[] = [];
  const ask = (user: string): void => search.search(
    { claims: { user, spaces: { '*': 'r' } }, ranges: [{ from: 'a', to: 'b' }] },
    (found) => ended.push('code' in found ? found.code : user));
  for (let i = 0; i < 18; i++) ask('eve');
  ask('ann');
  expect(ended).toEqual(['eve', 'server-busy', 'ann']);
  pause();
  expect(ended.slice(3)).toEqual(['eve']);
});
