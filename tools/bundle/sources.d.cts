export const STAMP: string;
export function describeSources(): string;
export function isFresh(): boolean;
