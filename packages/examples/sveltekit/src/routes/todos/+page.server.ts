import { redirect } from '@sveltejs/kit';
import { todosOf } from '#lib/server/sync.ts';

export async function load({ locals: { user } }) {
  if (!user) redirect(303, '/login');
  return { user, todos: await todosOf(user) };
}
