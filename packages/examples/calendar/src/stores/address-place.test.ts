import { expect, it } from 'vitest';
import { placeIn, sharedAddress, withPlace } from './address-place.js';

const PAGE = 'https://rooms.example/?space=team';

it('a shared address names the calendar and the days, and nothing about this device', () => {
  const place = { view: 'week', date: '2031-05-14' } as const;
  const { href } = sharedAddress(`${PAGE}&app&inspect&view=day#near=abc`, place);
  expect([href, placeIn(href)]).toEqual([`${PAGE}&view=week&date=2031-05-14`, place]);
  expect(withPlace(href, {}).href).toBe(PAGE);
});

it.each(['', 'soon', '2031-02-30', '0031-05-14', '9999-12-31'])('the date "%s" in an address is ignored', (date) => {
  expect(placeIn(`${PAGE}&view=month&date=${date}`)).toEqual({ view: 'month' });
  expect(placeIn(`${PAGE}&view=year&date=${date}`)).toEqual({});
});
