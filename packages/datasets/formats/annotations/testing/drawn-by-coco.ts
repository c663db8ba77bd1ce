// Test fixtures: polygons and their masks as rasterized by pycocotools.

export const drawnSize = { width: 64, height: 48 };

/** Polygons and their RLE from pycocotools 2.0.11: `mask.merge(mask.frPyObjects(polygons, 48, 64))['counts']`. */
export const drawnByCoco: readonly (readonly [
  what: string,
  polygons: readonly (readonly number[])[],
  counts: string,
])[] = [
  [
    'one polygon',
    [
      [
        45.8, 23.0, 45.6, 32.4, 37.6, 37.5, 28.5, 40.7, 19.2, 36.7, 18.2, 26.7, 18.7, 19.4, 18.0, 8.0, 28.9, 8.2, 37.1,
        9.6, 48.8, 11.5,
      ],
    ],
    'Xk0780b0f0I001O001O00001O001OO101O0O10000O101O0O1O100O1O2O0O1O1D<L5LWf0',
  ],
  [
    'a thin one',
    [[5.2, 5.1, 58.7, 40.3, 57.1, 42.9, 4.4, 7.6]],
    'W61]121000O01000O01000O01000O01000O010O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O10O001NY6',
  ],
  [
    'over the edge',
    [[73.8, 7.0, 72.0, 17.9, 61.6, 21.6, 51.1, 20.7, 46.9, 11.4, 44.1, 1.6, 50.4, -7.9, 61.6, -7.9, 71.6, -3.6]],
    'QR22]14M4L2N3M2N2N2N00000000000000001O00O100',
  ],
  [
    'two pieces',
    [
      [23.6, 14.0, 18.6, 19.8, 11.8, 23.7, 5.6, 18.0, 6.5, 10.4, 12.4, 6.9, 20.4, 5.9],
      [56.9, 31.0, 54.2, 40.2, 45.0, 44.8, 35.8, 40.2, 31.0, 31.0, 36.9, 22.9, 45.0, 17.6, 53.3, 22.7],
    ],
    '[98W12N2O1N1O2O0000O10O01O100O1N5L3Md<N^C3M3L4M3M2N1O2N101N1O2O0O2O00O2O1N101N2O0O2O2L4K6Je9',
  ],
  [
    'a star, hollow in its middle',
    [[32.0, 3.0, 44.9, 42.8, 11.1, 18.2, 52.9, 18.2, 19.1, 42.8]],
    'bb01_11O1O001O1O001WOK56GL:5BM?3]O0d01XO2h0MXO3i0J[O4f0I]O6c0I@6=MD1:2FM86II3;NC3=MC6:IG;5EL=1B1`0L_O6a0K\\O6d0MYO4f0OVO3i0NWO1i0N[O0d00_ON`01DM;2IK75b0O1O1O100O1O_a0',
  ],
];
