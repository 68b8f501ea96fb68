/** Calls over HTTP and MCP, through every node. */
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { expect, it } from 'vitest';
import { post, type Answer } from '../../../features/calls/shop.js';
import { FIRST_EUROS } from '../../cluster/account-app.js';
import { Bank } from '../bank.js';
import { PATIENT, titlesIn, type Site } from '../site.js';

export function calls(site: Site): void {
  async function curl(node: number, path: string, token: string, body: object, key: string): Promise<unknown> {
    const { stdout } = await promisify(execFile)('curl', [
      '--silent', '--noproxy', '*', site.nodes.http(node, `/sync/${path}`), '--data', JSON.stringify(body),
      '--header', 'Content-Type: application/json',
      '--header', `Authorization: Bearer ${token}`, '--header', `Idempotency-Key: ${key}`,
    ]);
    return JSON.parse(stdout);
  }

  it('curl and the client of MCP call through each node, and every node knows the key', async () => {
    const [token, space] = [await site.token('ann'), site.own('cards')];
    const card = { space, args: { id: 'a', title: 'by curl' } };
    const first = await curl(site.way.nodes - 1, 'call/put', token, card, 'k') as Answer['body'];
    expect(first).toMatchObject({ outcome: { kind: 'applied' }, rows: [{ row: card.args }] });
    for (const node of site.nodes.numbers) {
      expect(await curl(node, 'call/put', token, card, 'k')).toEqual({ ...first, rows: undefined, repeated: true });
      const client = new Client({ name: 'agent', version: '1' });
      const requestInit = { headers: { authorization: `Bearer ${token}` } };
      await client.connect(new StreamableHTTPClientTransport(new URL(site.nodes.http(node, '/sync/mcp')), { requestInit }));
      expect(await client.callTool({ name: 'put', arguments: { space, args: { id: 'b', title: `by ${node}` } } }))
        .toMatchObject({ isError: false });
      expect((await client.callTool({ name: 'listSpaces', arguments: { pattern: `${space}*` } })).structuredContent)
        .toEqual({ spaces: [space], hasMore: false });
      const titles = { value: ['by curl', `by ${node}`] };
      expect((await client.callTool({ name: 'titles', arguments: { spaces: [space] } })).structuredContent).toEqual(titles);
      expect(await curl(node, 'query/titles', token, { spaces: `${space}*` }, 'unused')).toEqual(titles);
      await client.close();
    }
    expect(await titlesIn(await site.device('bob'), space)).toEqual(['by curl', `by ${site.way.nodes - 1}`]);
  });

  it('each key moves its money once, although all nodes get it at once and one of them is killed', async () => {
    const [token, bank] = [await site.token('ann'), new Bank(site)];
    const [space = '', ...others] = bank.accounts;
    const give = async (node: number, round: number): Promise<unknown> => {
      const body = { space, args: { to: others[round % others.length], euros: 1 } };
      for (const began = Date.now(); Date.now() - began < PATIENT.timeout; await sleep(PATIENT.interval)) {
        // `fetch` fails while the node is down.
        const answer = await post(site.nodes.http(node, '/sync/call/give'), token, body, `gift-${round}`).catch(() => undefined);
        if (answer?.status === 200) return answer.body['timestamp'];
        expect(answer?.status ?? 503).toBe(503);
      }
      throw new Error('The call got no answer.');
    };
    const rounds = Array.from({ length: 30 }, (_, round) => Promise.all([0, ...site.nodes.numbers].map((node) => give(node, round))));
    await Promise.race(rounds);
    await site.nodes.signal(site.way.copies > 1 ? await site.nodes.mustLeader() : 0, 'SIGKILL');
    site.spawn();
    for (const timestamps of await Promise.all(rounds)) expect(new Set(timestamps).size).toBe(1);
    expect(await bank.read(await site.device('bob'))).toEqual([-30, 10, 10, 10].map((euros) => FIRST_EUROS + euros));
  });
}
