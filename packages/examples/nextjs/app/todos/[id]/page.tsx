import Link from 'next/link';
import { currentUser } from '@/lib/auth';
import { Details } from './details';

export default async function Page() {
  const user = await currentUser();
  return user ? <Details user={user} /> : <Link href="/login">Log in</Link>;
}
