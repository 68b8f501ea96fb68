/**
 * The service worker keeps the files of the page, so that it loads offline. A new build takes over
 * when all tabs of the old one are closed.
 */
import { precacheAndRoute } from 'workbox-precaching';

declare const KEPT_FILES: { url: string; revision: string }[];

precacheAndRoute(KEPT_FILES);
