/**
 * The data that the builds in the folders beside this file have stored, as a test must find it.
 * Each author has made the same updates (author.ts). Ann, Bob and Cem wrote to one server, in this
 * order. Eve wrote to a cluster.
 */
import type { Contents } from './contents.js';

/**
 * How many commits there are for each author. They include two bookings of another client, which
 * took these hours before the author.
 */
export const COMMITS = 6;

/**
 * The rows that a server must have. `away` are the authors who have not sent their last updates
 * yet, and `back` are those who have.
 */
export const committedRows = (away: readonly string[], back: readonly string[] = []): string[] => [
  ...away.flatMap((name) => [
    booking(name, { hour: 9 }), booking(name, { id: `${name}-2`, room: `${name}-annex`, hour: 10 }),
  ]),
  ...back.flatMap(rowsAfterOffline),
  ...[...away, ...back].flatMap(rowsOfDan),
].sort();

const rowsAfterOffline = (name: string): string[] => [
  booking(name, { hour: 9, title: 'renamed offline', edits: 1 }), booking(name, { id: `${name}-4`, hour: 12 }),
];

const rowsOfDan = (name: string): string[] => [10, 11].map((hour) =>
  `dan-${name}-${hour}: ${name} at ${hour}, 'booked by dan', edits 0, 2026-11-30, `);

export const homeRows = (name: string): string[] => [booking(name, { id: `${name}-5`, hour: 13 })];

interface Details {
  readonly id?: string;
  readonly room?: string;
  readonly hour: number;
  readonly title?: string;
  readonly edits?: number;
}

const booking = (
  name: string,
  { id = `${name}-1`, room = name, hour, title = `booked by ${name}`, edits = 0 }: Details,
): string => `${id}: ${room} at ${hour}, '${title}', edits ${edits}, 2026-11-30, gil+hal`;

/**
 * What an author's store must contain before it connects to any server. `before` are the authors
 * who wrote to the same server earlier.
 */
export function storedContents(name: string, before: readonly string[]): Omit<Contents, 'replica'> {
  const first = before.length * COMMITS;
  const kinds = (author: string): string[] => [
    `${author} applied`, 'dan applied', 'dan applied',
    `${author} alternative`, `${author} rejected`, `${author} rejected`,
  ];
  return {
    team: {
      csn: first + COMMITS,
      places: [...before, name].flatMap(kinds).map((kind, i) => `${i + 1} ${kind}`).reverse(),
      committed: committedRows([...before, name]),
      shown: committedRows(before, [name]),
      pending: ['5 book saved', '6 retitle saved', '7 cancel saved'],
      conflicts: conflictsOf(name, first),
      receipts: [
        '1 book committed applied', '2 book committed alternative', '3 book committed rejected',
        '4 retitle committed rejected', '5 book saved applied', '6 retitle saved applied', '7 cancel saved applied',
      ],
    },
    home: {
      csn: 0, places: [], committed: [], shown: homeRows(name), pending: ['1 book saved'], conflicts: [],
      receipts: ['1 book saved applied'],
    },
  };
}

export const conflictsOf = (name: string, first: number): string[] => [
  `2 book ${name} at 10: alternative, place ${first + 4}`,
  `3 book ${name} at 11: rejected room-taken, place ${first + 5}`,
  `4 retitle ${name}-3: rejected dependency-review, place ${first + 6}`,
];
