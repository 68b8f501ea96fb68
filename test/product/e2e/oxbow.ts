/** Runs the command `oxbow` from the sources. In the built package, bin/oxbow.js does this. */
import { runAndExit } from '../../../packages/server/src/cli/main.js';

await runAndExit(process.argv);
