import { httpQuery } from '@oxbow/sdk/calls';
import { SignJWT } from 'jose';
import app from './app';
import { url } from './client';

export function tokenFor(user: string) {
  return new SignJWT({ sub: user, spaces: [`todos/${user}`] })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1h')
    .sign(new TextEncoder().encode(process.env.JWT_SECRET));
}

export async function todosOf(user: string) {
  return httpQuery(app, 'list', {
    origin: url,
    token: await tokenFor(user),
    spaces: [`todos/${user}`],
    signal: AbortSignal.timeout(3000),
  }).catch((error) => void console.warn(error));
}
