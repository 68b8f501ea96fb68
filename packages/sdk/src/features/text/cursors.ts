/**
 * The cursors of a text, through presence. A cursor travels as one string with two anchors and the
 * name of the text. So the app's schema of presence needs only `cursor: z.string().optional()`.
 */
import type { PresenceEntry } from '../../api/presence.js';

/** The selection of another tab. It is empty if both positions are equal. */
export interface TextCursor {
  /** The `id` of the tab's entry in `presence.others`. */
  readonly id: string;
  readonly name: string;
  readonly color: string;
  readonly anchor: number;
  readonly head: number;
}

/** How cursors are shared through presence. `V` is the type of the app's presence value. */
export interface CursorOptions<V> {
  /** Puts the cursor into this tab's value. Default: `space.presence.set({ cursor })`. */
  readonly show?: (cursor: string | undefined) => void;
  /** Finds it in the value of another tab. Default: `value.cursor`. */
  readonly read?: (value: V) => string | undefined;
  /** Default: the id of the user, and a colour that depends on it. */
  readonly look?: (entry: PresenceEntry<V>) => { readonly name?: string; readonly color?: string };
}

export interface CursorParts extends Required<CursorOptions<unknown>> {
  /** Tells this text from the others of the space. */
  readonly text: string;
  others(): readonly PresenceEntry<unknown>[];
  subscribe(fn: () => void): () => void;
}

interface Anchored {
  readonly isOpen: boolean;
  anchorAt(position: number): string;
  positionOf(anchor: string): number | undefined;
}

type Anchors = readonly [anchor: string, head: string];

export class Cursors {
  readonly #text: Anchored;
  readonly #parts: CursorParts | undefined;
  readonly #stop: (() => void) | undefined;
  #own: string | undefined;
  #shown: string | undefined;
  /**
   * Presence may be faster than the edit whose character it names. Then the former cursor stays.
   */
  #known = new Map<string, Anchors>();

  constructor(text: Anchored, parts: CursorParts | undefined, moved: () => void) {
    this.#text = text;
    this.#parts = parts;
    this.#stop = parts?.subscribe(moved);
  }

  select(selection: { readonly anchor: number; readonly head: number } | undefined): void {
    this.#own = selection && this.#parts && [selection.anchor, selection.head]
      .map((position) => this.#text.anchorAt(position)).concat(this.#parts.text).join(' ');
  }

  show(): void {
    if (this.#own === this.#shown || !this.#text.isOpen) return;
    this.#parts?.show(this.#shown = this.#own);
  }

  others(): TextCursor[] {
    const parts = this.#parts;
    const known = this.#known;
    this.#known = new Map();
    if (parts === undefined || !this.#text.isOpen) return [];
    return parts.others().flatMap((entry) => {
      const [first = '', second = '', ...text] = String(parts.read(entry.value)).split(' ');
      if (text.join(' ') !== parts.text) return [];
      for (const anchors of [[first, second] as const, known.get(entry.id)]) {
        const [anchor, head] = anchors?.map((one) => this.#text.positionOf(one)) ?? [];
        if (anchors === undefined || anchor === undefined || head === undefined) continue;
        this.#known.set(entry.id, anchors);
        const { name = entry.user ?? '', color = '' } = parts.look(entry);
        // The colour may come from another user, and goes into a style.
        const safe = /^(#?\w+|(rgb|hsl|oklch)\([\w,.% ]+\))$/.test(color) ? color : colorOf(name);
        return { id: entry.id, name, color: safe, anchor, head };
      }
      return [];
    });
  }

  close(): void {
    this.#stop?.();
    this.select(undefined);
    this.show();
  }
}

/** Dark enough for white letters. */
function colorOf(name: string): string {
  let hue = 0;
  for (const char of name) hue = (hue * 131 + char.charCodeAt(0) * 47) % 360;
  return `hsl(${hue} 70% 30%)`;
}
