export interface Timed {
  readonly what: string;
  readonly ms: number;
  readonly limitMs: number;
}
