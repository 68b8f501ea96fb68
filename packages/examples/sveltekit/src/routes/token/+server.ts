import { error } from '@sveltejs/kit';
import { tokenFor } from '#lib/server/sync.ts';

export async function POST({ locals }) {
  if (!locals.user) error(401, 'Log in first.');
  return new Response(await tokenFor(locals.user));
}
