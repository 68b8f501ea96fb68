// Released programs, and the copies that people have made of the starter and of `deploy`, name pages
// of the manual by paths that they no longer have. The packages and the site lead from each such
// path to its subject, so that the folder `docs` itself needs no forwarding pages.
import { posix } from 'node:path';

/**
 * Both paths are relative to `docs`.
 * @type {Readonly<Record<string, string>>}
 */
export const MOVED_PAGES = {
  'app.md': 'build/app.md',
  'browsers.md': 'reference/platforms.md#supported-browsers',
  'calls.md': 'backend/calls.md',
  'capacity.md': 'operate/capacity.md',
  'cluster.md': 'operate/cluster.md',
  'common-mistakes.md': 'start/common-mistakes.md',
  'deploy.md': 'operate/deploy.md',
  'erasing.md': 'operate/erasing.md',
  'fast-changes.md': 'features/fast-changes.md',
  'files-server.md': 'operate/files-server.md',
  'guests.md': 'features/guests.md',
  'installing.md': 'start/installing.md',
  'metrics.md': 'reference/metrics.md',
  'networks.md': 'operate/networks.md',
  'partitions.md': 'operate/cluster.md#sharding-with-partitions',
  'postgres.md': 'operate/postgres.md',
  'presence.md': 'features/presence.md',
  'production-checklist.md': 'operate/production-checklist.md',
  'quick-start.md': 'start/quick-start.md',
  'recovery.md': 'previews/recovery.md',
  'reference/client.md': 'reference/live-queries.md#watch-the-rows-that-change',
  'secrets.md': 'operate/secrets.md',
  'server.md': 'operate/server.md',
  'starter.md': 'start/starter.md',
  'tutorial.md': 'start/tutorial.md',
  'upgrades.md': 'build/upgrades.md',
};

/** @param {string} path An old path. */
const linkFrom = (path) => posix.relative(posix.dirname(path), MOVED_PAGES[path]);

/**
 * The text of the page that a package has at an old path.
 * @param {string} path
 */
export const forwardingPage = (path) =>
  `# This page has moved\n\nIt is now at [${MOVED_PAGES[path]}](${linkFrom(path)}).\n`;

/**
 * The same for the site. The script keeps the anchor, which a refresh would drop.
 * @param {string} path
 */
export function redirectingPage(path) {
  const [page, anchor] = linkFrom(path).replace('.md', '.html').split('#');
  const hash = anchor === undefined ? '' : `#${anchor}`;
  return `<!doctype html>
<meta charset="utf-8">
<title>This page has moved</title>
<script>location.replace('${page}' + (${hash === '' ? 'location.hash' : `'${hash}'`}));</script>
<a href="${page}${hash}">This page has moved.</a>
`;
}
