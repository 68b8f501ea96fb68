import { fuzz } from '@oxbow/server/testing';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MAIL_JOBS, rightsOf } from '../model/spaces.js';
import { faultsOf } from '../model/tables.js';
import { withRules } from './rules.js';

const [SITE, MONTH] = ['{site-1}', '{site-1}/2026-12'];
const first = fc.constant({ inspection: 'first' });

test('in any order of offline work, a failed inspection has one mail, and only a manager approves', async () => {
  const states = new Set<string | undefined>();
  await fuzz({
    app: withRules, rights: rightsOf, users: ['manager', 'inspector', 'inspector'], runs: 10,
    setup: async ({ backend }) => (await backend()).transact([SITE, MONTH], { id: 'site' }, (tx) => {
      for (const role of ['manager', 'inspector'] as const) tx.in(SITE).member.put({ user: role, name: role, role });
      tx.in(MONTH).inspection.put({
        id: 'first', site: 'site-1', checklist: 'fire', title: 'Fire', due: '2026-12-01', questions: 1, state: 'open', approval: null,
      });
    }),
    spaces: {
      [MAIL_JOBS]: {},
      [MONTH]: { answer: fc.boolean().map((isOk) => ({ inspection: 'first', question: 0, isOk })), finish: first, approve: first },
    },
    invariant: (_tx, context) => {
      const month = context.in(MONTH);
      const { state, approval } = month.inspection.get('first') ?? {};
      states.add(state);
      expect(context.in(MAIL_JOBS).oxbowJob.all()).toHaveLength(state === 'open' ? 0 : faultsOf(month, 'first').length);
      expect(approval?.by).toBe(state === 'approved' ? 'manager' : undefined);
    },
  });
  expect(states).toContain('approved');
}, 60_000);
