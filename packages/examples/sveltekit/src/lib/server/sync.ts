import { httpQuery } from '@oxbow/sdk/calls';
import { SignJWT } from 'jose';
import { JWT_SECRET } from '$app/env/private';
import { SYNC_URL } from '$app/env/public';
import app from '../app';

export function tokenFor(user: string) {
  return new SignJWT({ sub: user, spaces: [`todos/${user}`] })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1h')
    .sign(new TextEncoder().encode(JWT_SECRET));
}

export async function todosOf(user: string) {
  return httpQuery(app, 'list', {
    origin: SYNC_URL,
    token: await tokenFor(user),
    spaces: [`todos/${user}`],
    signal: AbortSignal.timeout(3000),
  }).catch((error) => void console.warn(error));
}
