import { describe, expect, it } from 'vitest';
import { linkWith, pageFor, spaceIn, textIn } from './nearby-link.js';

const PAGE = 'https://rooms.example/calendar/';
const TEXT = 'o name pass+word print 192.168.1.2!4100';

describe('the link for a device nearby', () => {
  it('names the space, whatever the address of the page says', () => {
    for (const rest of ['', '?app', '?space=other&inspect', '#near=a,old']) {
      expect(linkWith('o x', 'kiln', PAGE + rest)).toBe(`${PAGE}?space=kiln#near=o,x`);
    }
  });

  it('keeps the server, and gives back its text and its space', () => {
    const space = 'R&D, #near=ü';
    const link = linkWith(TEXT, space, `${PAGE}?server=ws://a/sync,ws://b/sync`);
    expect(new URL(link).searchParams.get('server')).toBe('ws://a/sync,ws://b/sync');
    expect([textIn(` ${link}\n`), spaceIn(` ${link}\n`)]).toEqual([TEXT, space]);
  });

  it('of another calendar says whether that has a server, but names no other site or server', () => {
    const ofGroup = 'https://other.example/?group=Club&server=ws://other/sync&space=cal-1#near=g,x';
    expect(pageFor(ofGroup, `${PAGE}?space=kiln`)).toBe(`${PAGE}?space=kiln&group=Club`);
    expect(pageFor(`${PAGE}?space=kiln#near=o,x`, `${PAGE}?group=Club`)).toBe(PAGE);
  });

  it('may be a bare text, or name no space, as in the released calendar', () => {
    const near = '#near=o,name,pass+word,print,192.168.1.2!4100';
    for (const read of [TEXT, near, PAGE + near, `${PAGE}?app${near}`]) {
      expect([textIn(read), spaceIn(read)]).toEqual([TEXT, undefined]);
    }
  });
});
