<script lang="ts">
  import { clearDevice, keepPages } from '@oxbow/sdk/pages';
  import { useHealth, useReplica } from '@oxbow/sdk/svelte';
  import { dev } from '$app/env';
  import { enhance } from '$app/forms';
  import { page } from '$app/state';
  import { client } from '#lib/client.ts';

  const { children } = $props();
  const user = $derived(page.data.user);
  const health = useHealth(useReplica(client, () => user));
  const withData = (route: string) => [route, `${route}/__data.json`];
  const routes = ['/', ...withData('/todos'), ...withData('/todos/:id')];

  $effect(() => {
    if (!dev && user) keepPages(user, routes).catch(console.warn);
  });

  async function leave({ cancel }: { cancel(): void }) {
    if (!(await clearDevice(client, user))) cancel();
  }
</script>

{@render children()}
<form method="POST" action="/login?/logOut" use:enhance={leave}>
  <a href="/todos">All todos</a> <button>Log out</button>
</form>
{#if health.current?.loginRequired}<a href="/login">Log in again</a>{/if}
{#if health.current?.cannotSave}<p>Changes are not saved on this device.</p>{/if}
