'use client';
import { useQuery } from '@oxbow/sdk/queries/react';
import { useConflicts, useReplica, useSpace } from '@oxbow/sdk/react';
import Link from 'next/link';
import { v4 as uuid } from 'uuid';
import { messageOf, type Todo } from '@/lib/app';
import { client } from '@/lib/client';

export function Todos({ user, server }: { user: string; server?: Todo[] }) {
  const replica = useReplica(client, user);
  const space = useSpace(replica, `todos/${user}`);
  const mutate = space?.mutate;
  const conflicts = useConflicts(space);
  const list = useQuery(replica, 'list', { spaces: [`todos/${user}`], server });

  function add(form: FormData) {
    mutate?.add({ id: uuid(), title: String(form.get('title')) });
  }

  return (
    <fieldset disabled={!mutate}>
      <form action={add}>
        <input name="title" placeholder="New todo" required maxLength={200} />
        <button>Add</button>
      </form>
      {list.value?.map(({ id, title, done }) => (
        <p key={id}>
          <input
            type="checkbox"
            aria-label={title}
            checked={done}
            onChange={() => mutate?.tick({ id, done: !done })}
          />
          <Link href={`/todos/${id}`}>{title}</Link>{' '}
          <button onClick={() => mutate?.remove(id)}>Remove</button>
        </p>
      ))}
      {conflicts.map((conflict) => (
        <p role="alert" key={`${conflict.id.replica}/${conflict.id.seq}`}>
          {messageOf(conflict)}{' '}
          <button onClick={() => conflict.dismiss()}>Discard</button>
        </p>
      ))}
    </fieldset>
  );
}
