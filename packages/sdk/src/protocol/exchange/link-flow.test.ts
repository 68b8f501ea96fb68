import { describe, expect, it } from 'vitest';
import { LinkFlow, limits } from '../index.js';

describe('flow control on a link', () => {
  it('allows sending until the window is used up, and again after an ack', () => {
    const flow = new LinkFlow();
    expect(flow.roomChars).toBe(limits.windowChars);
    flow.onSent(limits.windowChars - 10, 0);
    expect(flow.roomChars).toBe(10);
    flow.onSent(50, 0);
    expect(flow.roomChars).toBe(0);
    flow.onAck({ kind: 'ack', received: 100 }, 1);
    expect(flow.roomChars).toBe(60);
  });

  it('acknowledges large amounts of data at once, and small ones after a while', () => {
    const flow = new LinkFlow();
    expect(flow.onReceived(10, 0)).toBeUndefined();
    expect(flow.onReceived(limits.ackEveryChars, 5))
      .toEqual({ kind: 'ack', received: limits.ackEveryChars + 10 });
    expect(flow.wakeAtMs).toBeUndefined();
    expect(flow.onReceived(3, 1000)).toBeUndefined();
    expect(flow.wakeAtMs).toBe(1000 + limits.ackDelayMs);
    expect(flow.dueAck(1000 + limits.ackDelayMs - 1)).toBeUndefined();
    expect(flow.dueAck(1000 + limits.ackDelayMs))
      .toEqual({ kind: 'ack', received: limits.ackEveryChars + 13 });
    expect(flow.dueAck(99_999_999)).toBeUndefined();
  });

  it('reports a stall if sent data is not acknowledged in time, and never if nothing was sent', () => {
    const flow = new LinkFlow();
    expect(flow.stalledSince(10 * limits.stallMs)).toBeUndefined();
    flow.onSent(100, 1000);
    flow.onSent(100, 2000);
    expect(flow.wakeAtMs).toBe(1000 + limits.stallMs);
    expect(flow.stalledSince(1000 + limits.stallMs - 1)).toBeUndefined();
    expect(flow.stalledSince(1000 + limits.stallMs)).toBe(1000);
    flow.onAck({ kind: 'ack', received: 150 }, 5000);
    expect(flow.stalledSince(5000 + limits.stallMs - 1)).toBeUndefined();
    flow.onAck({ kind: 'ack', received: 150 }, 9000);
    expect(flow.stalledSince(5000 + limits.stallMs)).toBe(5000);
  });

  it('reports no stall while an ack may still wait behind much other data', () => {
    const flow = new LinkFlow();
    flow.onSent(100, 0);
    const minuteMs = 60_000;
    for (let now = 5_000; now <= minuteMs; now += 5_000) {
      flow.onReceived(5_000 * limits.slowCharsPerMs, now);
      expect(flow.stalledSince(now)).toBeUndefined();
    }
    // Small frames from time to time do not delay an ack.
    const stalledMs = minuteMs + limits.stallMs;
    for (let now = minuteMs; now <= stalledMs; now += 5_000) flow.onReceived(100, now);
    expect(flow.stalledSince(stalledMs + 1_000)).toBeDefined();
  });

  it('gives a long frame the time that the slowest link needs, but not the small ones after it', () => {
    const flow = new LinkFlow();
    flow.onSent(100_000 * limits.slowCharsPerMs, 0);
    flow.onSent(100, 0);
    expect([flow.transitMs, flow.stalledSince(100_000)]).toEqual([100_000, undefined]);
    flow.onAck({ kind: 'ack', received: 100_000 * limits.slowCharsPerMs }, 1_000);
    expect([flow.transitMs, flow.wakeAtMs]).toEqual([0, 1_000 + limits.stallMs]);
  });

  it('ignores acks for more than was sent, and older acks', () => {
    const flow = new LinkFlow();
    flow.onSent(100, 0);
    flow.onAck({ kind: 'ack', received: Number.MAX_SAFE_INTEGER }, 1);
    expect(flow.inFlightChars).toBe(0);
    flow.onSent(100, 2);
    flow.onAck({ kind: 'ack', received: 5 }, 3);
    expect(flow.inFlightChars).toBe(100);
  });
});
