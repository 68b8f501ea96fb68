/**
 * Passes the colour of a room or person to the stylesheet, which mixes lighter and darker tones
 * from it.
 */
import type { CSSProperties } from 'react';

// reason: React's type does not know custom properties, but the DOM accepts them.
export const roomColour = (colour: string): CSSProperties =>
  ({ '--room': colour }) as CSSProperties;
