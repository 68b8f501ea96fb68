/**
 * For `.ci/run`: prints the part of the tests that take turns, such as `2/8+text`. What belongs to
 * the part goes to standard error.
 */
import { pickPart } from './pick-part.js';
import { ALTERNATING_FILES, filesIn, inPart, ROTATING_FILES } from './rotation.js';
import { ALL_BUGS } from './sim/bugs/all.js';

const part = pickPart(process.cwd());
const name = [`${part.index}/${part.count}`, ...part.areas].join('+');
const bugs = inPart(ALL_BUGS, part).map((bug) => bug.name);
const files = filesIn(part);
const lines = [
  `The code picks part ${name} of the tests that take turns.`,
  `${bugs.length} of ${ALL_BUGS.length} planted bugs: ${bugs.join(', ')}`,
  `${files.length} of ${ROTATING_FILES.length + ALTERNATING_FILES.length} files: ${files.join(', ')}`,
  ...part.leftOut.map((area) => `The area '${area}' has changed too, but no time is left for it. Run .ci/run --full.`),
];
process.stderr.write(`${lines.join('\n')}\n`);
process.stdout.write(`${name}\n`);
