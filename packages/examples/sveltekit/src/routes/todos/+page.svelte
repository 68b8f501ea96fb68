<script lang="ts">
  import {
    useConflicts,
    useQuery,
    useReplica,
    useSpace,
  } from '@oxbow/sdk/svelte';
  import { v4 as uuid } from 'uuid';
  import { messageOf } from '#lib/app.ts';
  import { client } from '#lib/client.ts';

  const { data } = $props();
  const replica = useReplica(client, () => data.user);
  const space = useSpace(replica, () => `todos/${data.user}`);
  const mutate = $derived(space.current?.mutate);
  const conflicts = useConflicts(space);
  const list = useQuery(replica, 'list', () => ({
    spaces: [`todos/${data.user}`],
    server: data.todos,
  }));
  let draft = $state('');

  function add(event: SubmitEvent) {
    event.preventDefault();
    mutate?.add({ id: uuid(), title: draft });
    draft = '';
  }
</script>

<fieldset disabled={!mutate}>
  <form onsubmit={add}>
    <input bind:value={draft} aria-label="New todo" required maxlength="200" />
    <button>Add</button>
  </form>
  {#each list.current.value as { id, title, done } (id)}
    <p>
      <input
        type="checkbox"
        aria-label={title}
        checked={done}
        onchange={() => mutate?.tick({ id, done: !done })}
      />
      <a href="/todos/{id}">{title}</a>
      <button onclick={() => mutate?.remove(id)}>Remove</button>
    </p>
  {/each}
</fieldset>
{#each conflicts.current as conflict}
  <p role="alert">
    {messageOf(conflict)}
    <button onclick={() => conflict.dismiss()}>Discard</button>
  </p>
{/each}
