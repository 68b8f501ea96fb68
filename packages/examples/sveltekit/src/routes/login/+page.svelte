<script lang="ts">
  import { enhance } from '$app/forms';
</script>

<form method="POST" action="?/logIn" use:enhance>
  <label>User <input name="user" required pattern="\w+" /></label>
  <button>Log in</button>
</form>
