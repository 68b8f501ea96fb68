/**
 * Writes the rules of a time zone as a VTIMEZONE. It lists each clock change of the needed years,
 * as the platform knows them. We write no endless rules ("last Sunday of March"): the platform does
 * not provide them, and they become wrong whenever a country changes its law.
 */
import ICAL from 'ical.js';
import { changesIn, offsetAt, wallOfUtc, type Change } from '../zone.js';

/** The offset from UTC as text, such as "+0530". */
function offsetText(ms: number): string {
  const two = (n: number): string => String(n).padStart(2, '0');
  const seconds = Math.abs(ms / 1000);
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const [hours = 0, minutes = 0, rest = 0] = parts;
  return `${ms < 0 ? '-' : '+'}${two(hours)}${two(minutes)}${rest === 0 ? '' : two(rest)}`;
}

/** One clock change. It is given in the local time that was valid before the change. */
function observance({ at, before, after }: Change): ICAL.Component {
  const part = new ICAL.Component(after > before ? 'daylight' : 'standard');
  const start = new ICAL.Time(wallOfUtc(at + before), ICAL.Timezone.localTimezone);
  part.addPropertyWithValue('dtstart', start);
  part.addPropertyWithValue('tzoffsetfrom', ICAL.UtcOffset.fromString(colon(before)));
  part.addPropertyWithValue('tzoffsetto', ICAL.UtcOffset.fromString(colon(after)));
  return part;
}

/** The offset with colons, such as "+05:30". The library reads only this form. */
const colon = (ms: number): string =>
  offsetText(ms).replace(/^(...)(..)(..)?$/, (_, h: string, m: string, s?: string) =>
    [h, m, ...(s === undefined ? [] : [s])].join(':'));

/**
 * The clock changes in the years of the given instants (ms), and in one year before and after each.
 */
export function zoneRules(zone: string, instants: readonly number[]): ICAL.Component {
  const rules = new ICAL.Component('vtimezone');
  rules.addPropertyWithValue('tzid', zone);
  const near = instants.map((ms) => new Date(ms).getUTCFullYear())
    .flatMap((year) => [year - 1, year, year + 1]);
  const years = new Set(near.sort((a, b) => a - b));
  for (const year of years) {
    const since = Math.max(0, Date.UTC(year, 0));
    const offset = offsetAt(since, zone);
    // Earlier clock changes are left out, so begin with the offset that is valid in January.
    const first = years.has(year - 1) ? [] : [{ at: since, before: offset, after: offset }];
    for (const change of [...first, ...changesIn(zone, since, Date.UTC(year + 1, 0))])
      rules.addSubcomponent(observance(change));
  }
  return rules;
}
