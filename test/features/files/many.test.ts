/** Thousands of files on one device. */
import { fileIdOf, type OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { expect, test, vi } from 'vitest';
import { Copies } from '../../../packages/sdk/src/features/files/machine/copies.js';
import type { Copy, FileOutputs } from '../../../packages/sdk/src/features/files/machine/outputs.js';
import { content, deviceWorld } from './device-world.js';

test('an add gets its turn after thousands that fail at once', async ({ onTestFinished }) => {
  const { photos } = await (await deviceWorld({ onTestFinished })).device({ offline: true });
  const [small, large] = [content(1), content(5_001)];
  const contents = [small, small, small, small, ...Array<Uint8Array>(3_000).fill(large), small];
  const ends = await Promise.all(contents.map((bytes) =>
    photos.add(bytes).then(() => 'added', ({ code }: OxbowError) => code)));
  expect(new Set(ends)).toEqual(new Set(['added', 'file-too-large']));
  expect(ends.at(-1)).toBe('added');
});

test('removing a copy looks only at the other copies of its file', () => {
  const out = { store: { remove: () => undefined } } as unknown as FileOutputs;
  const copies: Copies = new Copies(out, (word) => copies.hear(word));
  const space = 'team' as SpaceId;
  const id = fileIdOf(3, new Uint8Array(32));
  const copy = (bytes: number): Copy => ({ place: `p${bytes}`, space, id, bytes, seat: 0, usedAt: 0, csn: 0 });
  copies.reset([1, 3, 2].map((bytes) => JSON.stringify(copy(bytes))));
  const walks = vi.spyOn(copies.all, 'values');
  const best = ['p3', 'p2', 'p1'].map((place) => {
    copies.remove(place);
    return copies.of(space, id)?.place;
  });
  expect(best).toEqual(['p2', 'p1', undefined]);
  expect(walks).not.toHaveBeenCalled();
});
