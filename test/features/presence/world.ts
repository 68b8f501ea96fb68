/** Replicas with presence in the world of the peers, whose time passes only when a test says so. */
import * as z from 'zod';
import type { Presence } from '../../../packages/sdk/src/api/presence.js';
import { PresenceMachine } from '../../../packages/sdk/src/features/presence/machine/presence-machine.js';
import { newPresence } from '../../../packages/sdk/src/features/presence/presence.js';
import { Closing } from '../../../packages/sdk/src/host/closing.js';
import { testApp } from '../../../packages/server/src/group/testing/test-app.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World, type Member } from '../peers/world.js';

export const app = { ...testApp, presence: z.object({ cell: z.string(), since: z.date().optional() }) };

export interface Visitor {
  readonly member: Member;
  readonly presence: Presence<typeof app>;
  /** Ends the presence, as `space.close()` does. */
  readonly close: () => void;
}

export class PresenceWorld extends World {
  constructor(served: ConstructorParameters<typeof World>[1] = app) {
    super(undefined, served);
  }

  /** A certified replica that shows `cell` in the space 'team', and has lost the server. */
  away(user: string, cell?: string): Visitor {
    const member = this.member(user);
    const { machine } = member;
    new PresenceMachine(machine);
    let close = (): void => undefined;
    const presence = newPresence({
      app, id: spaceOf('team'), closing: new Closing(), page: { ask: (ask) => ask({ machine }) },
      report: (error) => { throw error; },
      onClose: (end) => { close = end; },
    });
    if (cell !== undefined) presence.set({ cell });
    return { member, presence, close };
  }

  online(user: string, cell?: string): Visitor {
    const visitor = this.away(user, cell);
    this.bringBack(visitor);
    this.passMs(200);
    return visitor;
  }

  bringBack({ member }: Visitor): void {
    member.online();
    member.machine.hurry(this.server.now);
  }

  passMs(ms: number): void {
    for (let passed = 0; passed < ms; passed += 50) {
      this.settle();
      this.server.pass(50);
    }
    this.settle();
  }
}

export const seenBy = ({ presence }: Pick<Visitor, 'presence'>): string[] =>
  presence.others.map(({ user, value }) => `${user} ${value.cell}`).sort();

/** Notes each list that the app is told from now on. */
export function listsOf(visitor: Visitor): string[][] {
  const lists: string[][] = [];
  visitor.presence.subscribe(() => lists.push(seenBy(visitor)));
  return lists;
}
