import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openAccounts } from './accounts.js';

test('the eleventh attempt to sign in is refused, whatever address the client claims', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-inspections-'));
  const web = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => {
    web.close();
    rmSync(folder, { recursive: true });
  });
  await once(web, 'listening');
  const origin = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  const accounts = await openAccounts(join(folder, 'accounts'), origin);
  web.on('request', (request, response) => void accounts.answer(request, response));

  const statuses: number[] = [];
  for (let attempt = 1; attempt <= 11; attempt++) {
    const response = await fetch(`${origin}/api/auth/sign-in/email`, {
      method: 'POST',
      headers: { origin, 'content-type': 'application/json', 'x-forwarded-for': `192.0.2.${attempt}` },
      body: JSON.stringify({ email: accounts.people.manager.email, password: 'not the password' }),
    });
    await response.text();
    statuses.push(response.status);
  }
  expect(statuses).toEqual([...Array<number>(10).fill(401), 429]);
});
