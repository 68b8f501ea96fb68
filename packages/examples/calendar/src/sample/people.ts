/** The sample people. Each has one colour: for the avatar, the pointer and the cursor. */
export const PEOPLE = {
  ann: { name: 'Ann', colour: '#2f74b5' },
  ben: { name: 'Ben', colour: '#b0561f' },
  cleo: { name: 'Cleo', colour: '#3a7d5e' },
} as const;

export type Who = keyof typeof PEOPLE;

/** The ids of the sample bookings begin with this. The demo's device.css knows it, too. */
export const WEEK_PREFIX = 'week-';
