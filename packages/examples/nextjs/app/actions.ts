'use server';
import { cookies } from 'next/headers';
import { redirect } from 'next/navigation';

export async function logIn(form: FormData) {
  (await cookies()).set('user', String(form.get('user')), { httpOnly: true });
  redirect('/todos');
}

export async function logOut() {
  (await cookies()).delete('user');
  redirect('/login');
}
