import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PAGE, README, readmeWithHeadlines, withHeadlines } from './headlines.js';
import { pageOf, PAGES, TABLES, withTables } from './server-docs.js';

test('a benchmark of servers replaces its own table, and marks the figures that it lacks', () => {
  const page = 'Before.\n<!-- bench fan-out -->\nold\n<!-- end -->\nAfter.\n<!-- end -->\n';
  const figures = { 'oxbow.fan_out_ms': 30, 'ws.fan_out_ms': 20, 'oxbow.fan_out_us_per_reader': 9 };
  const written = withTables(page, 'fan-out', figures, 'Today.');
  expect(written).toContain('| until the last reader has the commit, ms | 30.0 | 20.0 | 1.5 |');
  expect(written).toContain('| main thread for each reader, µs | 9 | – | – |');
  expect(written).toMatch(/^Before\.\n<!-- bench fan-out -->\n\n\|[^]*Today\.\n\n<!-- end -->\nAfter\./);
  expect(withTables(written, 'fan-out', figures, 'Today.')).toBe(written);
});

test('the manual has one place for the tables of each benchmark of servers', () => {
  const places = PAGES.map((page) => readFileSync(page, 'utf8')).join('')
    .matchAll(/<!-- bench (\S+) -->[^<]*<!-- end -->/g);
  expect([...places].map(([, name]) => name).sort()).toEqual(Object.keys(TABLES).sort());
  expect(pageOf('large')).toBe(PAGE);
  expect(pageOf('locks').pathname).toMatch(/benchmarks\/backends.md$/);
});

test('the headline ratios of docs/reference/benchmarks.md are those of its tables', () => {
  const page = readFileSync(PAGE, 'utf8');
  const [headlines] = page.split('<!-- end -->');
  expect(headlines).not.toContain('–');
  expect(withHeadlines(page)).toBe(page);
  const slower = withHeadlines(page.replace(/(Cold open, all 10,000, ms \| )[^|]*/, '$1 99,000 '));
  expect(slower.split('<!-- end -->')[0]).not.toBe(headlines);
});

test('the ratios of the README follow the tables, and change columns when Oxbow falls behind', () => {
  const [readme, page] = [readFileSync(README, 'utf8'), readFileSync(PAGE, 'utf8')];
  expect(readmeWithHeadlines(readme, page)).toBe(readme);
  const slower = page.replace(/(Cold open, all 10,000, ms \| )[^|]*/, '$1 99,000 ');
  expect(readmeWithHeadlines(readme, slower)).toMatch(/10,000 stored rows\S+ \| +\| +\| \S+ × Replicache/);
});

test('a time within the noise is level, but a weight with the same ratio is not', () => {
  const summary = withHeadlines(`<!-- headlines --><!-- end -->
## Sync servers
| | Oxbow | Zero | Hocuspocus |
| their memory | 120 | 150 | 100 |
| weight of the client | 120 | 150 | 100 |

`);
  expect(summary).toContain('server](#sync-servers) |  | 0.8 × Zero, 1.2 × Hocuspocus |  |');
  expect(summary).toContain('client](#sync-servers) | 0.8 × Zero |  | 1.2 × Hocuspocus |');
});

test('a headline gives the ratios of its row, which can be in a later table', () => {
  const summary = withHeadlines(`<!-- headlines --><!-- end -->
## Sync servers
| | Oxbow | Zero | Hocuspocus |
| the median with only 100 clients | 9 | 90 | 1 |

## A large space
| longest task, ms | Oxbow | Dexie | Replicache |
| cold open | 1 | 1 | 1 |

| elapsed time, ms | Oxbow | Dexie | Replicache |
| cold open | 800 | 100 | 400 |

`);
  expect(summary).toMatch(/\| 0.1 × Zero \| +\| 9 × Hocuspocus/);
  expect(summary).toMatch(/\| 2 × Replicache, 8 × Dexie \|/);
});
