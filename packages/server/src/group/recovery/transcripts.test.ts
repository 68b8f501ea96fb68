import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { play } from '../testing/recovery-transcript.js';
import { VERDICTS } from './turn-rules.js';

const folder = new URL('./transcripts/', import.meta.url);
const files = readdirSync(folder).filter((name) => name.endsWith('.txt')).sort();
const read = (file: string): string => readFileSync(new URL(file, folder), 'utf8');

// To write the transcripts anew after a change of the rules, run this file with TRANSCRIPTS=write.
const isWriting = process.env.TRANSCRIPTS === 'write';

describe('a recovering leader', () => {
  it.each(files)('decides as in %s', (file) => {
    const played = play(read(file));
    if (isWriting) writeFileSync(new URL(file, folder), played);
    else expect(played).toBe(read(file));
  });

  it('has a transcript and a row in the internals for each of its reasons', () => {
    const transcripts = files.map(read).join('\n');
    const page = read('../../../../../../docs/internals/identity.md');
    const reasons = Object.entries(VERDICTS);
    expect(reasons.filter(([reason, verdict]) => !transcripts.includes(`: ${verdict} (${reason})`))).toEqual([]);
    expect(reasons.filter(([reason, verdict]) => !page.includes(`| \`${reason}\` | ${verdict} |`))).toEqual([]);
  });
});
