/** Edits of pending rows among peers, where a device sees its verdict before the server does. */
import { describe, expect, it } from 'vitest';
import { app } from '../spaces/invoices-app.js';
import { World, type Member } from './world.js';

const APPLIED = { kind: 'applied' };
const NOT_INSERTED = { kind: 'rejected', code: 'row-not-inserted', detail: { table: 'invoice', isTaken: true } };

function begin() {
  const world = new World(undefined, app, app);
  const call = (member: Member, name: string, args: unknown) => member.open('team').mutate(name, args, world.server.now);
  const sync = (member: Member): void => {
    member.online();
    world.pass(5);
  };
  return { world, call, sync, ann: world.member('ann'), ben: world.member('ben'), cleo: world.member('cleo') };
}

describe('an edit of a pending row', () => {
  it('is rejected on the device while a peer\'s insert has the key, and applied if its own commits first', () => {
    const { world, call, sync, ann, ben } = begin();
    call(ben, 'add', { to: 'Bolt' });
    call(ann, 'useTag', 'to come later');
    call(ann, 'add', { to: 'Acme' });
    const edit = call(ann, 'setSum', { id: 1, sum: 900 });

    world.connect(ann, ben);

    expect(edit.outcome).toEqual(NOT_INSERTED);
    expect(ben.open('team').pending().at(-1)?.outcome).toEqual(NOT_INSERTED);

    ann.leavePeers();
    sync(ann);
    const [first] = ann.open('team').base.rows('invoice');
    expect([edit.stage, edit.outcome, first?.[1]]).toEqual(['committed', APPLIED, { id: 1, to: 'Acme', sum: 900 }]);
  });

  it.each([
    ['Ben', APPLIED], ['Ann', NOT_INSERTED],
  ])('that has got its key in a rebase depends on that key, if %s syncs first', (first, outcome) => {
    const { world, call, sync, ann, ben, cleo } = begin();
    call(ben, 'add', { to: 'Bolt' });
    call(ann, 'useTag', 'to come later');
    call(ann, 'add', { to: 'Acme' });
    world.connect(ann, cleo);
    cleo.leavePeers();
    world.connect(ann, ben);
    ann.leavePeers();
    const edit = call(ann, 'setSum', { id: 2, sum: 900 });
    expect(edit.outcome).toEqual(APPLIED);

    for (const member of first === 'Ben' ? [ben, ann] : [cleo, ben, ann]) sync(member);

    expect([edit.stage, edit.outcome]).toEqual(['committed', outcome]);
  });

  it('of a peer is rejected on the device as soon as the commit of the insert arrives', () => {
    const { world, call, sync, ann, ben, cleo } = begin();
    call(ann, 'add', { to: 'Acme' });
    world.connect(ann, cleo);
    ann.leavePeers();
    const edit = call(cleo, 'setSum', { id: 1, sum: 900 });
    call(ben, 'add', { to: 'Bolt' });
    sync(ben);
    sync(ann);
    ann.offline();
    world.pass(3);

    world.connect(ann, cleo);

    expect(edit.outcome).toEqual(NOT_INSERTED);
    sync(cleo);
    expect([edit.stage, edit.outcome]).toEqual(['committed', NOT_INSERTED]);
  });

  it('of a peer is judged by the author\'s later work, once the server has deleted the correction', () => {
    const { world, call, sync, ann, ben, cleo } = begin();
    call(ann, 'add', { to: 'Acme' });
    call(ann, 'addNote', { id: 'plan', to: 'Acme' });
    world.connect(ann, cleo);
    ann.leavePeers();
    const edits = [call(cleo, 'setSum', { id: 1, sum: 900 }), call(cleo, 'editNote', { id: 'plan', text: 'edited' })];
    call(ben, 'add', { to: 'Bolt' });
    sync(ben);
    sync(ann);
    const corrections = () => [...ann.open('team').base.rows('.outcome')].filter(([, row]) => 'made' in row);
    expect(corrections()).toHaveLength(1);
    for (let count = 0; count < 2_100; count++) call(ann, 'useTag', 'filler');
    world.pass(5);
    expect(corrections()).toEqual([]);

    sync(cleo);

    expect(edits.map(({ stage, outcome }) => [stage, outcome])).toEqual([['committed', NOT_INSERTED], ['committed', APPLIED]]);
  });
});

describe('if a copy of the device has used the ID of the insert,', () => {
  function withCopy(limits = {}) {
    const world = new World(undefined, app, app, limits);
    const join = (user: string): Member => {
      const member = world.member(user);
      member.open('home');
      member.online();
      world.pass(1);
      member.offline();
      world.pass(3);
      return member;
    };
    const call = (member: Member, name: string, args: unknown, home = 'team') => {
      const receipt = member.open(home).mutate(name, args, world.server.now);
      world.pass(1);
      return receipt;
    };
    const sync = (member: Member): void => {
      member.online();
      world.pass(70);
    };
    const ann = join('ann');
    const copy = join('ann');
    const ben = join('ben');
    const cleo = join('cleo');
    /** The copy uses the ID, and Ben takes the key. */
    const overtake = (): void => {
      call(copy, 'useTag', 'of the copy');
      call(ben, 'add', { to: 'Bolt' });
      copy.online();
      ben.online();
      world.pass(2);
    };
    const bensInvoice = () => [...ben.open('team').base.rows('invoice')][0]?.[1];
    return { world, call, sync, overtake, bensInvoice, ann, copy, cleo };
  }
  const UNTOUCHED = { id: 1, to: 'Bolt', sum: 0 };

  it('an edit from another space is rejected if a peer brings it', () => {
    const { world, call, sync, overtake, bensInvoice, ann, cleo } = withCopy();
    call(ann, 'add', { to: 'Acme' });
    const edit = call(ann, 'setSumThere', { space: 'team', id: 1, sum: 900 }, 'home');
    world.connect(ann, cleo);
    world.pass(5);
    ann.leavePeers();
    overtake();

    sync(cleo);
    sync(ann);

    expect([bensInvoice(), edit.outcome]).toEqual([UNTOUCHED, NOT_INSERTED]);
  });

  it('the edit of a peer is rejected', () => {
    const { world, call, sync, overtake, bensInvoice, ann, cleo } = withCopy();
    call(ann, 'add', { to: 'Acme' });
    world.connect(ann, cleo);
    ann.leavePeers();
    const edit = call(cleo, 'setSum', { id: 1, sum: 900 });
    overtake();

    sync(cleo);

    expect([bensInvoice(), edit.outcome]).toEqual([UNTOUCHED, NOT_INSERTED]);
  });

  it("the edit of a peer is rejected if the copy's commit has left the log", () => {
    const { world, call, sync, overtake, bensInvoice, ann, copy, cleo } = withCopy({ keptEntriesMax: 16 });
    call(ann, 'add', { to: 'Acme' });
    world.connect(ann, cleo);
    ann.leavePeers();
    const edit = call(cleo, 'setSum', { id: 1, sum: 900 });
    overtake();
    for (let count = 0; count < 100; count++) call(copy, 'useTag', 'filler');

    sync(cleo);

    expect([bensInvoice(), edit.outcome]).toEqual([UNTOUCHED, NOT_INSERTED]);
  });
});
