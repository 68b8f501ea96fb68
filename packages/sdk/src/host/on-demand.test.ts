import { expect, it } from 'vitest';
import { loaded } from './on-demand.js';

it('if a part of the SDK cannot be loaded, the error has a code and the reason', async () => {
  const cause = new TypeError('Failed to fetch dynamically imported module');
  await expect(loaded('charts', Promise.reject(cause))).rejects.toMatchObject({
    code: 'part-unavailable', cause,
  });
});
