/**
 * One of the replicas that `npm run bench -- peers` connects with each other. Each library that we
 * compare has a small file that implements this as its own documentation recommends.
 */
export interface Member {
  /** Opens the data. `introducer`: the address of the server that introduces members to others. */
  open(name: string, introducer: string): Promise<void>;
  /** Lets others connect with this member from now on. */
  seek(): Promise<void>;
  /** How many others this member is connected with. */
  readonly links: number;
  write(id: string, text: string): void;
  has(id: string): boolean;
  readonly size: number;
  /** Shows a number as presence. */
  show(value: number): void;
  /** True if another member shows this number. */
  sees(value: number): boolean;
  /** Calls `fn` each time that presence, the data or the links may have changed. */
  onChange(fn: () => void): void;
}
