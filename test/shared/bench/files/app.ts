/** The app of the benchmarks, with files. */
import { app } from '../bench-app.js';

export default { ...app, files: {} };
