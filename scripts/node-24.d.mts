/** Returns the path of Node 24, or undefined if there is none. */
export function findNode24(): string | undefined;
