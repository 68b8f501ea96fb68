export function readable(line: string): string;
