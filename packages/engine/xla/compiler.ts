// The compiler's side of execute(): it marks the blocks on the tape, in the forward and the backward pass.

import * as tf from '@tensorflow/tfjs-core';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { Compiler } from '../model/execute.ts';
import type { DeviceTrace } from '../tensor-function.ts';
import { fusedAttention } from './fused-attention.ts';
import type { Tape } from './tape.ts';

export function compilerOf(
  tape: Tape,
  trace: Pick<DeviceTrace<unknown>, 'ops' | 'nodeOf' | 'tensorOf'>,
  mode: CompileMode,
): Compiler {
  /** The Identity belongs to no region, so the next region's program does not depend on what precedes it. */
  const cross = (x: tf.Tensor, isNextCompiled: boolean): tf.Tensor => {
    tape.beginScope(false);
    const crossed = trace.tensorOf(trace.ops.op('Identity', [trace.nodeOf(x)]));
    tape.beginScope(isNextCompiled);
    return crossed;
  };
  return {
    begin: (isCompiled) => tape.beginScope(isCompiled),
    beginFloat32: () => tape.beginScope(true, true),
    end(output) {
      const { isCompiling } = tape;
      const gradFunc = (dy: tf.Tensor): tf.Tensor => cross(dy, isCompiling);
      return tf.customGrad(() => ({ value: cross(output, false), gradFunc }))(output);
    },
    kernels: (isTaped) => ({
      attention: mode === 'fusedAttention' ? (operands) => fusedAttention(trace, operands, isTaped) : null,
      inFloat32(compute) {
        const { isMixed } = tape;
        tape.isMixed = false;
        const result = compute();
        tape.isMixed = isMixed;
        return result;
      },
    }),
  };
}
