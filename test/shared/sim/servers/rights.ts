/**
 * The rights that the servers find in the tokens of clients. Some users may only write to one of
 * the spaces. Others lose the right to a space, for a while or until all other work is settled.
 * In runs with members, the tokens say `ask`, and the owner changes rows instead.
 */
import { workspaceRights } from '@oxbow/sdk/workspaces';
import type { Claims } from '../../../../packages/server/src/clients/outputs.js';
import { HIDDEN, spacesOf } from '../backends/draw.js';
import type { AccessChecks } from '../checks/access.js';
import { siteOf, type Member } from '../clients/app.js';
import { OWNER } from '../members.js';
import type { Swarm } from '../swarm.js';
import { STAFF } from '../workspaces/app.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import type { World } from '../world/world.js';

type Right = 'none' | 'r' | 'w' | 'all';

/** Probability that a right returns while the faults last, and after how long on average. */
const RETURNS = 0.6;
const RETURN_MS = 2_000;
/** A second change follows so soon that the first one is often not chosen yet. */
const FLICKER_MS = 5;
const MEMBER_RIGHTS = ['none', 'none', 'r', 'w', 'rw', 'rw', 'rw'] as const;

/** Lets the owner write the row of a member, by an update in the space `home`. */
type Invite = (home: string, site: string, member: Member) => void;

export interface RightsParts {
  readonly world: World;
  readonly random: Random;
  readonly swarm: Swarm;
  readonly access: AccessChecks | undefined;
  /** Ends the links of this user, because a link keeps the rights with which it began. */
  readonly cut: (user: string) => void;
}

/** No row and no certificate gives this user a right. */
export const STRANGER = 'stranger';

export class Rights {
  readonly #parts: RightsParts;
  readonly #turmoil: Turmoil;
  /** For each user, the spaces to which they lack a part of the rights. */
  readonly #limited = new Map<string, Map<string, Right>>();
  #inviteAll: (() => void) | undefined;
  /** Users and spaces, each pair as one text. */
  readonly #neverRead = new Set<string>();
  areAllReturned = false;
  /** `BackendSwarm.lateSpace`, until the feed gets the right to it. */
  keptFromFeed: string | undefined;

  constructor(parts: RightsParts) {
    this.#parts = parts;
    this.#turmoil = new Turmoil(parts.world, parts.random);
    this.keptFromFeed = parts.swarm.backends?.lateSpace;
  }

  /** Gives these users their first rights, and plans the changes. */
  begin(users: readonly string[], invite: Invite): void {
    const turmoil = this.#turmoil;
    const { random, swarm: { sharing, spaces } } = this.#parts;
    if (sharing === undefined) return;
    this.#planMembers(users.filter((user) => user !== OWNER), invite);
    for (const user of users) {
      if (!random.chance(sharing.writeOnly)) continue;
      const space = random.pick(spaces);
      this.#set(user, space, 'w');
      this.#neverRead.add(`${user} ${space}`);
    }
    turmoil.every(sharing.revokeEveryMs, () => {
      const [user, space] = [random.pick(users), random.pick(spaces)];
      const change = (right: Right): void => {
        this.#set(user, space, right);
        if (random.chance(0.7)) this.#parts.cut(user);
      };
      change(random.pick(['none', 'none', 'r', 'w']));
      if (random.chance(RETURNS)) turmoil.later(RETURN_MS, () => change('all'));
    });
  }

  #planMembers(guests: readonly string[], invite: Invite): void {
    const { random, swarm: { members, spaces } } = this.#parts;
    if (members === undefined || guests.length === 0) return;
    const sites = [...new Set(spaces.map(siteOf))];
    this.#turmoil.every(members.changeEveryMs, () => {
      const [id, site] = [random.pick(guests), random.pick(sites)];
      const home = random.chance(0.7) ? site : random.pick(spaces);
      const change = (): void =>
        invite(home, site, { id, right: random.pick(MEMBER_RIGHTS) });
      change();
      if (random.chance(members.flickers)) this.#turmoil.later(FLICKER_MS, change);
    });
    this.#inviteAll = () => {
      for (const site of sites) for (const id of guests) invite(site, site, { id, right: 'rw' });
    };
  }

  /** Ends the changes. The rights stay as they are. */
  freeze(): void {
    this.#turmoil.end();
  }

  /** Everybody gets all rights. */
  returnAll(): void {
    this.areAllReturned = true;
    this.#inviteAll?.();
    for (const [user, spaces] of this.#limited) {
      for (const space of spaces.keys()) this.#set(user, space, 'all');
      this.#parts.cut(user);
    }
  }

  of(user: string, space: string): Right {
    const right = this.#parts.access?.rightOf(user, space) ?? this.#limited.get(user)?.get(space);
    return right === undefined || right === 'rw' ? 'all' : right;
  }

  /** True if the user lacks a part of the rights to the space, or has ever done so. */
  wasLimited(user: string, space: string): boolean {
    return this.#parts.access?.wasLimited(user, space) ??
      this.#limited.get(user)?.has(space) === true;
  }

  hasNeverRead(user: string, space: string): boolean {
    return this.#neverRead.has(`${user} ${space}`);
  }

  inTokenOf(user: string | null): Claims['spaces'] {
    if (user === STRANGER) return { '*': 'ask' };
    if (user !== null && STAFF.includes(user)) return workspaceRights(user);
    const isBackend = user?.startsWith('backend') === true;
    if (this.#parts.access !== undefined && user !== OWNER && !isBackend) return { '{*': 'ask' };
    const { backends, spaces } = this.#parts.swarm;
    if (backends?.roles.includes('feed') === true && isBackend) {
      // With `ask`, a watch of heads looks at the space, although no rule gives a right to it.
      const all = [...spaces, ...spacesOf(backends)]
        .filter((space) => space !== this.keptFromFeed).map((space) => [space, 'all'] as const);
      const asks = user === 'backend1' && this.#parts.access === undefined;
      return { ...Object.fromEntries(all), [HIDDEN]: 'w', ...(asks && { [`${HIDDEN}*`]: 'ask' }) };
    }
    if (user === null || !this.#limited.has(user)) return { '*': 'all' };
    return Object.fromEntries(this.#parts.swarm.spaces.flatMap((space) => {
      const right = this.of(user, space);
      return right === 'none' ? [] : [[space, right]];
    }));
  }

  #set(user: string, space: string, right: Right): void {
    this.#parts.world.trace(`${user} has the right '${right}' to ${space}`);
    if (right === 'r' || right === 'all') this.#neverRead.delete(`${user} ${space}`);
    this.#limited.set(user, (this.#limited.get(user) ?? new Map<string, Right>()).set(space, right));
  }
}
