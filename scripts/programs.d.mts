export function findProgram(name: string): string | undefined;
export function missingFor(key: string): string[];
export function isLeftOut(program: string): boolean;
export function testsLeftOut(): { files: string; missing: string[] }[];
