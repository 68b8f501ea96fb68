import { defineClient } from '@oxbow/sdk';
import { SYNC_URL } from '$app/env/public';
import app from './app';

export const client = defineClient({
  app,
  url: SYNC_URL,
  tokenUrl: '/token',
  onReport(error) {
    // Somebody else has logged in since this page was rendered.
    if (error.code === 'store-other-user') location.reload();
    else console.warn(error);
  },
});
