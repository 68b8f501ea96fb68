/**
 * Gives a page a camera that sees a picture of the test's choice. The page gets a real video stream
 * from a canvas. Chromium's own fake camera can only play a file that exists when it starts.
 */
import type { JSHandle, Page } from 'playwright-core';

interface State {
  picture?: ImageBitmap;
  /** The name of the error with which the page's requests fail. */
  error?: string | undefined;
  /** Requests wait for this, as they wait for a user who is asked for the permission. */
  allowed?: Promise<void>;
  readonly tracks: MediaStreamTrack[];
}

export class FakeCamera {
  readonly #state: JSHandle<State>;

  private constructor(state: JSHandle<State>) {
    this.#state = state;
  }

  /** The camera lasts until the page is loaded again. */
  static async of(page: Page): Promise<FakeCamera> {
    return new FakeCamera(await page.evaluateHandle(() => {
      const state: State = { tracks: [] };
      navigator.mediaDevices.getUserMedia = async () => {
        await state.allowed;
        if (state.error !== undefined) throw new DOMException('', state.error);
        const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 480 });
        const pen = canvas.getContext('2d');
        const stream = canvas.captureStream();
        // The picture is askew and on a black ground, so a code needs its own border.
        pen?.rotate(0.1);
        const timer = setInterval(() => {
          if (!stream.active) clearInterval(timer);
          pen?.fillRect(-100, -100, 1000, 1000);
          if (state.picture !== undefined) pen?.drawImage(state.picture, 170, 20, 360, 360);
        }, 100);
        state.tracks.push(...stream.getTracks());
        return stream;
      };
      return state;
    }));
  }

  sees(png: Buffer): Promise<void> {
    return this.#state.evaluate(async (state, base64) => {
      const bytes = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
      state.picture = await createImageBitmap(new Blob([bytes]));
    }, png.toString('base64'));
  }

  failsWith(error: string | undefined): Promise<void> {
    return this.#state.evaluate((state, name) => { state.error = name; }, error);
  }

  /** Connections have no address until the page has had the camera, as in Chrome when offline. */
  guardsAddresses(): Promise<void> {
    return this.#state.evaluate(({ tracks }) => {
      const { prototype } = RTCPeerConnection;
      const described = Object.getOwnPropertyDescriptor(prototype, 'localDescription');
      Object.defineProperty(prototype, 'localDescription', {
        get(this: RTCPeerConnection) {
          // reason: the getter of the browser.
          const own = described?.get?.call(this) as RTCSessionDescription | null;
          if (own === null || tracks.length > 0) return own;
          return { type: own.type, sdp: own.sdp.replaceAll(/a=candidate.*(\r\n)?/g, '') };
        },
      });
    });
  }

  /** Requests wait from now on. Returns the function that grants them. */
  async asks(): Promise<() => Promise<void>> {
    const allow = await this.#state.evaluateHandle((state) => {
      let grant = (): void => undefined;
      state.allowed = new Promise((resolve) => { grant = resolve; });
      return grant;
    });
    return () => allow.evaluate((grant) => grant());
  }

  /** The state of each track that the page has got: `live`, or `ended` if it was released. */
  tracks(): Promise<string[]> {
    return this.#state.evaluate(({ tracks }) => tracks.map(({ readyState }) => readyState));
  }
}
