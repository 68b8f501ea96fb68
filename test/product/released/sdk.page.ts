/**
 * A page that only offers the SDK and the app. Each release stores it as `page.js`, so later tests
 * can let that release do in a browser whatever they need.
 */
import * as sdk from '@oxbow/sdk';
import { app } from './app.js';

const oxbow = { ...sdk, app };

export type PageSdk = typeof oxbow;

Object.assign(globalThis, { oxbow });
