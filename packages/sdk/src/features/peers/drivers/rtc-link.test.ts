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
  readonly readyState = 'connecting';

  send(): void {}
}

class Connection extends Target implements RtcConnection {
  connectionState = 'new';
  readonly iceGatheringState = 'complete';
  readonly localDescription = { type: 'offer', sdp: 'ours' };
  remoteDescription: { readonly sdp: string } | null = null;
  readonly channel = new Channel();
  accepted: () => void = () => undefined;

  become(state: string): void {
    this.connectionState = state;
    this.happen({ type: 'connectionstatechange' });
  }

  createDataChannel(): RtcChannel {
    return this.channel;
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
  const theirs = { type, sdp: 'theirs' };
  const taken = type === 'offer' ? end.answer(theirs, 300_000) : end.accept(theirs);
  connection.accepted();
  await taken;
  return { connection, closed };
}

it('a connection that has failed ends only if it does not recover soon', async () => {
  const { connection, closed } = await endAfter('answer');
  connection.become('failed');
  await vi.advanceTimersByTimeAsync(200);
  connection.become('connected');
  connection.channel.happen({ type: 'open' });
  await vi.advanceTimersByTimeAsync(600_000);
  expect(closed).toEqual([]);
  connection.become('failed');
  await vi.advanceTimersByTimeAsync(10_000);
  expect(closed).toEqual(['the other device cannot be reached']);
});

it('an answer that nobody takes waits as long as it may, although it has failed, and then ends', async () => {
  const { connection, closed } = await endAfter('offer');
  connection.become('failed');
  await vi.advanceTimersByTimeAsync(299_000);
  expect(closed).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(closed).toEqual(['the other device does not answer']);
});
