// The clips of a dataset like Kinetics, in two layouts: folders/CLASS/ID_START_END.mp4, and table/videos/ID_START_END.mp4
// with table/annotations/clips.csv.

const classes = 400;
export const tablePath = 'table/annotations/clips.csv';

export interface KineticsClips {
  /** The paths of the clips in both layouts. */
  readonly paths: readonly string[];
  readonly table: string;
}

export function kineticsClips(clips: number): KineticsClips {
  const [paths, rows] = [[] as string[], ['label,youtube_id,time_start,time_end']];
  const padded = (seconds: number): string => String(seconds).padStart(6, '0');
  for (let i = 0; i < clips; i++) {
    // The multiplier scatters the ids, so that the rows are not in the order of the files.
    const id = `v${(Math.imul(i, 2654435761) >>> 0).toString(36).padStart(10, 'Q')}`;
    const [label, start] = [`action ${Math.floor((i * classes) / clips)}`, i % 300];
    const name = `${id}_${padded(start)}_${padded(start + 10)}.mp4`;
    paths.push(`folders/${label}/${name}`, `table/videos/${name}`);
    rows.push(`${label},${id},${start},${start + 10}`);
  }
  return { paths, table: `${rows.join('\n')}\n` };
}
