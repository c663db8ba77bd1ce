import assert from 'node:assert/strict';
import { test } from 'node:test';
import { videoOfClip } from './clips.ts';

for (const [file, video] of [
  ['Archery/v_Archery_g08_c01.avi', 'v_Archery_g08'],
  ['train/0wR5jVB-WPk_000010_000020.mp4', '0wR5jVB-WPk'],
  ['brush_hair/April_09_brush_hair_u_nm_np1_ba_goo_0.avi', 'April_09_brush_hair'],
  ['wave/20060723sjffbartsinger_wave_f_cm_np1_ba_med_12.avi', '20060723sjffbartsinger_wave'],
  ['holiday-Scene-001.mp4', 'holiday'],
  ['talk_001000_001600.mp4', 'talk'],
  ['talk_001000_001601.mp4', null],
  ['talk_000010_000010.mp4', null],
  ['talk_000020_000010.mp4', null],
  ['v_Archery_G08_C01.avi', 'v_Archery_G08'],
  ['jump_h_nm_np2_fr_bad_3.avi', 'jump'],
  ['kick_l_cm_np1_le_goo_3.avi', 'kick'],
  ['ride_f_cm_np1_ri_med_3.avi', 'ride'],
  ['run/001.mp4', null],
  ['run_c01.mp4', null],
  ['IMG_20240102_101500.mp4', null],
  ['gate_240102_101500.mp4', null],
  ['gate_010224_101500.mp4', null],
  ['VID_000012.mp4', null],
] as const) {
  test(`the source video of ${file} is ${video ?? 'unknown'}`, () => assert.equal(videoOfClip(file), video));
}
