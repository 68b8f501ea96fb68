/** An app whose updates build on each other across spaces. */
import { coordination, enqueue, report } from '@oxbow/sdk/backend';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';
import { app as accounts, eurosIn } from '../../servers/cluster/account-app.js';

interface Card {
  readonly id: string;
  readonly title: string;
}

interface Booking {
  readonly id: string;
  readonly room: string;
  readonly hour: number;
}

/** A delivery if the amount is positive, and otherwise a sale. */
interface StockMove {
  readonly id: string;
  readonly product: string;
  readonly amount: number;
}

/** Arguments for a mutation that is offered over HTTP. A schema library would slow each start. */
const anyObject = <T>(): ReturnType<typeof unchecked<T>> => {
  const standard = { ...unchecked<T>()['~standard'], jsonSchema: { input: () => ({ type: 'object' }) } };
  return { '~standard': standard };
};

/** Like the object schemas of most libraries, this one strips the fields that it doesn't know. */
const Post: ReturnType<typeof anyObject<Card & { pin: string }>> = {
  '~standard': {
    ...anyObject<Card & { pin: string }>()['~standard'],
    validate(value) {
      // reason: the tests pass only objects with these fields.
      const { id, title, pin } = value as Card & { pin: string };
      return { value: { id, title, pin } };
    },
  },
};

export const app = defineApp({
  name: 'cards',
  files: {},
  version: 1,
  presence: unchecked<string>(),
  tables: {
    ...coordination.tables,
    card: table<Card>()({ key: 'id' }), comment: table<Card>()({ key: 'id' }), purse: accounts.tables.purse,
    /** The id is a user, and the title their right. */
    member: table<Card>()({ key: 'id' }),
    room: table<{ id: string }>()({ key: 'id' }),
    booking: table<Booking>()({
      key: 'id', indexes: { bySlot: ['room', 'hour'] }, unique: ['bySlot'], references: { room: 'room' },
    }),
    stockMove: table<StockMove>()({ key: 'id', indexes: { byProduct: ['product'] } }),
  },
  constraints: {
    stockMove: (tx, { after }) =>
      !after || tx.stockMove.index('byProduct').get(after.product).sum('amount') >= 0 || reject('sold-out'),
  },
  mutations: {
    ...coordination.mutations,
    put: mutation({ description: 'Puts a card.', args: anyObject<Card>(), apply: (tx, card) => tx.card.put(card, { overwrite: true }) }),
    remove: mutation({ args: unchecked<{ id: string }>(), apply: (tx, { id }) => void tx.card.delete(id) }),
    rename: mutation({
      args: unchecked<Card>(),
      check: (tx, { id }) => tx.card.has(id) || reject('no-card'),
      apply: (tx, card) => tx.card.put(card, { overwrite: true }),
    }),
    send: mutation({
      args: unchecked<Card & { to: string }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, id, title }) => tx.in(to).card.put({ id, title }, { overwrite: true }),
    }),
    grant: mutation({
      args: unchecked<Card & { to: string }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, id, title }) => tx.in(to).member.put({ id, title }, { overwrite: true }),
      server: { authorize: () => true },
    }),
    /** It lacks the rule that a change of rights needs. */
    expel: mutation({
      args: unchecked<{ id: string; from: string }>(),
      spaces: ({ from }) => [from],
      apply: (tx, { id, from }) => tx.in(from).member.delete(id),
    }),
    move: mutation({
      args: unchecked<{ id: string; to: string }>(),
      spaces: ({ to }) => [to],
      check: (tx, { id }) => tx.card.has(id) || reject('no-card'),
      apply: (tx, { id, to }) => {
        tx.in(to).card.put({ id, title: tx.card.get(id)?.title ?? '' }, { overwrite: true });
        tx.card.delete(id);
      },
    }),
    comment: mutation({
      args: unchecked<{ id: string }>(),
      ifNeededIsRefused: 'reject',
      apply: (tx, { id }) => tx.comment.put({ id, title: tx.card.get(id)?.title ?? '' }, { overwrite: true }),
    }),
    give: mutation({
      description: 'Gives money to another space.',
      args: anyObject<{ to: string; euros: number }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, euros }) => {
        tx.purse.put({ id: 'money', euros: eurosIn(tx) - euros });
        tx.in(to).purse.put({ id: 'money', euros: eurosIn(tx.in(to)) + euros });
      },
    }),
    addRoom: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.room.insert({ id }) }),
    removeRoom: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.room.delete(id) }),
    book: mutation({ args: unchecked<Booking>(), apply: (tx, booking) => tx.booking.insert(booking) }),
    bookIn: mutation({
      args: unchecked<Booking & { to: string }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, ...booking }) => tx.in(to).booking.insert(booking),
    }),
    moveStock: mutation({
      args: unchecked<{ to: string; moves: readonly StockMove[] }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, moves }) => moves.forEach((move) => tx.in(to).stockMove.insert(move)),
    }),
    /** Notes the author's time. Its rules are in cards-server.ts. */
    approve: mutation({
      args: unchecked<{ id: string; copies: readonly string[] }>(),
      spaces: ({ copies }) => copies,
      apply: (tx, { id, copies }, { space }) => {
        for (const name of [space, ...copies]) tx.in(name).card.put({ id, title: `${tx.now}` }, { overwrite: true });
      },
    }),
    /** Adds a card. On the server it also does what its title names (cards-server.ts). */
    misbehave: mutation({ args: unchecked<Card>(), apply: (tx, card) => tx.card.put(card, { overwrite: true }) }),
    /** Adds a card if the server accepts the PIN, which is stored nowhere (cards-server.ts). */
    post: mutation({ description: 'Posts a card.', args: Post, apply: (tx, { id, title }) => tx.card.insert({ id, title }) }),
    /** Adds a card, and a job with its title. */
    order: mutation({
      args: unchecked<Card & { queue: string }>(),
      spaces: ({ queue }) => [queue],
      check: (tx, { id }) => !tx.card.has(id),
      apply: (tx, { id, title }) => tx.card.put({ id, title }, { overwrite: true }),
      server: { after: (tx, { queue, title }) => enqueue(tx.in(queue), 'deliver', title) },
    }),
    /** Comments on a card of another space. */
    quote: mutation({
      args: unchecked<{ id: string; from: string }>(),
      spaces: ({ from }) => [from],
      ifNeededIsRefused: 'review',
      apply: (tx, { id, from }) => tx.comment.put({ id, title: tx.in(from).card.get(id)?.title ?? '' }, { overwrite: true }),
    }),
  },
  queries: {
    titles: query({ description: 'Lists the titles of all cards.', run: (tx) => tx.card.all().map(({ title }) => title) }),
  },
  reports: {
    money: report({ map: (tx, _args, emit) => emit('euros', eurosIn(tx)), reduce: (a, b) => a + b }),
  },
  access: {
    tables: ['member'],
    from: (space) => space.split('/')[0] ?? space,
    right: (tx, user) => (['r', 'w', 'rw'] as const).find((one) => one === tx.member.get(user)?.title),
  },
});

export default app;
