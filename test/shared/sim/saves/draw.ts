/** Draws what users do with sheets. There are few of them, so saves collide. */
import { keyText, type SpaceId } from '@oxbow/sdk/internal';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import type { app } from '../clients/app.js';
import type { Random } from '../world/random.js';
import type { Save, Sheet } from './app.js';

const SHEETS = ['a', 'b', 'c'];

export function drawSave(
  random: Random, replica: SpaceReplica<typeof app>, spaces: readonly string[],
): { readonly name: string; readonly args: unknown } {
  const { space: home, user, layers } = replica.insides.state;
  const id = random.pick(SHEETS);
  const to = random.chance(0.7) ? home : random.pick(spaces);
  // reason: the swarm's names are those of spaces.
  const shown = to === home ? layers.overlay : layers.neighbours?.layersOf(to as SpaceId)?.overlay;
  // reason: this is a row of that table.
  const saw = (shown?.top.row('sheet', keyText(id)) ?? null) as Sheet | null;
  const args: Save = { id, saw, by: user, isStamped: random.chance(0.3), wish: random.uint32() };
  if (to !== home) return { name: 'saveSheetIn', args: { ...args, to } };
  return { name: random.chance(0.25) ? 'markSheet' : 'saveSheet', args };
}
