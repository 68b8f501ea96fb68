'use client';
import { useLive, useReplica, useSpace } from '@oxbow/sdk/react';
import { usePathname } from 'next/navigation';
import { client } from '@/lib/client';

export function Details({ user }: { user: string }) {
  const id = usePathname().split('/')[2] ?? '';
  const space = useSpace(useReplica(client, user), `todos/${user}`);
  const todo = useLive(space, (tx) => tx.todo.get(id), [id]);
  return <h1>{todo?.title}</h1>;
}
