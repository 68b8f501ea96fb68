/** `@oxbow/sdk/pages`: opens the routes of a server-rendered app offline, and clears them. */
export { clearDevice, type ClearDeviceOptions } from '../features/pages/clear-device.js';
export { forgetPages, keepPages, loadPage } from '../features/pages/page-store.js';
