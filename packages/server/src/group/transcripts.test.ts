import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { play } from './testing/transcript.js';

const folder = new URL('./transcripts/', import.meta.url);

// To write the transcripts anew after a change of the server's behaviour, run: TRANSCRIPTS=write
// npx vitest run packages/server/src/group/transcripts.test.ts
const isWriting = process.env.TRANSCRIPTS === 'write';

describe('a server sends the same messages as in the example transcript', () => {
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.txt')).sort()) {
    it(file.replace('.txt', '').replaceAll('-', ' '), () => {
      const path = new URL(file, folder);
      const written = readFileSync(path, 'utf8');
      const played = play(written);
      if (isWriting) writeFileSync(path, played);
      else expect(played).toBe(written);
    });
  }
});
