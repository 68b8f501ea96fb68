/** Profiles the main thread from one SIGUSR2 to the next. `--cpu-prof` would include the start. */
import { writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { isMainThread } from 'node:worker_threads';

const signalled = () => new Promise((resolve) => process.once('SIGUSR2', resolve));

async function profileOnce() {
  await signalled();
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  await signalled();
  const { profile } = await session.post('Profiler.stop');
  writeFileSync(process.env.PROFILE_FILE, JSON.stringify(profile));
}

if (isMainThread) void profileOnce();
