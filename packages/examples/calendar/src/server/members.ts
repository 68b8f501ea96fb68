/** Makes somebody whom the provider has identified a member of the team, or says why not. */
import { randomUUID } from 'node:crypto';
import type { Replica } from '@oxbow/sdk';
import type { calendar } from '../app.js';
import { TEAM } from '../rights.js';
import type { Member } from '../shapes.js';
import { personOf } from '../starter.js';
import { shown, type Identity, type Refused } from './provider.js';
import { mayEnter, type Settings } from './settings.js';

/** The server's own replica, which may read and write every space. */
export type Backend = Replica<typeof calendar>;

const NAME_CHARS_MAX = 80;

const shortened = (name: string): string =>
  name.slice(0, NAME_CHARS_MAX).replace(/[\ud800-\udbff]$/, '').trim();

function whyNotAllowed(settings: Settings, { email, organisation }: Identity): string {
  if (!mayEnter(settings, email))
    return `The claim email is ${shown(email)}. To let this person in, add the address or its domain to ALLOWED.`;
  return organisation === ''
    ? `The claim hd for ${shown(email)} is missing, so this is a private Google account. Have the person use their work account, or add this very address to ALLOWED.`
    : `The claim hd for ${shown(email)} is ${shown(organisation)}. If that organisation is yours, add its domain to ALLOWED.`;
}

export async function admit(
  backend: Backend, settings: Settings, identity: Identity,
): Promise<Refused | undefined> {
  const { user: id, name = '', ...account } = identity;
  const { email, organisation } = account;
  if (!mayEnter(settings, email, organisation))
    return { refused: 'not-allowed', why: whyNotAllowed(settings, identity) };
  const done = await backend.transact([TEAM], { id: randomUUID() }, (spaces) => {
    const { member, person } = spaces.in(TEAM);
    const known = member.get(id);
    const others = member.all().filter((one) => one.email === email && one.id !== id);
    // A new account with the address of a removed person must not be a way back in.
    if ((known ? [known] : others).some(({ role }) => role === 'removed')) return 'removed';

    // The settings appoint each person only once, so that administrators can take the role away.
    const isAppointed = settings.admins.includes(email) && known?.wasAppointed === undefined;
    const appointment = isAppointed && { role: 'admin', wasAppointed: true } as const;
    const { isFormer: _, ...before }: Partial<Member> = known ?? {};
    member.put({ role: 'member', ...before, ...appointment, id, ...account });
    for (const other of others) member.update(other.id, { isFormer: true });
    person.put({ ...personOf(id), name: shortened(name.trim() || email) });
    return 'admitted';
  });
  if (done.kind !== 'applied') throw new Error(`The member could not be saved (${done.kind}).`);
  if (done.result === 'admitted') return undefined;
  const why = `The account, or its claim email ${shown(email)}, belongs to a removed member. An administrator can let them back in under People.`;
  return { refused: 'removed', why };
}
