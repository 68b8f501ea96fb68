/**
 * Builds deploy/Dockerfile with Buildah, which needs no daemon. Nothing is pulled: the base image
 * is a stand-in with the user `node`, into which this machine's /usr and Node are mounted.
 */
import { chmodSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEPLOY, ROOT, run } from './tools.js';

export interface Image {
  /** The folder with its files. */
  readonly root: string;
  /** Folders of this machine that complete it, by their path in the image. */
  readonly mounts: Readonly<Record<string, string>>;
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Entrypoint: readonly string[];
    readonly Cmd: readonly string[];
    readonly WorkingDir: string;
    readonly Healthcheck: { readonly Test: readonly string[] };
  };
  /** What Buildah has warned of. */
  readonly warnings: readonly string[];
}

export async function buildImage(folder: string): Promise<Image> {
  const storage = ['--root', join(folder, 'storage'), '--runroot', join(folder, 'run'), '--storage-driver', 'vfs'];
  const buildah = (...args: string[]) => run('buildah', [...storage, ...args], { cwd: ROOT, maxBuffer: 2 ** 26 });
  const answer = async (...args: string[]): Promise<string> => (await buildah(...args)).stdout.trim();
  const file = join(DEPLOY, 'Dockerfile');
  const [, baseName = ''] = /^FROM (\S+)/m.exec(readFileSync(file, 'utf8')) ?? [];

  const base = await answer('from', 'scratch');
  fillBase(await answer('mount', base));
  await buildah('config', ...(await baseVariables()).flatMap((variable) => ['--env', variable]), base);
  await buildah('commit', '--format', 'docker', base, baseName);

  const nodeFolder = join(realpathSync(process.execPath), '../..');
  const mounts = { '/usr': '/usr', '/usr/local': nodeFolder, '/etc/ssl': '/etc/ssl' };
  const { stderr } = await buildah(
    'build', '--pull-never', '--isolation', 'chroot', '--format', 'docker', '--file', file, '--tag', 'oxbow',
    ...Object.entries(mounts).flatMap(([to, from]) => ['--volume', `${from}:${to}:ro`]), '.',
  );
  // reason: this is the form in which Buildah prints the configuration of an image.
  const { Docker: { config } } = JSON.parse(await answer('inspect', '--type', 'image', 'oxbow')) as { Docker: Pick<Image, 'config'> };
  const root = await answer('mount', await answer('from', '--pull-never', 'oxbow'));
  return { root, mounts, config, warnings: stderr.split('\n').filter((line) => line.includes('level=warn')) };
}

function fillBase(root: string): void {
  for (const name of ['etc/ssl', 'usr/local', 'opt', 'tmp']) mkdirSync(join(root, name), { recursive: true });
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) symlinkSync(`usr/${name}`, join(root, name));
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\nnode:x:1000:1000::/tmp:/bin/sh\n');
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\nnode:x:1000:\n');
  chmodSync(join(root, 'tmp'), 0o1777);
}

/** npm in the build uses the same registry as npm on this machine. */
async function baseVariables(): Promise<string[]> {
  const { stdout: registry } = await run('npm', ['config', 'get', 'registry']);
  return [
    'PATH=/usr/local/bin:/usr/bin:/usr/sbin', 'NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt',
    `npm_config_registry=${registry.trim()}`, 'npm_config_update_notifier=false',
  ];
}
