/**
 * What a reader of the guides for Nuxt and React Router has already: an empty project with a login.
 * Everything that concerns Oxbow comes from the manual.
 */
import { filesOf, type SHORT_GUIDES } from './guide.js';

const packageOf = (scripts: object, dependencies: object): string =>
  JSON.stringify({ private: true, type: 'module', scripts, dependencies: { typescript: '^7', '@types/node': '^26', ...dependencies } });

const NUXT = {
  'package.json': packageOf({ dev: 'nuxt dev', build: 'nuxt build', check: 'nuxt typecheck' }, {
    nuxt: '4.8.0', 'vue-tsc': '^3', typescript: '^6',
  }),
  'tsconfig.json': JSON.stringify({
    files: [], references: ['app', 'server', 'shared', 'node'].map((part) => ({ path: `./.nuxt/tsconfig.${part}.json` })),
  }),
  '.nuxtrc': 'telemetry.enabled=false\ndevtools.enabled=false\n',
  'app/app.vue': '<template><div><NuxtPage /><NuxtLink to="/account">Account</NuxtLink></div></template>',
  'app/pages/login.vue': '<script setup lang="ts">useForgetPages();</script><template><p>Log in</p></template>',
  'app/pages/account.vue': '<template><NuxtLink to="/todos">All todos</NuxtLink></template>',
  'server/utils/auth.ts': "export const currentUser = (event: Parameters<typeof getCookie>[0]) => getCookie(event, 'user');",
  'server/routes/logout.post.ts': `export default defineEventHandler((event) => {
    deleteCookie(event, 'user');
    return sendRedirect(event, '/login', 303);
  });`,
  'shared/app.ts': filesOf('nextjs').get('lib/app.ts'),
};

const REACT_ROUTER = {
  'package.json': packageOf({ dev: 'react-router dev', build: 'react-router build', check: 'react-router typegen && tsc' }, {
    'react-router': '8.5.5', '@react-router/dev': '8.5.5', '@react-router/node': '8.5.5', '@react-router/serve': '8.5.5',
    react: '^19', 'react-dom': '^19', '@types/react': '^19', isbot: '^5', vite: '^8',
  }),
  'tsconfig.json': JSON.stringify({
    include: ['*.ts', 'app', '.react-router/types/**/*'],
    compilerOptions: {
      strict: true, noEmit: true, skipLibCheck: true, module: 'preserve', jsx: 'react-jsx',
      types: ['node', 'vite/client'], rootDirs: ['.', '.react-router/types'],
    },
  }),
  'app/root.tsx': `import { Link, Outlet, Scripts } from 'react-router';
    export default function Root() {
      return <html><head><meta charSet="utf-8" /></head><body><Outlet /><Link to="/account">Account</Link><Scripts /></body></html>;
    }`,
  'app/routes/login.tsx': `import { useForgetPages } from '../lib/forget-pages';
    export default function Login() {
      useForgetPages();
      return <p>Log in</p>;
    }`,
  'app/routes/account.tsx': `import { Link } from 'react-router';
    export default function Account() {
      return <Link to="/todos">All todos</Link>;
    }`,
  'app/routes/logout.ts': `import { redirect } from 'react-router';
    export const action = () => redirect('/login', { headers: { 'set-cookie': 'user=; Max-Age=0' } });`,
  'app/lib/auth.server.ts': "export const currentUser = ({ headers }: Request) => headers.get('cookie')?.match(/user=([a-z]+)/)?.[1];",
  'app/lib/app.ts': filesOf('nextjs').get('lib/app.ts'),
};

/** The files of the project after its owner has followed the guide. */
export const followedProject = (guide: typeof SHORT_GUIDES[number]) =>
  [...Object.entries(guide === 'nuxt' ? NUXT : REACT_ROUTER), ...filesOf('offline-pages'), ...filesOf(guide)]
    .map(([file, text]) => [file, file === 'app/routes.ts' ? text?.replace('[', "[route('account', 'routes/account.tsx'),") : text] as const);
