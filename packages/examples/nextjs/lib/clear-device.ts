import { client } from './client';
import { forgetPages } from './pages';

/** Returns false if the user would rather keep their unsent changes. */
export async function clearDevice(user: string) {
  try {
    const { kind } = await client.signOut(user);
    if (kind === 'refused') {
      if (!confirm('You may lose changes. Log out anyway?')) return false;
      await client.signOut(user, { discard: true });
    }
  } catch (error) {
    alert(`Some of your data is still on this device. ${error}`);
  }
  await forgetPages();
  return true;
}
