/** Asks TypeScript's language service what an editor would, and measures the work. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { ownMs } from '../processor-time.js';

export interface Completion {
  readonly names: readonly string[];
  readonly ms: number;
  readonly instantiations: number;
}

/**
 * Completes at the `|` in `code`, which is a new file of the project. The project is loaded before
 * the clock starts, but no type has been computed yet, just as after each keystroke.
 */
export function complete(project: string, code: string): Completion {
  const configPath = join(project, 'tsconfig.json');
  const config: unknown = JSON.parse(readFileSync(configPath, 'utf8'));
  const { options, fileNames } = ts.parseJsonConfigFileContent(config, ts.sys, dirname(configPath));
  const edited = join(project, 'src/edited.ts');
  const readFile = (path: string): string | undefined =>
    (path === edited ? code.replace('|', '') : ts.sys.readFile(path));
  const service = ts.createLanguageService({
    ...ts.sys, readFile,
    useCaseSensitiveFileNames: () => true,
    getCompilationSettings: () => options,
    getDefaultLibFileName: ts.getDefaultLibFilePath,
    getScriptFileNames: () => [...fileNames, edited],
    getScriptVersion: () => '1',
    getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(readFile(path) ?? ''),
  });
  service.getProgram()?.getTypeChecker();
  const startMs = ownMs();
  const entries = service.getCompletionsAtPosition(edited, code.indexOf('|'), {})?.entries ?? [];
  const ms = ownMs() - startMs;
  const instantiations = service.getProgram()?.getInstantiationCount() ?? NaN;
  service.dispose();
  return { names: entries.map(({ name }) => name), ms, instantiations };
}
