// packages/training/label-review/half-kernel.wat, compiled by `npm run generate`.

export const halfKernelBase64 =
  'AGFzbQEAAAABBwFgA39/fwADAgEABQMBAAAHFgIGbWVtb3J5AgAJYWRkSGFsdmVzAAAKeQF3AQN7A0AgAf0EAwAhAyADQf//Af0R/U4hBCAEQQ39qwFDAACAd/0T/eYBIQUgBSAEQf/3Af0R/Tv9UCEFIAUgAyAE/VFBEP2rAf1QIQUgACAA/QAEACAF/eQB/QsEACAAQRBqIQAgAUEIaiEBIAJBBGsiAg0ACws=';
