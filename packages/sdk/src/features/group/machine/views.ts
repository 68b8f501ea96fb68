/**
 * Decides which view a device follows.
 *
 * 1. A device follows a view only if its own view is an ancestor of that one. So it never goes back
 *    to an outdated primary, whose commits would replace newer ones.
 * 2. If neither of two views descends from the other, the group is *split*. The device stays with
 *    its own view, and keeps the other one as a *rival*.
 * 3. A rival is forgotten only when the own view descends from it.
 */
import type { Signed } from '../../../protocol/index.js';
import { descends, readView, type SignedView } from './view.js';

/** Each rival needs a holder of the group's key who has acted alone, so there are few. */
export const RIVALS_MAX = 7;

/** A value: a device saves the next one before it acts on it. */
export interface Views {
  readonly own: SignedView;
  readonly rivals: readonly SignedView[];
}

/**
 * Returns the views after a device has met this one, or the same object if the view is no news.
 * The signature must have been checked.
 */
export function withView(views: Views, met: SignedView): Views {
  const { own, rivals } = views;
  const { view } = met;
  if (isKnown(views, met)) return views;
  const others = rivals.filter((rival) => !descends(view, rival.view));
  if (descends(view, own.view)) return { own: met, rivals: others };
  return others.length < RIVALS_MAX ? { own, rivals: [...others, met] } : views;
}

/** True if the device has this view or a later one. Such a view needs no check. */
export const isKnown = ({ own, rivals }: Views, { view }: SignedView): boolean =>
  [own, ...rivals].some((known) => known.view.id === view.id || descends(known.view, view));

/**
 * What a device saves, and tells its neighbours. The rivals travel, too, so that both primaries
 * hear of a split that only two members at the edge have seen.
 */
export const textsOf = ({ own, rivals }: Views): readonly Signed[] =>
  [own, ...rivals].map(({ signed }) => signed);

/** Reads what `textsOf` has returned on this device. Undefined: the list is empty. */
export function viewsOf(texts: readonly Signed[]): Views | undefined {
  const [own, ...rivals] = texts.map(readView);
  return own && { own, rivals };
}
