/**
 * Returns the text of docs/errors.md. It is made from the table of all error codes, and `npm run
 * docs` writes it.
 */
import {
  errors, outcomes, rejections, type CodeGroup,
} from './error-codes.js';
import { wrapped } from './wrapped.js';

export const errorsPage = (): string => `# Error codes

Every \`OxbowError\` has a \`code\` that stays the same in later versions. This page lists all codes,
grouped by where you meet them. Search it for the code that you have.

"Reported" means that the code goes to \`onReport\`, or to the console if the app does not set it.
A cure of "Nothing" means that Oxbow deals with it by itself.

${[...errors, outcomes, rejections].map(section).join('\n\n')}

<!-- Written by \`npm run docs\` from test/docs/error-codes.ts. Change it there. -->
`;

const section = ({ title, intro, codes }: CodeGroup): string => `## ${title}

${wrapped(intro)}

| code | meaning | cure |
| --- | --- | --- |
${Object.entries(codes).map(([code, texts]) => `| \`${code}\` | ${texts.join(' | ')} |`).join('\n')}`;
