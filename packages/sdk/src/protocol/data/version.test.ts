import { describe, expect, it } from 'vitest';
import { decodeMessage, limits, negotiateVersion, SDK_VERSION } from '../index.js';

describe('version negotiation', () => {
  it('chooses the newest version that both sides speak', () => {
    expect(negotiateVersion([1, 3], [2, 5])).toBe(3);
    expect(negotiateVersion([2, 5], [1, 3])).toBe(3);
    expect(negotiateVersion([2, 2], [1, 9])).toBe(2);
  });

  it('refuses a side that speaks only the first protocol, but not one that also speaks it', () => {
    expect(() => negotiateVersion([1, 1])).toThrow('Update the other side');
    expect(negotiateVersion([1, 2])).toBe(2);
  });

  it('names the side that must be updated if there is no common version', () => {
    expect(() => negotiateVersion([1, 1], [2, 3])).toThrow('Update the other side');
    expect(() => negotiateVersion([4, 5], [2, 3])).toThrow('Update this side');
    expect(() => negotiateVersion([4, 5], [2, 3]))
      .toThrow(expect.objectContaining({ code: 'protocol-version' }));
  });
});

describe("the SDK's version in a hello", () => {
  const hello = { kind: 'hello', versions: [2, 2], app: 'calendar', appVersion: 1, replica: 'r1' };
  const decoded = (sdkVersion: unknown): unknown => decodeMessage(JSON.stringify({ ...hello, sdkVersion }));

  it('is read, and may be missing', () => {
    expect(decoded(SDK_VERSION)).toStrictEqual({ ...hello, sdkVersion: SDK_VERSION });
    expect(decoded(undefined)).toStrictEqual(hello);
  });

  it.each([12, null, [[SDK_VERSION]], '1'.repeat(limits.codeCharsMax + 1)])('cannot be %j', (version) => {
    expect(() => decoded(version)).toThrow(expect.objectContaining({ code: 'bad-message' }));
  });
});
