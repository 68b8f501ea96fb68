/** The app with cards, as only the server loads it. */
import { reject, withServerRules } from '@oxbow/sdk/model';
import { app } from './cards-app.js';

export default withServerRules(app, {
  approve: {
    authorize: (_tx, _args, { claims }) => claims?.['role'] === 'manager' || reject('no-manager'),
    after: (tx, { id }, { space, serverNow }) =>
      tx.comment.put({ id, title: `${space} ${serverNow}` }),
  },
});
