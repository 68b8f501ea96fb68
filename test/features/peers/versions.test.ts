/** What a replica does with a peer of another release. */
import { describe, expect, it } from 'vitest';
import { SDK_VERSION } from '../../../packages/sdk/src/protocol/index.js';
import { World } from './world.js';

const withoutVersion = (frame: string): string => frame.replace(`"sdkVersion":"${SDK_VERSION}",`, '');
const withoutPatterns = (frame: string): string => frame.replace(',"patterns"', '');

describe('a peer', () => {
  it.each([
    ['names no version of the SDK, but knows patterns', withoutVersion],
    ['names its version of the SDK, but not patterns', withoutPatterns],
  ])('is served if it %s', (_, retell) => {
    const world = new World();
    const ann = world.member('ann');
    const bob = world.member('bob');
    bob.lie = retell;
    ann.add(1);
    bob.add(2);
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([3, 3]);
  });

  it('is refused if it names neither, and both sides still bring their updates to the server', () => {
    const world = new World();
    const ann = world.member('ann');
    const bob = world.member('bob');
    bob.lie = (frame) => withoutPatterns(withoutVersion(frame));
    ann.add(1);
    bob.add(2);
    world.connect(ann, bob);
    world.connect(ann, bob);
    expect([ann.linkCount, ann.total(), bob.total()]).toEqual([0, 1, 2]);
    expect(ann.cuts).toContain('protocol-version');
    expect(ann.reports.splice(0)).toMatchObject([{ code: 'protocol-version', message: expect.stringContaining('Update its app') }]);
    ann.online();
    bob.online();
    world.pass(5);
    expect([ann.total('committed'), bob.total('committed')]).toEqual([3, 3]);
  });
});
