// The site of the manual. scripts/site.mjs fills the folder `pages` from ../docs.
import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitepress';
import { miniSearch } from './search.mjs';

const linksIn = (text, folder) => [...text.matchAll(/^(?:\| |- )\[(.*?)\]\(\.\/(.*?)\.md\)/gm)]
  .map(([, title, page]) => ({ text: title.replaceAll(/[`\\]/g, ''), link: `/${folder}${page}` }));
const read = (page) => readFileSync(new URL(`../pages/${page}.md`, import.meta.url), 'utf8');

/** The parts of the manual that a newcomer doesn't need yet. */
const COLLAPSED = [
  'Choose your framework', 'Connect your backend', 'Run a server', 'Previews', 'Examples', 'Reference',
  'Reference for operators', 'Contribute',
];

/** The sidebar is made from the page with the contents. */
const manual = read('README').split(/^## /m).slice(1).map((part) => {
  const [text] = part.split('\n');
  return { text, collapsed: COLLAPSED.includes(text), items: linksIn(part, '') };
});
const internals = [
  { text: 'Internals', link: '/internals/README', items: linksIn(read('internals/README'), 'internals/') },
];
const api = [{ text: 'API', link: '/api/README', items: linksIn(read('api/README'), 'api/') }];

export default defineConfig({
  title: 'Oxbow',
  description: 'Offline-first sync for web apps and Node, and the server it syncs to',
  base: process.env.SITE_BASE ?? '/',
  srcDir: 'pages',
  outDir: 'dist',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // test/product/e2e/site.long.test.ts follows all links. VitePress takes those to plain texts for dead.
  ignoreDeadLinks: [/\.txt$/],
  markdown: {
    // The anchors of GitHub, so that links work in the repository, too.
    anchor: { slugify: (title) => title.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-') },
    // Braces and double braces in the pages are text.
    attrs: { disable: true },
    config: (markdown) => {
      const { code_inline: inline } = markdown.renderer.rules;
      markdown.renderer.rules.code_inline = (...given) => inline(...given).replace('<code', '<code v-pre');
    },
  },
  transformPageData: ({ relativePath, frontmatter }) => {
    if (/^api\/(?!README)/.test(relativePath)) Object.assign(frontmatter, { pageClass: 'api', outline: 2 });
  },
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    nav: [
      { text: 'Quick start', link: '/start/quick-start' },
      { text: 'Tutorial', link: '/start/tutorial' },
      { text: 'Manual', link: '/README' },
      { text: 'API', link: '/api/README', activeMatch: '^/api/' },
    ],
    sidebar: { '/api/': api, '/internals/': internals, '/': manual },
    outline: [2, 3],
    search: { provider: 'local', options: { miniSearch } },
  },
});
