/**
 * Lets the dialog that connects two devices also carry invitations to a calendar. An invitation
 * both connects the devices and admits the new one, so people do the same steps as always.
 */
import type { Group } from '@oxbow/sdk/group';
import type { Exchange, Nearby, Said } from '../session/nearby.js';
import type { Store } from '../stores/store.js';
import { problemOf } from './words.js';

const isInvitation = (text: string): boolean => /^\s*g\s/.test(text);
const isJoining = (text: string): boolean => /^\s*j\s/.test(text);

const said = (step: Promise<string | void>): Promise<Said | undefined> => step.then(
  (text) => (typeof text === 'string' ? { text } : undefined),
  (error: unknown) => ({ problem: problemOf(error) }),
);

const fixed = <T>(value: T): Store<T> => ({ get: () => value, subscribe: () => () => undefined });

/** In a group, every device gets its certificate from the primary. So nobody vouches for one. */
const NO_HAND_OVER = { handOver: fixed(undefined), goOn: async () => undefined };

/** On the primary. The dialog names `user` when their device has joined. */
export const inviting = (group: Group, user: string): Exchange => ({
  ...NO_HAND_OVER,
  people: fixed([user]),
  // An invitation to a meeting writes to the personal calendars of others.
  invite: () => said(group.invite({ user, spaces: { '*': 'rw' } })),
  enter: (text) => said(group.admit(text)),
});

/** On the new device. */
export const joining = (group: Group): Exchange => ({
  ...NO_HAND_OVER,
  people: fixed([]),
  invite: async () => undefined,
  enter: (text) => said(group.join(text)),
});

/** On a member. A phone's camera opens each kind of code in a new tab, so this takes all kinds. */
export const connecting = (group: Group, nearby: Nearby): Nearby => ({
  ...nearby,
  ...NO_HAND_OVER,
  enter: (text) => {
    if (isInvitation(text)) return said(group.join(text));
    return isJoining(text) ? said(group.admit(text)) : nearby.enter(text);
  },
});
