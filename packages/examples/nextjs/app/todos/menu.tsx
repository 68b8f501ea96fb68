'use client';
import { clearDevice, keepPages } from '@oxbow/sdk/pages';
import { useHealth, useReplica } from '@oxbow/sdk/react';
import Link from 'next/link';
import { useEffect } from 'react';
import { logOut } from '@/app/actions';
import { client } from '@/lib/client';

export function Menu({ user }: { user: string }) {
  const health = useHealth(useReplica(client, user));

  useEffect(() => {
    if (process.env.NODE_ENV !== 'production') return;
    keepPages(user, ['/', '/todos', '/todos/:id']).catch(console.warn);
    navigator.serviceWorker
      ?.register('/serwist/sw.js', { scope: '/' })
      .catch(console.warn);
  }, [user]);

  async function leave() {
    if (await clearDevice(client, user)) await logOut();
  }
  return (
    <form action={leave}>
      <Link href="/todos">All todos</Link> <button>Log out</button>
      {health?.loginRequired && <Link href="/login">Log in again</Link>}
      {health?.cannotSave && <p>Changes are not saved on this device.</p>}
    </form>
  );
}
