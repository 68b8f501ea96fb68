/**
 * Prepares Wine 8 for the Windows builds of Node, LMDB and esbuild. That tests paths, child
 * processes and open files, but not NTFS, durability, or the lock of a folder: Wine lets two
 * processes listen on one named pipe. Everything here fills a gap of Wine, and not one of Oxbow.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Makes a Windows installation in a new folder, and returns the variables with which to use it. */
export function installWindows(prefix: string): NodeJS.ProcessEnv {
  const variables = {
    WINEPREFIX: prefix, WINEDEBUG: '-all', LC_ALL: 'C.UTF-8', NODE_OPTIONS: '--require C:/wine.cjs',
    // Wine would download .NET and a browser, and add entries to the user's menus.
    WINEDLLOVERRIDES: 'mscoree,mshtml=;winemenubuilder.exe=d',
  };
  execFileSync('wine', ['winecfg', '-v', 'win10'], { env: { ...process.env, ...variables }, stdio: 'ignore' });
  const drive = join(prefix, 'drive_c');
  // esbuild needs this library for random numbers.
  writeFileSync(join(drive, 'prng.def'), 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n');
  execFileSync('ld', ['-m', 'i386pep', '--shared', '-e', '0', '-o', 'windows/system32/bcryptprimitives.dll', 'prng.def'], { cwd: drive });
  // Wine cannot set keep-alive before a socket is connected, which `fetch` does.
  writeFileSync(join(drive, 'wine.cjs'), "require('node:net').Socket.prototype.setKeepAlive = function () { return this; };");
  return variables;
}

/** Ends the processes of this installation, if any are left. */
export function shutDownWindows(prefix: string): void {
  for (const flag of ['--kill', '--wait']) spawnSync('wineserver', [flag], { env: { ...process.env, WINEPREFIX: prefix } });
}

/**
 * Wine cannot map a file beyond its end. So the project's copy of lmdb makes each file long first,
 * and maps it in chunks. The growth of the map is therefore not tested.
 */
export function fitLmdb(project: string): void {
  const path = join(project, 'node_modules/lmdb/open.js');
  const [source, call] = [readFileSync(path, 'utf8'), 'let rc = env.open(options, flags, jsFlags);'];
  if (!source.includes(call)) throw new Error(`${path} has changed. Adapt fitLmdb to it.`);
  writeFileSync(path, source.replace(call, `
    const data = options.noSubdir ? path : path + '/data.mdb';
    options.mapSize = 2 ** 24;
    if (!exists(data)) try { new Env().open(options, flags, jsFlags); } catch { /* It has written the head. */ }
    if (fs.statSync(data).size < options.mapSize) fs.truncateSync(data, options.mapSize);
    let rc = env.open(options, flags | 0x4000000 /* remapChunks */, jsFlags);`));
}
