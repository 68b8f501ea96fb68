/**
 * Shows the picture of the camera until it has a QR code. The camera is on only while this
 * component is on the screen.
 */
import { useEffect, useEffectEvent, useRef } from 'react';

export interface ScannerProps {
  /** The user has allowed the camera. */
  onAllowed(): void;
  onRead(text: string): void;
  /** `problem` is in words for the user. */
  onFailed(problem: string): void;
}

/** The pause between two looks at the picture, which keeps the page responsive on a phone. */
const PAUSE_MS = 150;
/** The default of 640 pixels is too coarse for a code on the screen of a phone. */
const CAMERA = { video: { facingMode: 'environment', width: { ideal: 1280 } } };

const NO_CAMERA = 'This device has no camera. Copy the link on the other device, and paste it here.';
const NOT_WORKING =
  'The camera isn’t working. Close other apps that use it and scan again, or paste the link.';
const NOT_LOADED =
  'The scanner cannot be loaded. Paste the link, or reload the page when you are online and your changes are saved.';
/** By the name of the error of `getUserMedia`. */
const PROBLEMS: Readonly<Record<string, string>> = {
  NotAllowedError:
    'This page isn’t allowed to use the camera. Allow it in the browser’s settings for this site and scan '
    + 'again, or paste the link.',
  NotFoundError: NO_CAMERA,
};

type Outcome = { readonly text: string } | { readonly problem: string };

/** Resolves with undefined if `signal` ends the scan. Only `signal` releases the camera. */
async function scan(
  video: HTMLVideoElement, signal: AbortSignal, onAllowed: () => void,
): Promise<Outcome | undefined> {
  if (!('mediaDevices' in navigator)) return { problem: NO_CAMERA };
  const stream = await navigator.mediaDevices.getUserMedia(CAMERA);
  const release = (): void => stream.getTracks().forEach((track) => track.stop());
  // The user may have closed the dialog while the browser asked for the permission.
  if (signal.aborted) {
    release();
    return undefined;
  }
  signal.addEventListener('abort', release);
  onAllowed();
  video.srcObject = stream;
  const loading = import('./qr-reader.js').then(({ qrReader }) => qrReader());
  const reader = await loading.catch(() => undefined);
  if (reader === undefined) return { problem: NOT_LOADED };
  while (stream.active) {
    const hasPicture = video.readyState >= video.HAVE_CURRENT_DATA;
    const [code] = hasPicture ? await reader.detect(video) : [];
    if (code !== undefined) return { text: code.rawValue };
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  return { problem: NOT_WORKING };
}

const failureOf = (error: unknown): Outcome =>
  ({ problem: PROBLEMS[error instanceof Error ? error.name : ''] ?? NOT_WORKING });

export function Scanner({ onAllowed, onRead, onFailed }: ScannerProps) {
  const video = useRef<HTMLVideoElement>(null);
  const allowed = useEffectEvent(onAllowed);
  const ended = useEffectEvent((outcome: Outcome) => {
    if ('text' in outcome) onRead(outcome.text);
    else onFailed(outcome.problem);
  });
  useEffect(() => {
    if (video.current === null) return;
    const stop = new AbortController();
    video.current.scrollIntoView({ block: 'nearest' });
    void scan(video.current, stop.signal, () => allowed()).catch(failureOf).then((outcome) => {
      if (outcome !== undefined && !stop.signal.aborted) ended(outcome);
    });
    return () => stop.abort();
  }, []);
  return (
    <video
      ref={video}
      autoPlay
      muted
      playsInline
      aria-label="Camera preview"
      data-testid="nearby-camera"
    />
  );
}
