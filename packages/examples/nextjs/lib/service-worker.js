import { loadPage } from '@oxbow/sdk/pages';
import { NavigationRoute, Serwist } from 'serwist';

const serwist = new Serwist({
  precacheEntries: self.__SW_MANIFEST,
  skipWaiting: true,
  clientsClaim: true,
});
serwist.registerRoute(new NavigationRoute(({ request }) => loadPage(request)));
serwist.addEventListeners();
