/**
 * An operator deletes a space to which updates of another space write. No file may keep its texts,
 * older updates must not bring them back, and the other space must not do its work again.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, it } from 'vitest';
import { bundledApp } from './bundled-app.js';
import { holds } from './files-with-text.js';
import { Nodes } from './nodes.js';
import { app } from './notes-app.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const TIMEOUT_MS = 300_000;
const PATIENT = { timeoutMs: 60_000 };

it.each([
  ['a cluster', []], ['a cluster with partitions', ['--partitions']],
])('deleting a space of %s leaves nothing of it in the spaces that write to it', async (_, flags) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-erasure-over-spaces-'));
  const nodes = await Nodes.start({ folder, app: await bundledApp(folder, 'notes-app'), flags });
  const open = (user: string) => openReplica({
    app, storage: memory(), sync: [server(nodes.urls, { token: `dev:${user}` })], onReport: () => undefined,
  });
  try {
    const [nurse, backend] = [await open('nurse'), await open('backend')];
    const ward = await nurse.open('ward');
    const send = (text: string) => ward.mutate.send({ to: 'patient/7', note: { id: text, text } });
    const bill = () => backend.transact(['patient/7', 'ward'], { id: 'private-id', ...PATIENT }, (tx) => {
      tx.in('ward').note.put({ id: `bill-${tx.in('ward').note.all().length}`, text: 'paid' });
    });
    const count = (space: string) => backend.read([space], (tx) => tx.in(space).note.all().length, PATIENT);
    expect(await send('private-visit').until('committed')).toMatchObject({ kind: 'applied' });
    expect(await bill()).toMatchObject({ kind: 'applied' });
    expect(holds(folder, 'private-')).not.toEqual([]);

    nurse.goOffline();
    const late = send('private-late');
    await promisify(execFile)(process.execPath, [
      'packages/server/bin/oxbow.js', 'space', 'delete', 'patient/7', '--yes',
      '--url', nodes.http(0, ''), '--cluster-secret-file', nodes.secretFile,
    ], { cwd: root });
    nurse.goOnline();
    expect(await late.until('committed')).toMatchObject({ code: 'space-deleted', detail: { space: 'patient/7' } });
    expect(await bill()).toMatchObject({ kind: 'repeated' });
    expect([await count('patient/7'), await count('ward')]).toEqual([0, 1]);
    expect(holds(folder, 'private-')).toEqual([]);

    expect(await send('new').until('committed')).toMatchObject({ kind: 'applied' });
    await Promise.all([nurse.close(), backend.close()]);
  } catch (error) {
    throw new Error(`${String(error)}\n${nodes.logs.join('\n')}`, { cause: error });
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}, TIMEOUT_MS);
