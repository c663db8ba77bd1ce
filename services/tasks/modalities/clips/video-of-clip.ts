// Derives a clip's source video from its file name, to prevent leakage between splits. Clips of one video are similar,
// so testing on some after training on others inflates the metrics, as the dataset authors warn. Only the naming
// schemes of public datasets and video splitters are recognized; any other numeric suffix is ignored.

import path from 'node:path';

const clipSuffixes: readonly RegExp[] = [
  // UCF101 and UCF50 have names like v_Archery_g08_c01.
  /(?<=_g\d+)_c\d+$/i,
  // HMDB51 has names like April_09_brush_hair_u_nm_np1_ba_goo_0.
  /_[fhlu]_[cn]m_np\d+_(ba|fr|le|ri)_(bad|goo|med)_\d+$/,
  // PySceneDetect writes names like holiday-Scene-001.
  /-Scene-\d+$/,
  // video2dataset appends the clip's number to the video's key: 00000012_00003.
  /(?<=^\d{5,})_0\d{4}$/,
];

/** Returns the source video's name, or null if the clip's name matches no known scheme. */
export function videoOfClip(file: string): string | null {
  const name = path.posix.basename(file, path.posix.extname(file));
  const ending = clipSuffixes.find((one) => one.test(name));
  return ending === undefined ? kineticsVideoOf(name) : name.replace(ending, '');
}

const clipSecondsMax = 600;

/**
 * Parses a Kinetics name, which contains the start and end second: 0wR5jVB-WPk_000010_000020. The duration check rules
 * out camera names with a date and time.
 */
function kineticsVideoOf(name: string): string | null {
  const [, video = '', start, end] = /^(.+)_(\d{6})_(\d{6})$/.exec(name) ?? [];
  const seconds = Number(end) - Number(start);
  return seconds > 0 && seconds <= clipSecondsMax ? video : null;
}
