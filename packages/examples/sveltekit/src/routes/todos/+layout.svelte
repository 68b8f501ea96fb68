<script lang="ts">
  import { dev } from '$app/env';
  import { enhance } from '$app/forms';
  import { afterNavigate } from '$app/navigation';
  import { page } from '$app/state';
  import { clearDevice } from '#lib/clear-device.ts';
  import { keepPage } from '#lib/pages.ts';

  const { children } = $props();

  afterNavigate(() => {
    if (!dev && page.data.user) keepPage(page.data.user).catch(console.warn);
  });

  async function leave({ cancel }: { cancel(): void }) {
    if (!(await clearDevice(page.data.user))) cancel();
  }
</script>

{@render children()}
<form method="POST" action="/login?/logOut" use:enhance={leave}>
  <button>Log out</button>
</form>
