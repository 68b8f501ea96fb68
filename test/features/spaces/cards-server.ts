/** The app with cards, as only the server loads it. */
import { reject, withServerRules } from '@oxbow/sdk/internal';
import { app } from './cards-app.js';

const MISTAKES: Readonly<Record<string, () => unknown>> = {
  loop() {
    for (;;) {
      try {
        for (;;);
      } catch {
        // An error must not be the way in which the server stops this.
      }
    }
  },
  allocation() {
    for (const kept = []; ;) kept.push(new Array(1_000).fill(kept.length));
  },
  regexp: () => /^(a+)+$/.test(`${'a'.repeat(60)}!`),
  builtin: () => Array.prototype.includes.call({ length: Number.MAX_SAFE_INTEGER }, 1),
  error: () => JSON.parse('{') as unknown,
};

// Most tests serve the app without these rules, so it doesn't declare them itself.
export default withServerRules({ ...app, needsServerRules: true }, {
  misbehave: { after: (_tx, { title }) => void MISTAKES[title]?.() },
  post: { authorize: (_tx, { title, pin }) => pin !== 'wrong' || reject('wrong-pin', { title }) },
  approve: {
    authorize: (_tx, _args, { claims }) => claims?.['role'] === 'manager' || reject('no-manager'),
    after: (tx, { id }, { space, serverNow }) =>
      tx.comment.put({ id, title: `${space} ${serverNow}` }),
  },
});
