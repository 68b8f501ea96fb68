import { defineClient } from '@oxbow/sdk';
import app from './app';

export const url = process.env.NEXT_PUBLIC_SYNC_URL ?? '';
export const client = defineClient({ app, url, tokenUrl: '/token' });
