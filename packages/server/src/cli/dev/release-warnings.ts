/**
 * Warns of the changes that `oxbow check` would refuse. In a project without `oxbow-app.json`, the
 * app is compared with what was served last. That is noted in the data folder, because the app may
 * also change while no dev server runs.
 */
import { join } from 'node:path';
import { errorMessage, type AppDefinition } from '@oxbow/sdk/internal';
import { RELEASE_NOTE } from '../../drivers/disk/release-note.js';
import { compareReleases } from '../../releases/compare.js';
import { findingText } from '../../releases/finding.js';
import { readRelease, RELEASE_FILE, writeRelease } from '../../releases/release-file.js';
import { describeRelease, isAccepted, type Release } from '../../releases/release.js';

/** Notes the app as served. A file that can't be read gives a warning, too. */
export function releaseWarnings(app: AppDefinition, data: string): readonly string[] {
  const warnings: string[] = [];
  const read = (path: string): Release | undefined => {
    try {
      const found = readRelease(path);
      return found?.name === app.name ? found : undefined;
    } catch (error) {
      warnings.push(errorMessage(error));
      return undefined;
    }
  };
  const { release } = describeRelease(app);
  const note = join(data, RELEASE_NOTE);
  const last = read(RELEASE_FILE) ?? read(note) ?? release;
  writeRelease(note, release);
  const findings = compareReleases(last, release)
    .filter((finding) => !isAccepted(finding, last, release))
    .map((finding) => `if version ${last.version} is already deployed, this change is unsafe:\n${findingText(finding)}`);
  return [...warnings, ...findings];
}
