/** The app of the other benchmarks, with presence. They must not load its code. */
import { unchecked } from '@oxbow/sdk/internal';
import { app as plain } from '../bench-app.js';

export const app = { ...plain, presence: unchecked<number>() };
