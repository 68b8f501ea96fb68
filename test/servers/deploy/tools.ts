/** Runs the programs that read the files of deploy/, and returns what they make of them. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { programPath } from '../../../packages/server/src/engine/postgres/testing/private-folder.js';

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
export const DEPLOY = join(ROOT, 'deploy');
export const CHART = join(DEPLOY, 'helm/oxbow');
export const run = promisify(execFile);

/** Leads the programs away from the user's settings, Docker engine and Kubernetes cluster. */
const NOWHERE = join(ROOT, '.tmp/nowhere');
const env = {
  PATH: process.env['PATH'], HOME: NOWHERE, KUBECONFIG: NOWHERE, DOCKER_HOST: `unix://${NOWHERE}`,
};

/** Runs a program in a network namespace without any interface. Rejects if the program fails. */
export async function offline(
  program: string, args: readonly string[], input = '',
): Promise<{ stdout: string; stderr: string }> {
  const path = program.startsWith('/') ? program : programPath(program);
  const running = run('unshare', ['--map-current-user', '--net', path, ...args], { env });
  if (input === '') running.child.stdin?.destroy();
  else running.child.stdin?.end(input);
  return running;
}

export interface ComposeService {
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly secrets: readonly { readonly source: string; readonly target: string }[];
  readonly volumes: readonly { readonly type: string; readonly source?: string; readonly target: string }[];
  readonly ports?: readonly { readonly target: number; readonly host_ip?: string }[];
}

export interface ComposeProject {
  readonly services: Readonly<Record<string, ComposeService>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
  readonly networks: Readonly<Record<string, { readonly enable_ipv6?: boolean }>>;
}

/** Rejects also if Compose only warns. */
export async function composeProject(file: string): Promise<ComposeProject> {
  const { stdout, stderr } = await offline('docker-compose', ['-f', file, 'config', '--format', 'json']);
  if (stderr !== '') throw new Error(stderr);
  // reason: Compose has checked the file against its schema.
  return JSON.parse(stdout) as ComposeProject;
}

export type Engine = 'embedded' | 'postgres';

/** The arguments of Helm for one of the chart's examples, with more values as `path=JSON`. */
export const valuesOf = (example: Engine, more: readonly string[] = []): string[] => [
  '--values', join(CHART, `examples/${example}.yaml`), '--set', 'image.repository=oxbow',
  ...more.flatMap((value) => ['--set-json', value]),
];

export async function rendered(example: Engine, more?: readonly string[], release = 'oxbow'): Promise<string> {
  return (await offline('helm', ['template', release, CHART, ...valuesOf(example, more)])).stdout;
}

/** Switches on every optional part of the chart. */
export const ALL_OPTIONS = [
  'ingress={"enabled":true,"host":"sync.example","className":"nginx","tlsSecretName":"tls"}',
  'serviceMonitor={"enabled":true,"labels":{"release":"monitoring"}}',
  'serviceAccount={"create":true,"annotations":{"a":"b"}}', 'podLabels.a="b"', 'service.annotations.a="b"',
  'image.pullSecrets=["registry"]', 'image.tag=20261226', 'storage.className="fast"',
  'postgres.ca={"name":"database","key":"ca.crt"}', 'tolerations=[{"key":"a","operator":"Exists"}]',
  'env=[{"name":"NODE_OPTIONS","value":"--max-semi-space-size=128"}]', 'flags.history="30d"',
];
