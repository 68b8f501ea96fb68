import { redirect } from '@sveltejs/kit';

export const actions = {
  async logIn({ cookies, request }) {
    const form = await request.formData();
    cookies.set('user', String(form.get('user')), { path: '/' });
    redirect(303, '/todos');
  },
  logOut({ cookies }) {
    cookies.delete('user', { path: '/' });
    redirect(303, '/login');
  },
};
