/**
 * Does the part of Compose, Kubernetes and systemd: turns their files into containers. `inputs` is
 * a folder with what the user provides: `app.js`, and `secrets` from make-secrets.sh.
 */
import { chmodSync, chownSync, copyFileSync, cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerSpec, Mount, Site } from './site.js';
import { composeProject, DEPLOY, offline } from './tools.js';

export async function composeSpecs(site: Site, inputs: string, name: string): Promise<ContainerSpec[]> {
  cpSync(join(DEPLOY, 'compose'), inputs, { recursive: true, filter: (path) => /(compose|\.yaml)$/.test(path) });
  const { services, secrets } = await composeProject(join(inputs, `${name}.yaml`));
  const volumes = new Map<string, string>();
  const volume = (source: string): string => {
    const path = volumes.get(source) ?? site.volume();
    volumes.set(source, path);
    return path;
  };
  return Object.entries(services).filter(([, { image }]) => image === 'oxbow').map(([host, service]) => ({
    names: [host],
    env: service.environment,
    mounts: [
      ...service.secrets.map(({ source, target }) => ({ from: secrets[source]?.file ?? '', to: target })),
      ...service.volumes.map(({ type, source = '', target: to }) =>
        (type === 'bind' ? { from: source, to } : { from: volume(source), to, isWritable: true })),
    ],
  }));
}

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

interface PodContainer {
  readonly env: readonly { readonly name: string; readonly value?: string; readonly valueFrom?: unknown }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
}

interface PodVolume {
  readonly name: string;
  readonly configMap?: unknown;
  readonly emptyDir?: unknown;
  readonly projected?: {
    readonly defaultMode: number;
    readonly sources: readonly {
      readonly secret: { readonly optional?: boolean; readonly items: readonly { key: string; path: string }[] };
    }[];
  };
}

export interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly publishNotReadyAddresses?: boolean;
    readonly template?: {
      readonly spec: {
        readonly securityContext: { readonly fsGroup: number };
        readonly containers: readonly [PodContainer];
        readonly volumes: readonly PodVolume[];
      };
    };
  };
}

/** Rejects if the text does not fit the schema of Kubernetes. */
export async function checkedManifests(text: string): Promise<Manifest[]> {
  const { stdout } = await offline('/usr/bin/python3', [join(import.meta.dirname, 'manifests.py')], text);
  // reason: the script has checked the types of all fields.
  return JSON.parse(stdout) as Manifest[];
}

export function podSpecs(
  site: Site, inputs: string, manifests: readonly Manifest[],
): { specs: ContainerSpec[]; container: PodContainer } {
  const workload = manifests.find(({ spec }) => spec.template !== undefined);
  if (workload?.spec.template === undefined) throw new Error('The chart has no pods.');
  const { replicas = 1, serviceName, template } = workload.spec;
  const { containers: [container], volumes, securityContext: { fsGroup } } = template.spec;
  const isFound = manifests.some(({ kind, metadata, spec }) =>
    kind === 'Service' && metadata.name === serviceName && spec.publishNotReadyAddresses === true);

  const mountOf = ({ name, mountPath: to }: PodContainer['volumeMounts'][number]): Mount => {
    const from = site.volume();
    const volume = volumes.find((each) => each.name === name);
    chownSync(from, 0, fsGroup);
    chmodSync(from, 0o2775);
    // The files of a Secret or a ConfigMap are links into a folder that can be replaced at once.
    mkdirSync(join(from, volume === undefined ? 'lost+found' : '..data'));
    const put = (source: string, path: string, mode: number): void => {
      copyFileSync(join(inputs, source), join(from, '..data', path));
      // Kubernetes gives the files to the pod's group, but Node 24 copies the source's owner.
      chownSync(join(from, '..data', path), 0, fsGroup);
      chmodSync(join(from, '..data', path), mode);
      symlinkSync(join('..data', path), join(from, path));
    };
    if (volume?.configMap !== undefined) put('app.js', 'app.js', 0o644);
    const { sources = [], defaultMode = 0 } = volume?.projected ?? {};
    const items = sources.flatMap(({ secret }) => (secret.optional === true ? [] : secret.items));
    for (const { key, path } of items) put(`secrets/${key}`, path, defaultMode);
    return { from, to, isWritable: volume === undefined || volume.emptyDir !== undefined };
  };

  const specs = Array.from({ length: replicas }, (_, at) => {
    const pod = `${workload.metadata.name}-${serviceName === undefined ? `7d9c5b6f4-x2k8${at}` : at}`;
    return {
      names: [pod, ...(isFound ? [`${pod}.${serviceName}.default.svc`] : [])],
      env: Object.fromEntries(container.env.map(({ name, value = '', valueFrom }) =>
        [name, JSON.stringify(valueFrom ?? {}).includes('"metadata.name"') ? pod : value])),
      mounts: container.volumeMounts.map(mountOf),
    };
  });
  return { specs, container };
}

/** `units`: the text of a unit with its drop-ins. Returns one spec for each `ExecStart`. */
export function unitSpecs(site: Site, inputs: string, name: string, units: string): ContainerSpec[] {
  const values = (key: string): string[] => {
    const all = [...units.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value = '']) => value);
    // An empty value resets the list.
    return all.slice(all.lastIndexOf('') + 1);
  };
  const [installed, secrets] = [site.volume(), site.volume()];
  copyFileSync(join(inputs, 'app.js'), join(installed, 'app.js'));
  symlinkSync('/opt/oxbow/node_modules', join(installed, 'node_modules'));
  cpSync(join(inputs, 'secrets'), secrets, { recursive: true });
  const mounts = [
    { from: installed, to: '/srv/oxbow' }, { from: secrets, to: '/etc/oxbow' },
    ...values('StateDirectory').map((state) => ({ from: site.volume(), to: `/var/lib/${state}`, isWritable: true })),
  ];
  // A service does not have the variables of the image.
  const env = { OXBOW_APP: '', OXBOW_HOST: '', ...Object.fromEntries(values('Environment').map(splitVariable)) };
  return values('ExecStart').map((line) => ({ names: [name], env, mounts, command: line.split(' ') }));
}

const splitVariable = (text: string): [string, string] =>
  [text.slice(0, text.indexOf('=')), text.slice(text.indexOf('=') + 1)];

export const unitText = (...names: readonly string[]): string =>
  names.map((name) => readFileSync(join(DEPLOY, 'systemd', name), 'utf8')).join('');
