/** After a restore, the user reads about all lost changes once, and can send them again at once. */
import type { ListedNotice } from './gathered.js';

const HEADLINES_MAX = 5;

/** `lostIds` must be in the order of the changes, because later ones build on earlier ones. */
export function withLostWork(
  listed: readonly ListedNotice[], lostIds: readonly string[],
): readonly ListedNotice[] {
  const isLost = new Set(lostIds);
  const lost = listed.filter(({ id }) => isLost.has(id));
  const [newest] = lost;
  if (newest === undefined || lost.length === 1) return listed;
  const headlines = [...new Set(lost.map(({ notice }) => notice.headline))];
  const more = headlines.length > HEADLINES_MAX ? ', and more' : '';
  const notice = {
    ...newest.notice,
    headline: `${lost.length} of your changes were lost`,
    text: `${headlines.slice(0, HEADLINES_MAX).join('. ')}${more}. ${newest.notice.text}`,
    bookingId: undefined, seriesId: undefined, wanted: undefined, got: undefined,
  };
  return [{ id: 'lost-work', ids: lostIds, notice }, ...listed.filter(({ id }) => !isLost.has(id))];
}
