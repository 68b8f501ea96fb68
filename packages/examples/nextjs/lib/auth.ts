import { cookies } from 'next/headers';

/** Stands in for your own login, and believes whatever the cookie says. */
export async function currentUser() {
  return (await cookies()).get('user')?.value;
}
