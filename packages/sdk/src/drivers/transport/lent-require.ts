/**
 * Lets `ws` load in a program that esbuild has bundled as an ES module. Such a bundle leaves each
 * `require` of Node's own modules to a global function of that name, which Node doesn't have. So
 * this module provides one, and socket-node.ts takes it back as soon as `ws` has run. No other code
 * runs in between.
 */
const isLent = !('require' in globalThis);

function requireBuiltIn(name: string): object {
  const builtIn = process.getBuiltinModule(name);
  // `ws` tries its optional native packages, and does without them.
  if (builtIn === undefined) throw new Error(`'${name}' is not in this bundle.`);
  return builtIn;
}

if (isLent) Reflect.set(globalThis, 'require', requireBuiltIn);

export function takeRequireBack(): void {
  if (isLent) Reflect.deleteProperty(globalThis, 'require');
}
