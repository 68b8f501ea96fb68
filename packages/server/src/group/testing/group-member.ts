/**
 * A server for tests that has no replicated log. The test takes the place of the log: it decides
 * which server is the leader, which of this server's entries are committed, and which entries other
 * leaders write.
 */
import { encodeBatch, type CommitEntry, type SpaceId } from '@oxbow/sdk/internal';
import type { Member } from '../../paxos/data/configuration.js';
import { replicaOf, TestServer } from './test-server.js';

interface Proposal {
  readonly payload: Uint8Array;
  readonly tag: number;
}

export class GroupMember extends TestServer {
  /** The log entries that this server has proposed and the test has not committed yet. */
  readonly proposed: Proposal[] = [];
  readonly refused: string[] = [];
  slot = 0;

  /** If set, the log refuses new entries with this error code. */
  refusing: string | undefined;

  protected override propose(payload: Uint8Array, tag: number): void {
    if (this.refusing !== undefined) {
      this.refused.push(this.refusing);
      return;
    }
    this.proposed.push({ payload, tag });
  }

  /** Tells the server about the entries that were refused. */
  tellRefused(): void {
    for (const code of this.refused.splice(0)) this.machine.proposalRefused(code, this.now);
    this.settle();
  }

  lead(): this {
    this.machine.leadership({ kind: 'leading', term: '1' }, this.now);
    this.settle();
    return this;
  }

  follow(clientUrl?: string): this {
    const leader = clientUrl === undefined ? undefined : memberAt(clientUrl);
    this.machine.leadership({ kind: 'following', leader }, this.now);
    this.settle();
    return this;
  }

  /**
   * Commits the oldest proposed entry. `of a former leadership` means that the log no longer knows
   * which server proposed it. `void` means that it was committed without effect.
   */
  choose(how: 'ours' | 'of a former leadership' | 'void' = 'ours'): void {
    const proposal = this.proposed.shift();
    if (proposal === undefined) throw new Error('nothing is proposed');
    const payload = how === 'void' ? undefined : proposal.payload;
    this.tell(payload, how === 'of a former leadership' ? undefined : proposal.tag);
  }

  /** Tells the server that the log has a new committed entry. */
  tell(payload: Uint8Array | undefined, tag?: number): void {
    this.slot += 1;
    this.machine.chosen(this.slot, payload, tag, this.now);
    this.settle();
  }

  /** Tells the server about a new log entry with commits that another leader made. */
  tellEntries(space: SpaceId, ...entries: readonly CommitEntry[]): void {
    this.tell(new TextEncoder().encode(encodeBatch([{ space, entries }])));
  }
}

const memberAt = (clientUrl: string): Member =>
  ({
  // reason: any text can be an id in a test.
  id: 'b.1' as Member['id'], name: 'b', peerAddress: 'b:1', clientUrl,
});

/** Returns a commit that sets the counter `c` to this total. */
export const entryOf = (csn: number, total: number, author = 'other'): CommitEntry => ({
  csn, at: csn, id: { replica: replicaOf(author), seq: csn }, lamport: csn, user: 'bob',
  outcome: { kind: 'applied' },
  effects: [{ table: 'counter', key: 'c', row: { id: 'c', total } }],
  body: { context: { csn: csn - 1, vector: {} }, name: 'add', version: 1, args: { id: 'c', by: 1 }, at: csn },
});
