import Link from 'next/link';
import { connection } from 'next/server';
import { currentUser } from '@/lib/auth';
import { todosOf } from '@/lib/server';
import { Todos } from './todos';

export default async function Page() {
  await connection();
  const user = await currentUser();
  if (!user) return <Link href="/login">Log in</Link>;
  return <Todos user={user} server={await todosOf(user)} />;
}
