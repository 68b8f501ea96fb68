import { redirect } from '@sveltejs/kit';

export function load({ locals: { user } }) {
  return user ? { user } : redirect(303, '/login');
}
