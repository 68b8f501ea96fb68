import { defineClient } from '@oxbow/sdk';
import { SYNC_URL } from '$app/env/public';
import app from './app';

export const client = defineClient({ app, url: SYNC_URL, tokenUrl: '/token' });
