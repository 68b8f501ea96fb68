/**
 * The rights to a space. With `w`, a user reads nothing there. They can only write through
 * mutations that they call in another space.
 */
export type Right = 'none' | 'r' | 'w' | 'rw';

export const includesRead = (right: Right): boolean => right === 'r' || right === 'rw';
export const includesWrite = (right: Right): boolean => right === 'w' || right === 'rw';
