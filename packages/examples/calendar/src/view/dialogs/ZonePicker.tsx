/** Lets the user choose the time zone of the calendar. The default is the zone of the device. */
import { deviceZone, placeOf, zoneNames, type ShownZone } from '../../stores/shown-zone.js';
import { useClock } from '../basics/useClock.js';

/** Groups the zones by region, such as "Europe". */
function regions(names: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (const name of names) {
    const region = name.includes('/') ? name.slice(0, name.indexOf('/')) : 'Other';
    found.set(region, [...(found.get(region) ?? []), name]);
  }
  return found;
}

const townOf = (name: string): string =>
  name.includes('/') ? name.slice(name.indexOf('/') + 1).replaceAll('_', ' ') : name;

/** The options of a `<select>`: all zones that the browser knows, and those in `more`. */
export function ZoneOptions({ more = [] }: { readonly more?: readonly string[] }) {
  return [...regions(zoneNames(more))].map(([region, inside]) => (
    <optgroup key={region} label={region}>
      {inside.map((name) => (
        <option key={name} value={name}>
          {townOf(name)}
        </option>
      ))}
    </optgroup>
  ));
}

export function ZonePicker({ zone, now }: { readonly zone: ShownZone; readonly now: number }) {
  const clock = useClock();
  return (
    <section aria-labelledby="zone-heading" className="zone">
      <header className="side-head">
        <h2 id="zone-heading">Time zone</h2>
        <span className="hint" data-testid="zone-now">
          {clock.zoneText(now)}, {clock.timeText(now)}
        </span>
      </header>
      <select
        aria-labelledby="zone-heading"
        value={zone.chosen ?? ''}
        data-testid="zone"
        onChange={(e) => zone.choose(e.target.value === '' ? undefined : e.target.value)}
      >
        <option value="">Automatic ({placeOf(deviceZone())})</option>
        <ZoneOptions more={zone.chosen === undefined ? [] : [zone.chosen]} />
      </select>
    </section>
  );
}
