/**
 * For tests with partitions. The leader of a partition can change at any time, and a node refuses
 * requests until there is a new one. These functions try again, as the SDK or an operator does.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommitEntry, SpaceId } from '@oxbow/sdk/internal';
import type { RawClient } from './raw-client.js';

/** With these codes, the pages for operators say that a partition has no leader. */
const LEADERLESS = /"code":"(?:no-leader|backup-incomplete)"/u;
const FETCHES_MAX = 100;

/** Fetches a page for operators. While a partition has no leader, tries again. */
export async function fetchWhenLed(url: URL, init: RequestInit): Promise<Response> {
  for (let count = 1; ; count++) {
    const response = await fetch(url, init);
    if (response.ok) return response;
    const text = await response.clone().text();
    if (!LEADERLESS.test(text)) return response;
    if (count === FETCHES_MAX) throw new Error(`${url.pathname} is still refused: ${text}`);
    await sleep(200);
  }
}

/** Opens a space. If its group has no leader yet, tries again. */
export async function openedIn(client: RawClient, space: string): ReturnType<RawClient['open']> {
  for (;;) {
    const opened = await Promise.race([refusal(client, space), client.open(space)]);
    if (opened !== undefined) return opened;
  }
}

/** Writes the first row of a space, and waits until it is committed. */
export async function writeFirstRow(
  client: RawClient, space: string, text: string,
): Promise<CommitEntry | undefined> {
  const update = client.update('put', { id: '1', text }, 1);
  // The update may be committed although its answer was lost with the leader.
  while ((await openedIn(client, space)).summary.csn === 0) {
    const answer = Promise.race([client.entry(update), refusal(client, space)]);
    client.send({ kind: 'updates', space: space as SpaceId, updates: [update] });
    const entry = await answer;
    if (entry === undefined) continue;
    if (entry.csn === 1 && entry.outcome.kind === 'applied') return entry;
    throw new Error(`The row was not applied as the first commit: ${JSON.stringify(entry)}`);
  }
  return undefined;
}

/** Resolves when the node refuses the space for now. Throws if the refusal is final. */
async function refusal(client: RawClient, space: string): Promise<undefined> {
  const { code, retryMs } = await client.next('fail', (message) => message.space === space);
  if (retryMs === undefined) throw new Error(`The node refuses the space ${space}: ${code}`);
  return undefined;
}
