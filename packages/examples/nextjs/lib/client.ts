import { defineClient } from '@oxbow/sdk';
import app from './app';

export const url = process.env.NEXT_PUBLIC_SYNC_URL ?? '';
export const client = defineClient({
  app,
  url,
  tokenUrl: '/token',
  onReport(error) {
    // Somebody else has logged in since this page was rendered.
    if (error.code === 'store-other-user') location.reload();
    else console.warn(error);
  },
});
