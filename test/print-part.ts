/** Prints which of the tests that take turns belong to a part, such as `2/4`. For `.ci/run`. */
import { ALTERNATING_FILES, filesIn, inPart, partOf, ROTATING_FILES } from './rotation.js';
import { ALL_BUGS } from './sim/bugs/all.js';

const part = partOf(process.argv[2] ?? '');
if (part === undefined) throw new Error('Name a part, such as 2/4.');
const bugs = inPart(ALL_BUGS, part).map(({ name }) => name);
const files = filesIn(part);
process.stdout.write(`${bugs.length} of ${ALL_BUGS.length} planted bugs: ${bugs.join(', ')}\n`);
process.stdout.write(`${files.length} of ${ROTATING_FILES.length + ALTERNATING_FILES.length} files: ${files.join(', ')}\n`);
