/** What `oxbow cluster doctor` says about the copies of files. */
import { filesText, type NodeCopies } from '../files/copies/removal.js';
import type { Finding } from './finding.js';

/** `nodes`: those that are linked. Undefined: this node keeps no copies. */
export function diagnoseFiles(nodes: readonly NodeCopies[] | undefined): readonly Finding[] {
  if (nodes === undefined) return [];
  const findings = nodes.flatMap(findingsOf);
  const lost = nodes.reduce((sum, { status }) => sum + (status?.lost ?? 0), 0);
  if (lost > 0) {
    const message = `No node has all of ${filesText(lost)}: the log names them (\`file-lost\`). Devices that have them upload ` +
      'them again. Otherwise run `oxbow restore --files-only` on one node, and restart it.';
    findings.unshift({ level: 'error', code: 'file-lost', message });
  }
  if (findings.length > 0) return findings;
  return [{ level: 'ok', code: 'files', message: 'No running node lacks a copy of a file.' }];
}

function findingsOf({ node, status }: NodeCopies): Finding[] {
  if (status === undefined) {
    const message = `'${node}' does not answer about its files. Check its disk.`;
    return [{ level: 'warning', code: 'files-missing', message }];
  }
  const { missing, leaving, isChecked } = status;
  const findings: Finding[] = [];
  if (missing > 0) {
    const message = `'${node}' lacks ${filesText(missing)}, and fetches them from the others. If this lasts, start all nodes, ` +
      'and look for `file-not-fetched` in its log.';
    findings.push({ level: 'warning', code: 'files-missing', message });
  }
  if (leaving > 0) {
    const message = `'${node}' keeps ${filesText(leaving)} of partitions that it has left, until their new nodes have them. ` +
      'Keep it running.';
    findings.push({ level: 'warning', code: 'files-moving', message });
  }
  if (!isChecked) findings.push({ level: 'ok', code: 'files-checking', message: `'${node}' is checking its files.` });
  return findings;
}
