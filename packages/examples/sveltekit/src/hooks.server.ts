import type { Handle } from '@sveltejs/kit/hooks';

/** Stands in for your own login, and believes whatever the cookie says. */
export const handle: Handle = ({ event, resolve }) => {
  event.locals.user = event.cookies.get('user');
  return resolve(event);
};
