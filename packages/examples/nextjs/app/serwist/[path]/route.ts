import { createSerwistRoute } from '@serwist/turbopack';

const route = createSerwistRoute({
  swSrc: 'lib/service-worker.js',
  useNativeEsbuild: true,
});

export const { generateStaticParams, GET } = route;
