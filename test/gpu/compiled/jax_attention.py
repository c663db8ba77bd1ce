"""Prints the HLO that JAX emits for cuDNN's attention in each given case, without and with a padding mask where the
length needs one, as JSON. It needs no GPU."""
import json
import sys

import jax
from jax._src.cudnn import fused_attention_stablehlo as cudnn

cudnn.check_cudnn_version = lambda: 91002
cudnn.check_compute_capability = lambda wanted: float(wanted) <= 8
cudnn.is_cuda_compute_capability_equal = lambda wanted: float(wanted) == 8
# The bias is a mask, so its gradient, which is an optional result of the call, is not requested.
cudnn.should_export_dbias = lambda *_: False


def hlo(case, padded):
    batch, _, length, size = case["shape"]
    keys = (batch, case["keyHeads"], length, size)
    shapes = [case["shape"], keys, keys] + [(batch, 1, length, length)] * case["hasBias"] + [case["shape"]] * case["isTaped"]
    causal, full = ("PADDING_CAUSAL", "PADDING") if padded else ("CAUSAL", "NO_MASK")
    mask = cudnn.MaskType[causal if case["isCausal"] else full]

    def run(*tensors):
        def attend(*qkv):
            bias = tensors[3] if case["hasBias"] else None
            lengths = jax.numpy.full(batch, length, "int32") if padded else None
            return cudnn.dot_product_attention(*qkv, bias, None, lengths, lengths, scale=size**-0.5, mask_type=mask, qkv_layout="BNTH")

        return jax.vjp(attend, *tensors[:3])[1](tensors[-1]) if case["isTaped"] else attend(*tensors[:3])

    traced = jax.jit(run).trace(*(jax.ShapeDtypeStruct(shape, "bfloat16") for shape in shapes))
    return traced.lower(lowering_platforms=("cuda",)).as_text("hlo")


print(json.dumps([[hlo(case, False), hlo(case, case["shape"][2] % 128 != 0)] for case in json.loads(sys.argv[1])]))
