/**
 * Both ends of a link over HTTP in virtual time, where a seed delays every request and answer.
 * Unlike the proxy of polling.test.ts, it lets several faults hit one request, and lets the copy of
 * a request arrive seconds after its successors.
 */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { newPollMemory, PollingSocket } from '../../../packages/sdk/src/drivers/transport/polling-socket.js';
import { LinkMemory } from '../../../packages/server/src/drivers/client-links/link-memory.js';
import { LinkTable } from '../../../packages/server/src/drivers/client-links/link-table.js';
import { readQuery } from '../../../packages/server/src/drivers/client-links/poll-request.js';
import { KEY_CHARS, PolledLink, type Poll } from '../../../packages/server/src/drivers/client-links/polled-link.js';
import { seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';

const FAULTS = ['request lost', 'cut while held', 'answer lost', 'late copy', 'old answer', 'error page'] as const;
/** The client ends the link if one request fails more often. */
const FAILURES_MAX = 4;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers().unstubAllGlobals());

const end = () => ({ sent: [] as string[], received: [] as string[], closed: [] as string[] });

/** A released server may not resize batches. It then ignores sizes, and names none. */
function connect(random: Random, faultChance: number, resizes: boolean) {
  const near = end();
  const far = end();
  const table = new LinkTable({
    greetingBytesMax: 1e4, frameBytesMax: 1e6, bufferedBytesMax: 1e8, bufferedBytesInAllMax: 1e9,
    linksMax: 1, isProxied: false, originRefused: () => undefined, full: () => undefined,
    accept: () => ({ received: (frame) => far.received.push(frame), closed: (code) => far.closed.push(code) }),
  });
  let isForgotten = false;
  const link = new PolledLink({
    address: '', table, memory: new LinkMemory(1e8), linkNumber: 1, crowdedOut: () => undefined, forget: () => { isForgotten = true; },
  });
  link.start();
  link.letIn();
  const answerTo = (took: number | undefined) => (took === undefined ? { closed: 'bad-request' } : { ...(resizes && { took }) });
  const serve = (step: string, body: string, poll: Poll): void => {
    const [way, number] = step.split('-');
    if (way === 'open') poll.answer({ link: 'a-b', key: link.key, resizes });
    else if (isForgotten) poll.answer({ closed: 'link-closed' });
    else if (way === 'up') poll.answer(answerTo(link.upload(Number(number), body.slice(KEY_CHARS))));
    else if (!link.poll(Number(number), poll)) poll.answer({ closed: 'bad-request' });
  };
  const later = (task: () => void, meanMs = 30): void => void setTimeout(task, random.exponential(meanMs));
  const answers: string[] = [];
  const failures = new Map<string, number>();
  vi.stubGlobal('fetch', (url: string, { body, signal }: { body: string; signal: AbortSignal }) => new Promise((resolve, reject) => {
    const { poll: name, step = '' } = Object.fromEntries(new URL(url).searchParams);
    const failed = failures.get(step) ?? 0;
    const isHit = step !== 'open' && failed < FAILURES_MAX && random.chance(faultChance);
    const fault = isHit ? random.pick(FAULTS) : undefined;
    if (isHit) failures.set(step, failed + 1);
    const fail = (): void => reject(new TypeError('Failed to fetch'));
    const give = (status: number, text: string): void => later(() => resolve({ status, text: async () => text }));
    const read = readQuery(url).step;
    const batch = read?.way === 'down' ? read.batch : undefined;
    const poll: Poll = {
      batch,
      answer(content) {
        const text = JSON.stringify({ to: `${name}/${step}`, ...content });
        if (fault === 'answer lost') later(fail);
        else if (fault === 'error page') give(504, '<h1>Gateway timeout</h1>');
        else give(200, fault === 'old answer' ? random.pick(answers) : text);
        answers.push(text);
      },
    };
    signal.throwIfAborted();
    signal.addEventListener('abort', fail);
    if (fault === 'request lost') return later(fail);
    if (fault === 'late copy') later(() => serve(step, body, { batch, answer: () => undefined }), 1_000);
    later(() => {
      serve(step, body, poll);
      if (fault !== 'cut while held') return;
      link.pollCut(poll);
      later(fail);
    });
  }));
  const memory = newPollMemory();
  for (const size of [memory.up, memory.down]) size.reduceTo(random.pick([2_048, 8_192, 32_768]));
  const socket = new PollingSocket('wss://sync.example/sync', memory);
  socket.onmessage = ({ data }) => near.received.push(String(data));
  socket.onclose = ({ code, reason }) => near.closed.push(`${code} ${reason}`);
  return { near, far, socket, link };
}

test('frames arrive once and in order however requests are delayed, and a closed link leaves no timer', async () => {
  for (const seed of seeds(100)) {
    const random = new Random(seed);
    const { near, far, socket, link } = connect(random, random.pick([0.1, 0.5]), random.chance(0.8));
    const isClosedByClient = random.chance(0.5);
    await vi.advanceTimersByTimeAsync(2_000);
    const send = (from: typeof near): void => {
      const frame = `${from.sent.length}${'😀"é'.repeat(10_000 ** random.unit())}`;
      from.sent.push(frame);
      (from === near ? socket : link).send(frame);
    };
    for (let count = 0; count < 30; count++) {
      send(random.pick([near, far]));
      await vi.advanceTimersByTimeAsync(random.pick([0, 0, 10, 100, 1_000, 30_000]));
    }
    await vi.advanceTimersByTimeAsync(60_000);
    send(isClosedByClient ? near : far);
    if (isClosedByClient) socket.close();
    else link.close('token-expired');
    await vi.advanceTimersByTimeAsync(60_000);
    expect([far.received, near.received], `seed ${seed}`).toEqual([near.sent, far.sent]);
    expect([near.closed, far.closed, vi.getTimerCount()], `seed ${seed}`)
      .toEqual(isClosedByClient ? [['1000 '], ['link-closed'], 0] : [['4000 token-expired'], ['token-expired'], 0]);
  }
});
