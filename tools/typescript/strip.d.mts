export function strip(source: string, filename?: string): string
