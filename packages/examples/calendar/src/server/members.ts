/** Makes somebody whom the provider has identified a member of the team, or says why not. */
import { randomUUID } from 'node:crypto';
import type { Replica } from '@oxbow/sdk';
import type { Refusal } from '../addresses.js';
import type { calendar } from '../app.js';
import { TEAM } from '../rights.js';
import { personOf } from '../starter.js';
import type { Identity } from './provider.js';
import { mayEnter, type Settings } from './settings.js';

/** The server's own replica, which may read and write every space. */
export type Backend = Replica<typeof calendar>;

const NAME_CHARS_MAX = 80;

const shortened = (name: string): string =>
  name.slice(0, NAME_CHARS_MAX).replace(/[\ud800-\udbff]$/, '').trim();

export async function admit(
  backend: Backend, settings: Settings, { user: id, name = '', email }: Identity,
): Promise<Refusal | undefined> {
  if (email === undefined) return 'unverified';
  if (!mayEnter(settings, email)) return 'not-allowed';
  const done = await backend.transact([TEAM], { id: randomUUID() }, (spaces) => {
    const { member, person } = spaces.in(TEAM);
    const known = member.get(id);
    // A new account with the address of a removed person must not be a way back in.
    const earlier = known ? [known] : member.all().filter((one) => one.email === email);
    if (earlier.some(({ role }) => role === 'removed')) return 'removed';

    // The settings appoint each person only once, so that administrators can take the role away.
    const isAppointed = settings.admins.includes(email) && known?.wasAppointed === undefined;
    const appointment = isAppointed && { role: 'admin', wasAppointed: true } as const;
    member.put({ role: 'member', ...known, ...appointment, id, email });
    person.put({ ...personOf(id), name: shortened(name.trim() || email) });
    return undefined;
  });
  if (done.kind !== 'applied') throw new Error(`The member could not be saved (${done.kind}).`);
  return done.result;
}
