import { currentUser } from '@/lib/auth';
import { tokenFor } from '@/lib/server';

export async function POST() {
  const user = await currentUser();
  if (!user) return new Response('Log in first.', { status: 401 });
  return new Response(await tokenFor(user));
}
