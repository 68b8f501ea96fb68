/** Draws what users do with items and shelves. There are few of each, so updates collide. */
import type { ReadTx } from '@oxbow/sdk/internal';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import type { app } from '../clients/app.js';
import type { Random } from '../world/random.js';
import type { Item, Plan, Step, StockTables } from './app.js';

const SHELVES = ['s1', 's2', 's3'];
const ITEMS = ['i1', 'i2', 'i3', 'i4', 'i5', 'i6', 'i7'];
const CODES = ['a', 'A', 'b', 'c', 'é', 'E', null];
const WEIGHTS = [null, 1, 2, 4, 6, 8];

export function drawStock(
  random: Random, replica: SpaceReplica<typeof app>, spaces: readonly string[],
): { readonly name: string; readonly args: unknown } {
  // reason: in this world, the app has these tables.
  const shown = replica.query((tx) => (tx as unknown as ReadTx<StockTables>).item.all());
  const steps = (): Step[] => drawSteps(random, shown);
  const plan: Plan & { wish: number } = {
    steps: steps(),
    orElse: Array.from({ length: random.pick([0, 0, 1, 2]) }, steps),
    merge: random.chance(0.3) ? steps() : null,
    after: random.chance(0.15) ? steps() : [],
    wish: random.uint32(),
  };
  const others = spaces.filter((name) => name !== replica.insides.state.space);
  if (others.length === 0 || random.chance(0.7)) return { name: 'arrange', args: plan };
  return { name: 'deliver', args: { ...plan, to: random.pick(others), here: random.chance(0.5) ? steps() : [] } };
}

function drawSteps(random: Random, shown: readonly Item[]): Step[] {
  const shelf = random.pick(SHELVES);
  const weight = random.pick(WEIGHTS);
  const item: Item = { id: random.pick(ITEMS), shelf: random.chance(0.2) ? null : shelf, code: random.pick(CODES), note: 0, weight };
  const one = random.pick([...shown, item]);
  const other = random.pick([...shown, item]);
  const edit = (id: string, patch: Partial<Item>): Step => ({ kind: 'edit', id, patch });
  const onShelf = shown.filter((each) => each.shelf === shelf);
  return random.pick<Step[]>([
    [{ kind: 'put', item }],
    [{ kind: 'insert', item }],
    [{ kind: 'insert', item }, { kind: 'addShelf', id: shelf }],
    [{ kind: 'put', item }, { kind: 'addShelf', id: shelf }],
    [edit(one.id, { note: random.int(0, 100) })],
    [edit(one.id, { code: item.code })],
    [edit(one.id, { isRemoved: one.isRemoved !== true })],
    [edit(one.id, { weight })],
    [edit(one.id, { weight: other.weight }), edit(other.id, { weight: one.weight })],
    [edit(one.id, { shelf: item.shelf })],
    [edit(one.id, { code: other.code }), edit(other.id, { code: one.code })],
    [{ kind: 'delete', id: one.id }],
    [{ kind: 'deleteShelf', id: shelf }],
    [{ kind: 'deleteShelf', id: shelf }, ...onShelf.map(({ id }): Step => ({ kind: 'delete', id }))],
  ]);
}
