// The site of the manual. scripts/site.mjs fills the folder `pages` from ../docs.
import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitepress';

const linksIn = (text, folder) => [...text.matchAll(/^(?:\| |- )\[(.*?)\]\(\.\/(.*?)\.md\)/gm)]
  .map(([, title, page]) => ({ text: title.replaceAll(/[`\\]/g, ''), link: `/${folder}${page}` }));
const read = (page) => readFileSync(new URL(`../pages/${page}.md`, import.meta.url), 'utf8');

/** The sidebar is the page with the contents. */
const manual = read('README').split(/^## /m).slice(1)
  .map((part) => ({ text: part.split('\n')[0], collapsed: false, items: linksIn(part, '') }));
const api = [{ text: 'API', link: '/api/README', items: linksIn(read('api/README'), 'api/') }];

export default defineConfig({
  title: 'Oxbow',
  description: 'Offline-first sync for web apps and Node, and the server it syncs to',
  base: process.env.SITE_BASE ?? '/',
  srcDir: 'pages',
  outDir: 'dist',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // test/e2e/site.long.test.ts follows all links. VitePress takes those to plain texts for dead.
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
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    nav: [
      { text: 'Quick start', link: '/quick-start' },
      { text: 'Manual', link: '/README' },
      { text: 'API', link: '/api/README', activeMatch: '^/api/' },
    ],
    sidebar: { '/api/': api, '/': manual },
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        miniSearch: {
          searchOptions: {
            boostDocument: (id, term, { title, titles }) => {
              // A name such as `openReplica` leads to its page. A plain word leads to the manual.
              if (/^[a-z]+[A-Z]/.test(title) && title.toLowerCase() === `${term}()`) return 10;
              if (/\/(api|source|internals|decisions)\//.test(id)) return 0.4;
              return titles.length === 0 ? 3 : 1;
            },
          },
        },
      },
    },
  },
});
