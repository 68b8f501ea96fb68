/** A link as a QR code, and as a text to copy for devices without a camera. */
import { useMemo, useRef, useState } from 'react';
import { encode } from 'uqr';

/** The light border that ISO/IEC 18004 demands around a code, in modules. */
const QUIET_ZONE = 4;

/** Returns false if the browser allows no way to copy. The text of `field` is selected then. */
async function copy(field: HTMLInputElement): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(field.value);
    return true;
  } catch {
    // The older command needs no permission.
    field.focus();
    field.select();
    return document.execCommand('copy');
  }
}

export function NearbyCode({ link }: { readonly link: string }) {
  const field = useRef<HTMLInputElement>(null);
  const [isCopied, beCopied] = useState<boolean>();
  const { size, data } = useMemo(() => encode(link, { border: QUIET_ZONE }), [link]);
  const squares = data.flatMap((row, y) =>
    row.flatMap((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : [])));
  const onCopy = (): void => {
    if (field.current !== null) void copy(field.current).then(beCopied);
  };
  return (
    <>
      {/* Many scanners read only dark codes on a light ground, so dark mode changes nothing. */}
      <svg
        className="code"
        viewBox={`0 0 ${size} ${size}`}
        shapeRendering="crispEdges"
        role="img"
        aria-label="A QR code of the link"
        data-testid="nearby-code"
      >
        <rect width={size} height={size} fill="#fff" />
        <path d={squares.join('')} fill="#000" />
      </svg>
      <div className="with-button">
        <input
          ref={field}
          readOnly
          value={link}
          aria-label="This device’s link"
          onFocus={(e) => e.target.select()}
          data-testid="nearby-shown"
        />
        <button type="button" onClick={onCopy} data-testid="nearby-copy">
          Copy
        </button>
      </div>
      <p role="status" className="hint" data-testid="nearby-copied">
        {isCopied === true && 'Copied. Paste it on the other device.'}
        {isCopied === false && 'Your browser blocked copying. The link is selected, so you can copy it by hand.'}
      </p>
    </>
  );
}
