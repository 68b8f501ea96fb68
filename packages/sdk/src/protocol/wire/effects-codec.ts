/** Turns rows outside of a commit into text and back. A first page has no use for this. */
import { list } from '../data/check.js';
import * as limits from '../data/limits.js';
import type { Effect } from '../data/update.js';
import { effectText, parsed, readEffect } from './record-codec.js';

/** The text of single rows, each with its table and key. Errors: `bad-value`. */
export const encodeEffects = (effects: readonly Effect[]): string =>
  `[${effects.map(effectText).join(',')}]`;

/** Reads the text of `encodeEffects`. Errors: `bad-message`, `message-too-large`. */
export const decodeEffects = (string: string): readonly Effect[] =>
  parsed(string, 'effects', limits.frameCharsMax, (value) =>
    list(value, '', limits.effectsPerEntryMax, readEffect));
