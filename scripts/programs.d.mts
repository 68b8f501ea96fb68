export function findProgram(name: string): string | undefined;
export function missingFor(key: string): string[];
export function isLeftOut(program: string): boolean;
export function testsLeftOut(): { files: string; missing: string[] }[];
export function isMissing(need: string): boolean;
export function needsOf(files: readonly string[]): string[];
