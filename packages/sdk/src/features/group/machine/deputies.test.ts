import { describe, expect, it } from 'vitest';
import { afterDismissals, afterNaming, deputiesOf } from './deputies.js';
import { OUTGOING_MAX, type Deputies } from './view.js';

const deviceOf = (user: string) => ({ user, device: user });
const usersOf = (view: Deputies | undefined) => view && deputiesOf(view).map(({ user }) => user);
const named = (...users: readonly string[]): Deputies =>
  users.reduce<Deputies>((view, user) => afterNaming(view, deviceOf(user)) ?? view, {});

describe('naming a deputy', () => {
  it('keeps those that were named before', () => {
    expect(usersOf(named('bob', 'cat', 'dan'))).toEqual(['dan', 'bob', 'cat']);
  });

  it('lists a device only once, and needs no view for the present deputy', () => {
    expect(usersOf(named('bob', 'cat', 'bob'))).toEqual(['bob', 'cat']);
    expect(afterNaming(named('bob', 'cat'), deviceOf('cat'))).toBeUndefined();
  });

  it('keeps the oldest one when there are too many', () => {
    const { outgoing = [] } = named('bob', ...Array.from({ length: 20 }, (_, index) => `user-${index}`));
    expect(outgoing).toHaveLength(OUTGOING_MAX);
    expect(outgoing[0]?.user).toBe('bob');
  });
});

describe('an outgoing deputy', () => {
  const after = (removed: readonly string[], ready: readonly string[]) =>
    usersOf(afterDismissals(named('bob', 'cat'), {
      mayStay: (device) => !removed.includes(device), hasAll: (device) => ready.includes(device),
    }));

  it('stays until the new one has everything', () => {
    expect(after([], ['bob'])).toBeUndefined();
    expect(after([], ['cat'])).toEqual(['cat']);
  });

  it('is the deputy again if the new one is removed', () => {
    expect(after(['cat'], ['cat'])).toEqual(['bob']);
  });

  it('leaves at once if it is removed itself', () => {
    expect(after(['bob'], [])).toEqual(['cat']);
    expect(after(['bob', 'cat'], [])).toEqual([]);
  });
});
