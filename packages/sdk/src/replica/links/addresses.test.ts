import { describe, expect, it } from 'vitest';
import { limits } from '../../protocol/index.js';
import { Addresses } from './addresses.js';
import { seededRandom } from '../primitives/seeded-random.js';

const [A, B, C] = ['ws://a/sync', 'ws://b/sync', 'ws://c/sync'];
const STRANGER = 'ws://stranger/sync';
const REFUSED = { isSilent: false, wasLive: false };
const SILENT = { isSilent: true, wasLive: false };
const LOST = { isSilent: false, wasLive: true };

/** Three addresses that are tried in the given order. Another test checks the random order. */
const three = (): Addresses => new Addresses([A, B, C], () => 0);

describe('a client with several addresses of one service', () => {
  const urls = Array.from({ length: 8 }, (_, i) => `ws://node${i}/`);
  const orderOf = (seed: number, preferFirst?: boolean): string[] => {
    const addresses = new Addresses(urls, seededRandom(seed), preferFirst);
    const order = [addresses.current ?? ''];
    while (addresses.failed(0, REFUSED)) order.push(addresses.current ?? '');
    expect([...order].sort()).toEqual(urls);
    return order;
  };

  it('tries them in a random order, so that clients spread evenly over the servers', () => {
    const firsts = Array.from({ length: 800 }, (_, seed) => orderOf(seed)[0]);
    for (const url of urls) expect(firsts.filter((first) => first === url).length).toBeGreaterThan(70);
    expect(orderOf(5)).toEqual(orderOf(5));
  });

  it('begins with the first address if the app prefers it, and shuffles only the others', () => {
    const orders = [1, 2, 3, 4].map((seed) => orderOf(seed, true));
    for (const [first] of orders) expect(first).toBe(urls[0]);
    expect(new Set(orders.map(String)).size).toBe(4);
  });

  it('tries each address once without a pause, and pauses when all have failed', () => {
    const addresses = three();
    expect(addresses.current).toBe(A);
    expect(addresses.failed(0, REFUSED)).toBe(true);
    expect(addresses.current).toBe(B);
    expect(addresses.failed(0, REFUSED)).toBe(true);
    expect(addresses.current).toBe(C);
    expect(addresses.failed(0, REFUSED)).toBe(false);
    addresses.rested(100);
    expect(addresses.current).toBe(A);
    expect(addresses.failed(100, REFUSED)).toBe(true);
  });

  it('pauses after every failure if there is only one address, or none', () => {
    for (const addresses of [new Addresses([A], () => 0), new Addresses([], () => 0)]) {
      const { current } = addresses;
      expect(addresses.failed(0, REFUSED)).toBe(false);
      addresses.rested(1);
      expect(addresses.current).toBe(current);
      addresses.succeeded();
      expect(addresses.failed(2, LOST)).toBe(false);
    }
  });

  it('starts at the address where the last connection has worked', () => {
    const addresses = three();
    addresses.failed(0, REFUSED);
    addresses.succeeded();
    addresses.begin();
    expect(addresses.current).toBe(B);
  });

  it('tries the next address when it loses a connection, and goes back if another server names the lost one', () => {
    const addresses = three();
    addresses.succeeded();
    expect(addresses.failed(0, LOST)).toBe(true);
    expect(addresses.current).toBe(B);
    expect(addresses.redirected(A, 0)).toBe(true);
    expect(addresses.current).toBe(A);
  });

  it('forgets a redirect after the pause, so that it backs off fully if the service goes down', () => {
    const addresses = three();
    addresses.redirected(B, 0);
    while (addresses.failed(0, REFUSED));
    expect(addresses.wasRedirected).toBe(true);
    addresses.rested(0);
    while (addresses.failed(0, REFUSED));
    expect(addresses.wasRedirected).toBe(false);
  });

  it('ignores a redirect to an address that has just failed, and tries the third one', () => {
    const addresses = three();
    addresses.succeeded();
    addresses.failed(0, LOST);
    addresses.redirected(A, 0);
    expect(addresses.failed(0, REFUSED)).toBe(true);
    expect(addresses.current).toBe(C);
    expect(addresses.redirected(A, 0)).toBe(false);
    expect(addresses.failed(0, REFUSED)).toBe(false);
  });

  it('follows a redirect to an address that is not in its list, and forgets it when it fails', () => {
    const addresses = three();
    expect(addresses.redirected(STRANGER, 0)).toBe(true);
    expect(addresses.current).toBe(STRANGER);
    expect(addresses.failed(0, REFUSED)).toBe(true);
    expect(addresses.current).toBe(B);
  });

  it('follows only a limited number of redirects before it pauses', () => {
    const addresses = three();
    let hops = 0;
    while (addresses.redirected(`ws://node${hops}/`, 0)) hops++;
    expect(hops).toBe(limits.redirectsMax);
    addresses.rested(100);
    expect(addresses.redirected(STRANGER, 100)).toBe(true);
  });

  it('never follows a redirect from an encrypted address to an unencrypted one, because it would send its token there', () => {
    const secret = new Addresses(['wss://a/sync'], () => 0);
    expect(secret.redirected('ws://a/sync', 0)).toBe(false);
    expect(secret.redirected('http://b/sync', 0)).toBe(false);
    expect(secret.redirected('WS://b/sync', 0)).toBe(false);
    expect(secret.redirected('https://b/sync', 0)).toBe(true);
    expect(secret.redirected('ws://c/sync', 0)).toBe(false);
    expect(new Addresses(['/sync'], () => 0).redirected('ws://b/sync', 0)).toBe(false);
    expect(new Addresses(['ws://a/sync'], () => 0).redirected('wss://b/sync', 0)).toBe(true);
  });

  it('ignores a redirect to its present address or to text that is no address', () => {
    const addresses = three();
    for (const to of [A ?? '', 'javascript:alert(1)', 'ws://user@b/', '']) {
      expect(addresses.redirected(to, 0)).toBe(false);
    }
    expect(new Addresses([], () => 0).redirected(STRANGER, 0)).toBe(false);
  });

  it('skips an address that gave no answer for a while, if there are others', () => {
    const addresses = three();
    expect(addresses.failed(0, SILENT)).toBe(true);
    addresses.failed(0, REFUSED);
    expect(addresses.failed(0, REFUSED)).toBe(false);
    addresses.rested(100);
    expect(addresses.current).toBe(B);
    expect(addresses.redirected(A, 100)).toBe(false);
    addresses.failed(100, REFUSED);
    expect(addresses.current).toBe(C);
    expect(addresses.failed(100, REFUSED)).toBe(false);
    addresses.rested(limits.silentAddressMs);
    expect(addresses.current).toBe(A);
  });

  it('still tries the first address if none has answered', () => {
    const addresses = three();
    while (addresses.failed(0, SILENT));
    addresses.rested(1);
    expect(addresses.current).toBe(A);
  });

  it('gives each attempt little time if there are other addresses, and more time after all have failed', () => {
    const addresses = three();
    const times: number[] = [];
    for (let round = 0; round < 6; round++) {
      times.push(addresses.attemptMs);
      while (addresses.failed(0, REFUSED));
      addresses.rested(0);
    }
    expect(times).toEqual([2_000, 4_000, 8_000, 15_000, 15_000, 15_000]);
    addresses.succeeded();
    expect(addresses.attemptMs).toBe(limits.connectNextMs);
    expect(new Addresses([A ?? ''], () => 0).attemptMs).toBe(limits.connectTimeoutMs);
  });
});
