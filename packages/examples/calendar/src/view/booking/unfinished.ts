/**
 * Keeps a form that the user has begun to fill in, so that it survives a reload of the tab. The
 * browser may discard a tab at any moment, and a new version of the page reloads it.
 */
import * as z from 'zod';
import { Every } from '../../shapes.js';
import { isZone } from '../../zone.js';
import type { OpenForm } from './open-form.js';
import { withStorage } from '../../stores/browser-storage.js';

const Slot = z.object({ room: z.string(), start: z.number(), end: z.number() });
const Kept = z.object({
  owner: z.string(),
  draft: z.object({
    bookingId: z.exactOptional(z.string()),
    because: z.exactOptional(z.string()),
    settles: z.exactOptional(z.string()),
    again: z.exactOptional(z.enum(['book', 'move'])),
    refusedId: z.exactOptional(z.string()),
    zone: z.exactOptional(z.string()),
    title: z.string(),
    notes: z.string(),
    isPrivate: z.exactOptional(z.boolean()),
    slot: Slot,
    wishes: z.array(Slot),
    invited: z.exactOptional(z.array(z.string())),
  }),
  form: z.object({
    zone: z.exactOptional(z.string()),
    title: z.string(),
    notes: z.string(),
    isPrivate: z.exactOptional(z.boolean()),
    slot: z.object({
      room: z.string(),
      date: z.string(),
      from: z.string(),
      to: z.string(),
      fromFold: z.exactOptional(z.literal(['first', 'second'])),
      toFold: z.exactOptional(z.literal(['first', 'second'])),
      allDay: z.exactOptional(z.string().refine(isZone)),
    }),
    wishes: z.array(
      z.object({
        key: z.string(),
        kind: z.exactOptional(z.enum(['room', 'time'])),
        room: z.string(),
        date: z.string(),
        from: z.string(),
      }),
    ),
    anyRoom: z.exactOptional(z.boolean()),
    invited: z.exactOptional(z.array(z.string())),
    repeat: z.exactOptional(z.object({
      every: Every,
      times: z.string(),
      until: z.string(),
    })),
  }),
});

const KEY = 'oxbow-calendar.form';

const attempt = <T>(use: (kept: Storage) => T): T | undefined =>
  withStorage(() => sessionStorage, use);

/**
 * `owner` names the space and the user, so that the next user of this tab does not see the form.
 */
export const keepUnfinished = (owner: string, unfinished: OpenForm): void =>
  attempt((store) => store.setItem(KEY, JSON.stringify({ owner, ...unfinished })));

export const forgetUnfinished = (): void => attempt((store) => store.removeItem(KEY));

export function keptUnfinished(owner: string): OpenForm | undefined {
  const text = attempt((store) => store.getItem(KEY)) ?? undefined;
  if (text === undefined) return undefined;
  const read = Kept.safeParse(jsonOf(text));
  return read.success && read.data.owner === owner ? read.data : undefined;
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The stored text was not written by this page. Start with an empty form.
    return undefined;
  }
}
