import { redirect } from '@sveltejs/kit';
import { todosOf } from '#lib/server/sync.ts';

export async function load({ locals: { user }, setHeaders }) {
  if (!user) redirect(303, '/login');
  // The Back button must not bring these rows back after a logout.
  setHeaders({ 'cache-control': 'no-store' });
  return { user, todos: await todosOf(user) };
}
