<script lang="ts">
  import { forgetPages } from '@oxbow/sdk/pages';

  const { children } = $props();
  $effect(() => void forgetPages().catch(console.warn));
</script>

{@render children()}
