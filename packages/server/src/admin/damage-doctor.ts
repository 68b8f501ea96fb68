/** What `oxbow cluster doctor` says about damaged data, and about releases of the app. */
import { RELEASE_PROBLEMS, type Damage, type NodeDamage } from '../group/parts/damage-list.js';
import type { Finding } from './finding.js';

const NAMED_MAX = 5;

const CURE_ON_DISK = 'Backups of the running node fail, and it will refuse its next start. ' +
  'See docs/operate/cluster.md, "A damaged state without other nodes".';
const CURE_IN_DATABASE = 'Mend the rows, or restore a backup. See docs/operate/postgres.md, "Damaged data".';

/** `running`: the names of the nodes that are up. Other findings tell of those that are down. */
export function diagnoseDamage(
  nodes: readonly NodeDamage[], running: readonly string[], isOnDatabase: boolean,
): readonly Finding[] {
  return nodes.flatMap(({ node, found }) => {
    if (found === undefined) return running.includes(node) ? [unanswered(node)] : [];
    const [spaces, commits] = [namesOf(found, 'space'), namesOf(found, 'commit')];
    const findings: Finding[] = [];
    if (spaces !== undefined) {
      const message = `'${node}' has found damaged data in ${spaces}, which clients cannot open. ` +
        (isOnDatabase ? CURE_IN_DATABASE : CURE_ON_DISK);
      findings.push({ level: 'error', code: 'space-damaged', message });
    }
    if (commits !== undefined) {
      const message = `'${node}' has found damaged commits in ${commits}. No row is lost, and clients get all rows instead. ` +
        `Check the disk and the memory of ${isOnDatabase ? 'the database' : 'this machine'}, and make a backup.`;
      findings.push({ level: 'error', code: 'commit-damaged', message });
    }
    const setBack = namesOf(found, 'set-back');
    if (setBack !== undefined) {
      const message = `Devices have commits of ${setBack} that '${node}' lacks, so the server seems to run on older or empty data, ` +
        'as after a disk snapshot or with a missing volume. These devices keep their rows and wait. Either bring back the right data, ' +
        `or accept the present data with \`oxbow accept --recover ${isOnDatabase ? '--engine URL' : '--data FOLDER'}\`. ` +
        'See docs/operate/backup.md, "The server has gone back".';
      findings.push({ level: 'error', code: 'data-set-back', message });
    }
    for (const [code, problem] of Object.entries(RELEASE_PROBLEMS)) {
      const names = namesOf(found, code);
      if (names === undefined) continue;
      const message = `'${node}' has had a problem with ${names} in the last hour. ${problem} See docs/build/upgrades.md.`;
      findings.push({ level: 'warning', code, message });
    }
    return findings;
  });
}

function unanswered(node: string): Finding {
  const message = `'${node}' has not said whether it has found damaged data. It may be too busy. ` +
    'Try again, or ask that node itself.';
  return { level: 'warning', code: 'damage-unknown', message };
}

/** Undefined: there is no damage of this kind. */
function namesOf(found: readonly Damage[], kind: string): string | undefined {
  const names = found.filter((damage) => damage.kind === kind)
    .map(({ space }) => (space === undefined ? 'spaces whose names are not known' : `'${space}'`));
  if (names.length === 0) return undefined;
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : '';
  return names.slice(0, NAMED_MAX).join(', ') + more;
}
