/** The page of scenes.ts. It can play several devices, each with its own replica and store. */
import { indexedDb, openReplica, OxbowError, server, type Replica, type Space } from '@oxbow/sdk';
import { peers } from '@oxbow/sdk/peers';
import { notes } from '../notes-app.js';

const devices = new Map<string, { replica: Replica<typeof notes>; team: Space<typeof notes> }>();

function deviceOf(user: string) {
  const device = devices.get(user);
  if (device === undefined) throw new Error(`open ${user} first`);
  return device;
}

const byHand = {
  open: async (user: string, url: string): Promise<void> => {
    const replica = await openReplica({
      app: notes, storage: indexedDb(user, { waitForLock: true }), user, onReport: () => undefined,
      sync: [server(url, { token: `dev:${user}` }), peers()],
    });
    devices.set(user, { replica, team: await replica.open('team') });
  },
  peers: (user: string) => deviceOf(user).replica.peers,
  write: (user: string, id: string): void => { deviceOf(user).team.mutate.write({ id, text: user }); },
  has: (user: string, id: string): boolean =>
    deviceOf(user).team.query((tx) => tx.note.get(id)) !== undefined,
  /** The code of the error. For an error that is not ours, its text. */
  failureOf: async (call: () => Promise<unknown>): Promise<string> => {
    try {
      await call();
      return 'no failure';
    } catch (error) {
      return error instanceof OxbowError ? error.code : String(error);
    }
  },
};

declare global {
  interface Window { byHand: typeof byHand }
}
window.byHand = byHand;
