/**
 * Asserts the invariants of every replica and every ledger of a run at the end of each turn. The
 * worlds create their hosts and nodes in many places, and the product creates more of them, so this
 * wraps the machines' prototypes. A run is synchronous, so no other code sees that.
 */
import { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import { assertReplicaAfterTurns, REPLICA_INVARIANTS } from '../../../../packages/sdk/src/replica/testing/invariants.js';
import { GroupMachine } from '../../../../packages/server/src/group/machine.js';
import { assertLedgers, LEDGER_INVARIANTS } from '../../../../packages/server/src/space/testing/ledger-invariants.js';
import type { World } from '../world/world.js';

export const isInvariant = (promise: string): boolean =>
  [REPLICA_INVARIANTS, LEDGER_INVARIANTS].some((names) => Object.values<string>(names).includes(promise));

/** Returns a function that ends the assertions. */
export function assertInvariants(world: World): () => void {
  // A host may catch what its machine throws, so the run fails in a task of its own.
  const fail = (error: unknown): void => world.soon(() => {
    throw error;
  });
  const endReplicas = assertReplicaAfterTurns(ReplicaMachine.prototype, fail);
  const { endTurn } = GroupMachine.prototype;
  GroupMachine.prototype.endTurn = function (now) {
    endTurn.call(this, now);
    try {
      assertLedgers(this.actors);
    } catch (error) {
      fail(error);
    }
  };
  return () => {
    endReplicas();
    GroupMachine.prototype.endTurn = endTurn;
  };
}
