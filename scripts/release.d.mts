export function withVersion(folder: string, version: string): Map<string, string>;
export function requireCleanSweep(folder: string, commit: string): void;
