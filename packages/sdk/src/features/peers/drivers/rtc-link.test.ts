import { expect, it, onTestFinished, vi } from 'vitest';
import { RtcEnd, type RtcChannel, type RtcConnection, type RtcEvent } from './rtc-link.js';

/** Part of a browser's connection or channel. A test says when its events happen. */
class Target {
  readonly #listeners: (readonly [string, (event: RtcEvent) => void])[] = [];

  addEventListener(type: string, listener: (event: RtcEvent) => void): void {
    this.#listeners.push([type, listener]);
  }

  happen(event: RtcEvent): void {
    for (const [type, listener] of this.#listeners) if (type === event.type) listener(event);
  }

  close(): void {}
}

class Channel extends Target implements RtcChannel {
  readyState = 'connecting';

  send(): void {}
}

class Connection extends Target implements RtcConnection {
  connectionState = 'new';
  readonly iceGatheringState = 'complete';
  readonly localDescription = { type: 'offer', sdp: 'ours' };
  remoteDescription: { readonly sdp: string } | null = null;
  readonly channel = new Channel();
  readonly candidates: string[] = [];
  accepted: () => void = () => undefined;

  become(state: string): void {
    this.connectionState = state;
    this.happen({ type: 'connectionstatechange' });
  }

  createDataChannel(): RtcChannel {
    return this.channel;
  }

  addIceCandidate({ candidate }: { readonly candidate: string }): Promise<void> {
    this.candidates.push(candidate);
    return Promise.resolve();
  }

  setLocalDescription(): Promise<void> {
    return Promise.resolve();
  }

  setRemoteDescription({ sdp }: { readonly sdp: string }): Promise<void> {
    return new Promise((resolve) => {
      this.accepted = () => {
        this.remoteDescription = { sdp };
        resolve();
      };
    });
  }
}

// Chromium does this if the two devices reach each other before the answer has come.
it('a link whose channel opens too early waits for the description of the other side', async () => {
  const connection = new Connection();
  const seen: unknown[] = [];
  const end: RtcEnd = new RtcEnd(connection, {
    opened: () => seen.push(end.descriptions),
    received: (frame) => seen.push(frame),
    closed: () => undefined,
  });
  await end.offer();
  const accepted = end.accept({ type: 'answer', sdp: 'theirs' });
  connection.channel.happen({ type: 'open' });
  connection.channel.happen({ type: 'message', data: '.hello' });
  await Promise.resolve();
  expect(seen).toEqual([]);
  connection.accepted();
  await accepted;
  expect(seen).toEqual([['ours', 'theirs'], 'hello']);
});

// Chromium drops what a page sends too soon after the event `datachannel`.
it('the end that has answered opens its link only at the first message, and only once', async () => {
  const connection = new Connection();
  const seen: string[] = [];
  const end = new RtcEnd(connection, {
    opened: () => seen.push('opened'), received: (frame) => seen.push(frame), closed: () => undefined,
  });
  const answered = end.answer({ type: 'offer', sdp: 'theirs' });
  connection.accepted();
  await answered;
  const { channel } = connection;
  channel.readyState = 'open';
  connection.happen({ type: 'datachannel', channel });
  channel.happen({ type: 'open' });
  await Promise.resolve();
  expect(seen).toEqual([]);
  for (const data of ['.hello', '.prove']) channel.happen({ type: 'message', data });
  await Promise.resolve();
  expect(seen).toEqual(['opened', 'hello', 'prove']);
});

/** An end that has taken the description of the other side. Time passes only by `vi`. */
async function endAfter(type: 'offer' | 'answer') {
  vi.useFakeTimers();
  onTestFinished(() => { vi.useRealTimers(); });
  const connection = new Connection();
  const closed: string[] = [];
  const end = new RtcEnd(connection, {
    opened: () => undefined, received: () => undefined, closed: (reason) => closed.push(reason),
  });
  if (type === 'answer') await end.offer();
  const theirs = { type, sdp: 'a=candidate:1 1 udp 7 192.0.2.7 4100 typ host' };
  const taken = type === 'offer' ? end.answer(theirs, 300_000) : end.accept(theirs);
  connection.accepted();
  await taken;
  return { connection, closed };
}

it('a connection that fails before it opens ends only if it does not recover soon', async () => {
  const { connection, closed } = await endAfter('answer');
  connection.become('failed');
  await vi.advanceTimersByTimeAsync(200);
  connection.become('connecting');
  await vi.advanceTimersByTimeAsync(6_000);
  expect(closed).toEqual([]);
  connection.become('failed');
  await vi.advanceTimersByTimeAsync(6_000);
  expect(closed).toEqual(['the other device cannot be reached']);
});

it('an open connection that fails gets new candidates until it recovers, for half an hour', async () => {
  const { connection, closed } = await endAfter('answer');
  connection.channel.happen({ type: 'open' });
  const after = async (state: string, ms: number): Promise<void> => {
    connection.become(state);
    await vi.advanceTimersByTimeAsync(ms);
  };
  await after('connected', 1);
  await after('failed', 7_000);
  await after('disconnected', 15_000);
  await after('connected', 3_600_000);
  expect([closed, connection.candidates]).toEqual([[], [100, 101].map((foundation) =>
    `candidate:${foundation} 1 udp 1 192.0.2.7 4100 typ host`)]);
  await after('failed', 1_000_000);
  await after('disconnected', 15_000);
  await after('failed', 780_000);
  expect(closed).toEqual([]);
  await after('failed', 10_000);
  expect(closed).toEqual(['the other device cannot be reached']);
});

it('a connection that fails again and again ends before it has more than 1,000 candidates', async () => {
  const { connection, closed } = await endAfter('answer');
  connection.channel.happen({ type: 'open' });
  for (let round = 0; round < 4; round++) {
    connection.become('connected');
    await vi.advanceTimersByTimeAsync(1);
    connection.become('failed');
    await vi.advanceTimersByTimeAsync(900_000);
  }
  expect([closed.length, connection.candidates.length]).toEqual([1, 1_000]);
});

it('an answer that nobody takes waits as long as it may, although it has failed, and then ends', async () => {
  const { connection, closed } = await endAfter('offer');
  connection.become('failed');
  await vi.advanceTimersByTimeAsync(299_000);
  expect(closed).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(closed).toEqual(['the other device does not answer']);
});

it('a link that cannot take the description of the other side says why', async () => {
  const connection = new Connection();
  connection.setRemoteDescription = () => Promise.reject(new Error('no ICE transport'));
  const reasons: string[] = [];
  const end = new RtcEnd(connection, {
    opened: () => undefined, received: () => undefined, closed: (reason) => reasons.push(reason),
  });
  await end.offer();
  await expect(end.accept({ type: 'answer', sdp: 'theirs' })).rejects.toMatchObject({ code: 'peer-failed' });
  expect(reasons).toEqual([expect.stringContaining('no ICE transport')]);
});
