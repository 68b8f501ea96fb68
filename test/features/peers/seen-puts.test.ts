/** An author who has seen a peer's pending write may replace it, and one who hasn't may not. */
import { describe, expect, it } from 'vitest';
import { defineApp, keyText, mutation, table, unchecked } from '../../../packages/sdk/src/model/index.js';
import type { Receipt } from '../../../packages/sdk/src/replica/log/receipt.js';
import { World, type Member } from './world.js';

const notes = defineApp({
  name: 'test', version: 1,
  tables: { note: table<{ id: string; text: string; savedAt?: number }>()({ key: 'id' }) },
  mutations: {
    save: mutation({ args: unchecked<string>(), apply: (tx, text) => tx.note.put({ id: 'a', text }) }),
    saveStamped: mutation({
      args: unchecked<string>(),
      apply: (tx, text) => tx.note.put({ id: 'a', text }),
      server: { after: (tx, _text, { serverNow }) => tx.note.update('a', { savedAt: serverNow }) },
    }),
  },
});

function scene() {
  const world = new World(undefined, notes, notes);
  const join = (user: string): Member => {
    const member = world.member(user);
    member.online();
    world.pass(1);
    member.offline();
    world.pass(3);
    return member;
  };
  const write = (member: Member, name: string, text: string): Receipt => {
    const receipt = member.open('team').mutate(name, text, world.server.now);
    world.pass(1);
    return receipt;
  };
  const comeBack = (...members: Member[]): void => {
    for (const member of members) {
      member.leavePeers();
      member.online();
      world.pass(5);
    }
  };
  return { world, write, comeBack, ann: join('ann'), bob: join('bob'), cem: join('cem') };
}

const endOf = ({ stage, outcome }: Receipt): string =>
  (stage !== 'committed' ? stage : outcome.kind === 'rejected' ? outcome.code : outcome.kind);

describe.each(['save', 'saveStamped'])('a put by the mutation %s', (name) => {
  it("replaces a peer's pending row, but not that of a device which it has not met", () => {
    const { world, write, comeBack, ann, bob, cem } = scene();
    world.connect(ann, bob);
    const receipts = [ann, bob, bob, ann, cem].map((member, at) => write(member, name, `text ${at}`));
    comeBack(bob, ann, cem);
    expect(receipts.map(endOf)).toEqual(['applied', 'applied', 'applied', 'applied', 'changed-meanwhile']);
  });

  it('does not replace a commit that has arrived while an earlier put was hiding it', () => {
    const { world, write, comeBack, ann, bob } = scene();
    const first = write(bob, name, 'first');
    comeBack(ann);
    write(ann, name, "Ann's");
    ann.offline();
    world.pass(3);
    world.connect(ann, bob);
    world.pass(3);
    expect(bob.open('team').base.row('note', keyText('a'))).toMatchObject({ text: "Ann's" });
    const second = write(bob, name, 'second');
    comeBack(bob);
    expect([first, second].map(endOf)).toEqual(['changed-meanwhile', 'changed-meanwhile']);
  });

  it("does not replace a peer's pending row that an earlier put was hiding", () => {
    const { world, write, comeBack, ann, bob } = scene();
    write(ann, name, 'ann');
    write(bob, name, 'bob');
    world.connect(ann, bob);
    world.pass(3);
    const top = ann.open('team').insides.state.layers.overlay.top.row('note', keyText('a'));
    const [hidden, shown] = top?.['text'] === 'bob' ? [ann, bob] : [bob, ann];
    const second = write(shown, name, 'second');
    comeBack(hidden, shown);
    expect(endOf(second)).toBe('changed-meanwhile');
  });
});
