import { expect, test } from 'vitest';
import { ends, newSite } from './testing/files-site.js';

test('a backup that lacks the uploads succeeds only with --without-files', async () => {
  const { path, serve } = newSite();
  const { door, member } = await serve({ data: path('data') });
  const backUp = (code: number, name: string, ...flags: string[]) =>
    ends(code, 'backup', '--to', path(`${name}.backup`), ...door, ...flags);
  await backUp(0, 'before-the-upload');
  await (await member('team')).add('photo');

  expect(await backUp(2, 'forgotten')).toContain('the backup names 1 files');
  await ends(0, 'backup', 'verify', path('forgotten.backup'));
  expect(await backUp(0, 'chosen', '--without-files')).not.toContain('CAREFUL');
  expect(await backUp(0, 'whole', '--files', path('bytes'))).toContain('Files: 1 copied');
});
