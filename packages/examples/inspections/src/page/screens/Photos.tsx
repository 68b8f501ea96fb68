/**
 * The photos of an inspection. A row holds the id of each, and syncs at once. The bytes follow when
 * there is a connection.
 */
import { OxbowError, type Space } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { useFile, useLive, useSpace } from '@oxbow/sdk/react';
import { Suspense, useEffect, useState } from 'react';
import { v4 as uuid } from 'uuid';
import { PHOTO_BYTES_MAX, type Inspections } from '../../model/app.js';
import { monthSpace } from '../../model/spaces.js';
import { photoType, type Photo } from '../../model/tables.js';
import { demo, samplePhoto } from '../session/demo.js';
import { useDevice } from '../session/device.js';

interface Props {
  readonly space: Space<Inspections>;
  readonly inspection: string;
  readonly isEditable: boolean;
}

const reasonFor = (error: Error): string =>
  (error instanceof OxbowError && error.code === 'file-too-large'
    ? `It is larger than ${PHOTO_BYTES_MAX / 1e6} MB.` : error.message);

export function Photos({ space, inspection, isEditable }: Props) {
  const photos = useLive(
    space, (tx) => tx.photo.index('byInspection').get(inspection).all(), [inspection],
  );
  const [problems, setProblems] = useState<readonly string[]>([]);

  async function add(chosen: File): Promise<void> {
    const type = photoType.safeParse(chosen.type).data;
    if (type === undefined) throw new Error('It is not a JPEG, PNG or WebP picture.');
    space.mutate.addPhoto({ id: uuid(), inspection, type, file: await files(space).add(chosen) });
  }

  async function addEach(chosen: readonly File[]): Promise<void> {
    setProblems([]);
    for (const one of chosen) {
      await add(one).catch((error: Error) => {
        setProblems((others) => [...others, `${one.name} was not added. ${reasonFor(error)}`]);
      });
    }
  }

  function addSample(): void {
    setProblems([]);
    samplePhoto(photos.length).then(add)
      .catch((error: Error) => setProblems([`The sample was not added. ${reasonFor(error)}`]));
  }

  if (photos.length === 0 && !isEditable) return null;
  return (
    <section>
      <h2>Photos</h2>
      <div className="photos">
        {photos.map((photo, index) => (
          <Picture
            key={photo.id} space={space} photo={photo} label={`Photo ${index + 1}`}
            isEditable={isEditable}
          />
        ))}
        {isEditable && (
          <label className="card add">
            Add photos
            <input
              type="file" multiple accept={photoType.options.join()}
              onChange={({ target }) => {
                void addEach([...target.files ?? []]);
                target.value = '';
              }}
            />
          </label>
        )}
      </div>
      {isEditable && demo !== null && <button onClick={addSample}>Add a sample photo</button>}
      {problems.map((text, at) => <p key={at} role="alert" className="bad">{text}</p>)}
    </section>
  );
}

function Picture({ space, photo, label, isEditable }: Omit<Props, 'inspection'> & {
  readonly photo: Photo;
  readonly label: string;
}) {
  const { url, state } = useFile(files(space), photo.file, { type: photo.type });
  const isStored = state?.server === 'stored';

  function remove(): void {
    space.mutate.removePhoto({ id: photo.id });
    if (!isStored && state !== undefined) void files(space).cancel(photo.file);
  }

  return (
    <div className="card">
      {url === undefined
        ? <small>{isStored ? 'Not loaded yet' : 'Not sent yet'}</small>
        : <a href={url} target="_blank"><img src={url} alt={label} /></a>}
      {url !== undefined && state !== undefined && !isStored && (
        <progress aria-label={`${label} is being sent`} max={state.bytes} value={state.sentBytes} />
      )}
      {isEditable && (
        <button aria-label={`Remove ${label}`} onClick={remove}>×</button>
      )}
    </div>
  );
}

/** Fetches this month's photos of the kept sites in advance, so that they are there offline. */
export function KeptPhotos() {
  const { home } = useDevice();
  const sites = useLive(home, (tx) => tx.mySite.index('byKept').get(true).all(), []);
  return sites.map(({ id }) => <Suspense key={id}><KeptOfSite site={id} /></Suspense>);
}

function KeptOfSite({ site }: { site: string }) {
  const { replica, month } = useDevice();
  const space = useSpace(replica, monthSpace(site, month));
  useEffect(() => files(space).keep((tx) => tx.photo.all().map(({ file }) => file)), [space]);
  return null;
}
