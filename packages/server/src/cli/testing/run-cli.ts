/** Runs the command from the sources, as a separate process. */
import { runAndExit } from '../main.js';

await runAndExit(process.argv);
