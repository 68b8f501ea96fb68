import { describe, expect, it } from 'vitest';
import { negotiateVersion } from '../index.js';

describe('version negotiation', () => {
  it('chooses the newest version that both sides speak', () => {
    expect(negotiateVersion([1, 3], [2, 5])).toBe(3);
    expect(negotiateVersion([2, 5], [1, 3])).toBe(3);
    expect(negotiateVersion([2, 2], [1, 9])).toBe(2);
  });

  it('names the side that must be updated if there is no common version', () => {
    expect(() => negotiateVersion([1, 1], [2, 3])).toThrow('Update the other side');
    expect(() => negotiateVersion([4, 5], [2, 3])).toThrow('Update this side');
    expect(() => negotiateVersion([4, 5], [2, 3]))
      .toThrow(expect.objectContaining({ code: 'protocol-version' }));
  });
});
