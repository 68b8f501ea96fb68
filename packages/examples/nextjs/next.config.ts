import { withSerwist } from '@serwist/turbopack';

export default withSerwist({
  cacheComponents: true,
  partialPrefetching: true,
  // This turns off the check for new versions of Next.js.
  experimental: { agentUpgrade: false },
});
