/** A link that saves a file, with a preview if the browser can show it as a picture. */
import type { App, Space } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { useFile } from '@oxbow/sdk/react';
import { useState } from 'react';

interface FileLinkProps<A extends App> {
  space: Space<A>;
  file: string;
  name?: string;
}

export function FileLink<A extends App>({ space, file, name = 'File' }: FileLinkProps<A>) {
  const { url } = useFile(files(space), file);
  const [noPicture, setNoPicture] = useState<string>();
  return (
    <a className="file" href={url} download={name}>
      {url && noPicture !== file && <img src={url} alt="" onError={() => setNoPicture(file)} />}
      {name}
      {!url && ' (not on this device)'}
    </a>
  );
}
