/**
 * Gives each person a name that nobody else in the calendar has. A provider's names aren't unique,
 * and a colleague whose account was made anew has the same name and address twice. So everything
 * that shows a person takes the name from here, and not from the person's row.
 */
import type { ReadTx } from '@oxbow/sdk';
import type { Person } from './shapes.js';
import type { tables } from './tables.js';

type Rows = Pick<ReadTx<typeof tables>, 'person' | 'member'>;

/** How much of a user's ID the page shows. */
export const ID_CHARS = 6;

const lookOf = (name: string): string => name.normalize('NFKC').toLowerCase().replace(/\s+/g, ' ');

/** Adds a detail to each name that several people have, if there is such a detail. */
function toldApart(
  people: readonly Person[], detailOf: (id: string) => string | undefined,
): Person[] {
  const counts = new Map<string, number>();
  for (const { name } of people) counts.set(lookOf(name), (counts.get(lookOf(name)) ?? 0) + 1);
  return people.map((person) => {
    const detail = counts.get(lookOf(person.name)) === 1 ? undefined : detailOf(person.id);
    return detail === undefined ? person : { ...person, name: `${person.name} (${detail})` };
  });
}

/** Without real sign-in there are no members, and a name is unique because it is the user's id. */
export function distinctPeople(tx: Rows): Person[] {
  const marked = tx.person.all().map((person) =>
    (tx.member.get(person.id)?.isFormer ? { ...person, name: `${person.name} (former account)` } : person));
  const withAddresses = toldApart(marked, (id) => tx.member.get(id)?.email);
  return toldApart(withAddresses, (id) => (tx.member.has(id) ? id.slice(0, ID_CHARS) : undefined));
}

/** Returns a function that gives the name for a user's id, or the id if the user is unknown. */
export function namerOf(tx: Rows): (user: string) => string {
  const names = new Map(distinctPeople(tx).map(({ id, name }) => [id, name]));
  return (user) => names.get(user) ?? user;
}
