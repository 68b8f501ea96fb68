/** The limits of presence. They are apart from the others, because few pages load them. */

/** The text of one tab's value. */
export const valueCharsMax = 1_024;
/** A list has so many entries at most, and the number of the others. */
export const listedMax = 256;
/** A list keeps the entries of a lost connection for so long, because they usually come back. */
export const graceMs = 2_000;

/** Each side sends the changes of this time together. */
export const batchMs = 50;
/** A client repeats its values so often. That mends what a lost frame has left wrong. */
export const repeatMs = 10_000;
/** A listener that has not acknowledged this much gets no changes, and later a whole list. */
export const windowChars = 64 * 1_024;
export const ackEveryChars = windowChars / 4;
/** How much one list may send per millisecond. A list with many listeners sends less often. */
export const sentCharsPerMs = 50_000;
/** Sending a frame costs about as much as this many more chars in it. */
export const frameCostChars = 1_000;

/** The frames of one client and space in `repeatMs`. The SDK sends a fifth of them at most. */
export const framesMax = 5 * repeatMs / batchMs;
/** The entries of one connection, and of all clients of a node, in all spaces. */
export const linkCharsMax = 512 * 1_024;
export const nodeCharsMax = 64 * 1_024 * 1_024;
/** An entry takes about this much memory besides its value. */
export const entryCostChars = 256;

/** Between peers, an author signs at most once in this time. */
export const signedEveryMs = 200;
/** The signed entries of one author in `repeatMs`. An honest one makes a quarter of them. */
export const signedMax = 4 * repeatMs / signedEveryMs;
/** Peers drop an entry that its author has not repeated for this long. */
export const signedLifeMs = 3 * repeatMs;
/** The authors that a peer remembers in one space. */
export const authorsMax = 4 * listedMax;
