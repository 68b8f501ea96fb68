/** Draws what happens in a run whose programs also sync with each other (clients/nearby.ts). */
import type { SignatureCheck } from '@oxbow/sdk/internal';
import { isSigned } from '../../../packages/server/src/drivers/peers/ed25519.js';
import type { Certifier } from '../../../packages/server/src/clients/certifier.js';
import { testCertifier } from '../../../packages/server/src/group/testing/test-certifier.js';
import { LIES, type Lie } from './clients/liar.js';
import type { Random } from './world/random.js';
import type { World } from './world/world.js';

/** Names that end in `EveryMs` give a mean time in ms. 0 means never. */
export interface Mesh {
  /** How often two programs connect with each other. */
  readonly meetEveryMs: number;
  /** How often the frames towards one program stand still for seconds, as on a frozen page. */
  readonly stallEveryMs: number;
  /** How often links fall silent, and the group splits (clients/splits.ts). Missing: never. */
  readonly splitEveryMs?: number;
  /** How often no server can be reached, and for how long. */
  readonly aloneEveryMs: number;
  /** From this time on no server can be reached until the faults end. Infinity: never. */
  readonly aloneFromMs: number;
  /** By how much some clocks are wrong. With weeks, certificates have ended for these programs. */
  readonly skewMs: number;
  /** How many programs lie, and which lies they tell. */
  readonly liars: number;
  readonly lies: readonly Lie[];
  /** One program reaches no server until the faults end. Others vouch for it. */
  readonly hasNewcomer: boolean;
  /** The operator revokes the certificates of this user. */
  readonly revoked: { readonly user: string; readonly atMs: number } | undefined;
  /** The programs meet once more before the servers return, and must then show the same rows. */
  readonly isGathering: boolean;
  /** The faults end with a start during an outage (morning.ts). */
  readonly isMorning?: boolean;
  /** The run ends with a peer who stays away, and short visits of the others (absence.ts). */
  readonly hasAbsentee?: boolean;
  /** How often a program takes a snapshot. If it is set, the run must have no tabs. */
  readonly snapshotEveryMs?: number;
}

const WEEKS_MS = 21 * 86_400_000;

interface MeshRun {
  readonly programs: number;
  readonly turmoilMs: number;
  readonly mayGather: boolean;
}

export function drawMesh(random: Random, { programs, turmoilMs, mayGather }: MeshRun): Mesh {
  const skewMs = random.pick([0, 0, 0, WEEKS_MS]);
  const isLate = random.chance(0.4);
  return {
    meetEveryMs: random.pick([600, 2_000, 6_000]) / programs,
    stallEveryMs: random.pick([0, 0, 4_000]),
    aloneEveryMs: isLate ? 0 : random.pick([0, 3_000, 6_000]),
    aloneFromMs: isLate ? random.int(0, Math.floor(turmoilMs / 3)) : Infinity,
    skewMs, isGathering: mayGather && skewMs === 0,
    liars: Math.min(random.pick([0, 1, 1, 2]), Math.max(0, programs - 2)),
    lies: random.chance(0.5) ? LIES : [random.pick(LIES), 'rival'],
    hasNewcomer: programs > 3 && random.chance(0.3),
    revoked: random.chance(0.2) ? { user: 'client2', atMs: random.int(0, Math.floor(turmoilMs / 2)) } : undefined,
  };
}

export function certifierOf({ revoked }: Mesh, world: World, isKeeping = false): Certifier {
  return {
    ...testCertifier({ isSigned: isSignedOnce, mayVouch: () => true, isKeeping }),
    get revocations() {
      if (revoked === undefined || world.now < revoked.atMs) return { madeAt: 0, revoked: [] };
      // The time lies far ahead, so that the user's next certificates are revoked, too.
      return { madeAt: 1, revoked: [{ user: revoked.user, before: 2 ** 42 }] };
    },
  };
}

const CHECKED_MAX = 20_000;
const checked = new Map<string, boolean>();

/** Each program checks the same signatures. Without this memory that would take most of a run. */
export function isSignedOnce(check: SignatureCheck): boolean {
  const key = `${check.replica} ${check.key} ${check.signature} ${check.text}`;
  const isValid = checked.get(key) ?? isSigned(check);
  if (checked.size >= CHECKED_MAX) checked.clear();
  checked.set(key, isValid);
  return isValid;
}
