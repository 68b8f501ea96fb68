/**
 * Checks that a group of peers heals without a server. As in service.ts, each fault is the only
 * one, and the promise must come true within a bound:
 *
 * - A group that loses its network is whole again when the links recover, without anybody's help.
 * - A link that stays silent is replaced through another member.
 * - One link by hand joins two parts of a group into one ring.
 */
import { updateKey, type SpaceId } from '@oxbow/sdk/internal';
import type { PeerMachine } from '../../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import type { SimProgram } from '../clients/program.js';
import type { Splits } from '../clients/splits.js';
import type { Setting } from '../setting.js';
import { Violation } from './checkers.js';

/** A link that has been slow needs up to 21 s to count as silent. */
const NOTICED_MS = 25_000;
/** An attempt that began during the fault may have to time out first, and a pause follows it. */
const HEALED_MS = 40_000;
const LOOK_EVERY_MS = 500;

export interface Healer {
  readonly program: SimProgram;
  readonly peers: PeerMachine;
}

export interface HealingParts {
  readonly setting: Setting;
  readonly splits: Splits;
  readonly space: SpaceId;
  /** They are connected in a ring, keep connections ready, and can exchange everything. */
  readonly members: readonly Healer[];
  readonly connectByHand: (a: string, b: string) => void;
}

export function checkHealing({ setting: { world, seeds }, splits, space, members, connectByHand }: HealingParts): void {
  const random = seeds.fork('healing');
  const names = members.map(({ program }) => program.name);
  const idOf = ({ program }: Healer): string => program.replicas.get(space)?.profile ?? '';
  const lists = (a: Healer, b: Healer): boolean => a.peers.list.some(({ replica }) => replica === idOf(b));
  const unlinked = (a: Healer, b: Healer): string[] =>
    (lists(a, b) ? [] : [`${a.program.name} has no link to ${b.program.name}`]);
  const pass = (ms: number): void => world.run(world.now + ms);

  /** Each member makes an update. The result says where one of them is missing. */
  const write = (): (() => string[]) => {
    const keys = members.map(({ program }) => updateKey(program.writeIn(space, true).id));
    return () => members.flatMap(({ program }) => {
      const held = new Set(program.replicas.get(space)?.pending().map(({ id }) => updateKey(id)));
      return keys.every((key) => held.has(key)) ? [] : `${program.name} lacks updates`;
    });
  };
  const mustHeal = (promise: string, failures: () => string[]): void => {
    for (let passedMs = 0; failures().length > 0; passedMs += LOOK_EVERY_MS) {
      if (passedMs >= HEALED_MS) throw new Violation(promise, failures().join(', '));
      pass(LOOK_EVERY_MS);
    }
    world.trace(`healed: ${promise}`);
  };

  splits.split(names, (index) => index);
  const missing = write();
  pass(random.pick([20_000, 45_000, 160_000]));
  splits.mend(1);
  mustHeal('a group that has lost its network finds itself again', missing);
  pass(NOTICED_MS);

  const pairs = members.flatMap((a) => members.filter((b) => lists(a, b)
    && members.some((third) => lists(third, a) && lists(third, b))).map((b) => [a, b] as const));
  if (pairs.length > 0) {
    const [a, b] = random.pick(pairs);
    splits.lose(a.program.name, b.program.name);
    pass(NOTICED_MS);
    mustHeal('a silent link is replaced through another member', () => unlinked(a, b));
  }

  splits.split(names, () => random.int(0, 2));
  pass(NOTICED_MS);
  splits.mend(0);
  // A part may have fallen into pieces. Each piece gets one link by hand.
  const joined = new Set<Healer>();
  const firsts = members.filter((first) => {
    if (joined.has(first)) return false;
    joined.add(first);
    for (const a of joined) for (const b of members) if (lists(a, b)) joined.add(b);
    return true;
  });
  for (const { program } of firsts.slice(1)) connectByHand(names[0] ?? '', program.name);
  const ring = [...members].sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
  const stillMissing = write();
  mustHeal('one link by hand joins two parts of a group', () =>
    [...stillMissing(), ...ring.flatMap((a, i) => unlinked(a, ring.at(i - 1) ?? a))]);
}
