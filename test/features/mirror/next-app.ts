/** The next version of the shop, for a server that is updated. */
import { appOf } from './app.js';

export default appOf(2);
