/** The types of y-webrtc, as far as the benchmark uses it. It is installed only when it runs. */
declare module 'y-webrtc' {
  import type { Doc } from 'yjs';
  export class WebrtcProvider {
    constructor(room: string, doc: Doc, options: {
      readonly signaling: readonly string[];
      readonly peerOpts: { readonly config: { readonly iceServers: readonly string[] } };
    });
    readonly room: { readonly webrtcConns: ReadonlyMap<string, { readonly connected: boolean }> } | null;
    readonly awareness: {
      setLocalState(state: { readonly value: number }): void;
      getStates(): ReadonlyMap<number, { readonly value?: number }>;
      on(event: 'change', fn: () => void): void;
    };
    on(event: 'synced' | 'status', fn: () => void): void;
  }
}
