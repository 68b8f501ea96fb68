<script lang="ts">
  import { useLive, useReplica, useSpace } from '@oxbow/sdk/svelte';
  import { client } from '#lib/client.ts';

  const { data, params } = $props();
  const replica = useReplica(client, () => data.user);
  const space = useSpace(replica, () => `todos/${data.user}`);
  const todo = useLive(space, (tx) => tx.todo.get(params.id));
</script>

<h1>{todo.current?.title}</h1>
