export function findProgram(name: string): string | undefined;
export function testsLeftOut(): { files: string; missing: string[] }[];
