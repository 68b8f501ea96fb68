'use client';
import { logOut } from '@/app/actions';
import { clearDevice } from '@/lib/clear-device';

export function LogOut({ user }: { user: string }) {
  async function leave() {
    if (await clearDevice(user)) await logOut();
  }
  return (
    <form action={leave}>
      <button>Log out</button>
    </form>
  );
}
