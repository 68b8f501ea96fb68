/** Rules that only the server has, and that use the claims of the token and the server's time. */
import { expect, it, vi } from 'vitest';
import { holds } from '../../cluster/files-with-text.js';
import { endsOf, PATIENT, type Site } from '../site.js';

/** So many that a client reaches some of them through another node, or another process. */
const SPACES = 6;
/** The clock of the authors is 90 days behind. */
const BEHIND_MS = 90 * 24 * 3_600_000;

export function rules(site: Site): void {
  it("a rule rejects by role, and stamps a row with its space and the server's time", async () => {
    const spaces = Array.from({ length: SPACES }, (_, i) => site.own(`site/${i}`));
    const secret = site.own('only-in-the-token');
    const behindAt = Date.now() - BEHIND_MS;
    const approvals = async (role: string) => {
      const device = await site.device(role, { claims: { role, secret } });
      const opened = await Promise.all(spaces.map((space) => device.open(space)));
      const clock = vi.spyOn(Date, 'now').mockReturnValue(behindAt);
      const receipts = opened.flatMap((space) => [
        space.mutate.approve({ id: `${role} alone`, copies: [] }),
        space.mutate.approve({ id: `${role} everywhere`, copies: spaces }),
      ]);
      clock.mockRestore();
      // The device does not know the rule.
      expect(new Set(receipts.map(({ outcome }) => outcome.kind))).toEqual(new Set(['applied']));
      return new Set(await endsOf(receipts));
    };
    expect(await approvals('clerk')).toEqual(new Set(['no-manager']));
    expect(await approvals('manager')).toEqual(new Set(['applied']));

    const reader = await site.device('reader');
    const found = await reader.read(
      spaces, (tx) => spaces.map((space) => tx.in(space).comment.all()), { timeoutMs: PATIENT.timeout });
    expect(found.map((rows) => rows.map(({ id, title }) => [id, title.split(' ')[0]])))
      .toEqual(spaces.map((space) => [['manager alone', space], ['manager everywhere', space]]));
    for (const { title } of found.flat()) {
      expect(Number(title.split(' ')[1])).toBeGreaterThan(behindAt + BEHIND_MS / 2);
    }
    const cards = await reader.read(
      spaces, (tx) => spaces.flatMap((space) => tx.in(space).card.all()), { timeoutMs: PATIENT.timeout });
    expect(new Set(cards.map(({ title }) => title))).toEqual(new Set([`${behindAt}`]));
    expect(site.nodes.logs.join()).not.toContain(secret);
    if (site.way.database === undefined) expect(holds(site.nodes.data(0), secret)).toEqual([]);
  }, 240_000);
}
