"""Writes a small graph for each variant of each supported operator, with onnxruntime's outputs for two images.

    python3 onnx_operations.py FOLDER

A case is a graph body in ONNX text syntax, from the image x, [1, 3, 7, 6], to y. A name such as w_4_3 is a random
weight of that shape, and p_4 a positive one. Each case is written twice: on the image, and on a constant.
"""

import json
import re
import sys
from pathlib import Path

import numpy
import onnx
import onnxruntime


def ints(*numbers):
    return f"Constant<value_ints=[{','.join(map(str, numbers))}]>()"


def floats(*numbers):
    return f"Constant<value_floats=[{','.join(str(float(number)) for number in numbers)}]>()"


def number(value):
    return f"Constant<value_float={float(value)}>()"


def resized(attributes, height, width):
    return f"s = {ints(1, 3, height, width)} y = Resize<{attributes}>(x, , , s)"


UNARY = "Abs Erf Exp Softplus Neg Relu LeakyRelu Elu Selu Sigmoid Tanh Gelu Mish HardSwish HardSigmoid Identity Dropout"
REDUCTIONS = "ReduceMean ReduceMax ReduceMin ReduceSum ReduceSumSquare ReduceL1 ReduceL2"
POOLS = ["", ", pads=[1,1,1,1]", ", pads=[0,1,2,0]", ", ceil_mode=1", ", ceil_mode=1, pads=[1,1,1,1]"]
COORDINATES = "half_pixel pytorch_half_pixel align_corners asymmetric"

CASES = [
    *[f"y = {name}(x)" for name in UNARY.split()],
    *[f"a = Exp(x) y = {name}(a)" for name in ["Log", "Sqrt", "Reciprocal"]],
    'y = Gelu<approximate="tanh">(x)',
    "y = Elu<alpha=0.5>(x)",
    "y = HardSigmoid<alpha=0.16666667>(x)",
    "y = PRelu(x, w_3_1_1)",
    f"a = {number(-0.5)} b = {number(1)} y = Clip(x, a, b)",
    f"b = {number(0.5)} y = Clip(x, , b)",
    *[f"y = {name}(x, p_7_1)" for name in "Add Sub Mul Div Max Min Sum Mean".split()],
    *[f"a = Exp(x) y = {name}(w_3_1_1, a)" for name in "Add Sub Mul Div".split()],
    *[f"a = Exp(x) n = {number(2)} y = {name}(n, a)" for name in "Add Sub Mul Div Max".split()],
    "a = GlobalAveragePool(x) y = Sub(a, x)",
    "y = Mul(x, w_2_1_1_1_1)",
    *[f"a = Exp(x) n = {number(power)} y = Pow(a, n)" for power in [3, -2, 0.5, -0.5, 1.7]],
    f"n = {number(0)} c = Greater(w_7_6, n) y = Where(c, x, w_6)",
    f"n = {number(0)} c = Less(w_6, n) m = Log(n) a = Where(c, m, x) y = Softmax(a)",
    f"c = IsNaN(x) n = {number(0)} y = Where(c, n, x)",
    "a = Cast<to=1>(x) y = CastLike(a, x)",
    *[f"a = {ints(1, -1)} y = {name}<keepdims=0>(x, a)" for name in REDUCTIONS.split()],
    "y = ReduceMean(x)",
    "y = GlobalMaxPool(x)",
    "y = Softmax<axis=1>(x)",
    "y = LogSoftmax<axis=2>(x)",
    "y = LpNormalization<axis=1>(x)",
    "y = BatchNormalization(x, w_3, p_3, w_3, p_3)",
    "y = InstanceNormalization(x, w_3, p_3)",
    "y = LayerNormalization(x, w_6)",
    "y = LayerNormalization<axis=2>(x, w_7_6, p_7_6)",
    "y = Conv<pads=[1,0,2,1], strides=[2,1]>(x, w_4_3_3_2, w_4)",
    "y = Conv<dilations=[2,2], pads=[2,2,2,2], group=3>(x, w_6_1_3_3)",
    "y = Conv<dilations=[2,2], pads=[2,2,2,2], strides=[2,2]>(x, w_4_3_3_3)",
    "y = Conv<strides=[1,3], group=3>(x, w_3_1_2_2)",
    'y = Conv<auto_pad="SAME_LOWER">(x, w_4_3_2_2)',
    'y = Conv<auto_pad="SAME_UPPER", strides=[2,2]>(x, w_4_3_3_3)',
    "a = Conv(x, w_4_3_1_1) b = Add(a, w_4_1_1) y = Conv<group=2>(b, w_6_2_3_3)",
    "a = Conv(x, w_6_3_1_1) y = Add(a, w_6)",
    f"s = {ints(0, 0, -1)} a = Reshape(x, s) y = Conv<pads=[1,2], strides=[2]>(a, w_2_3_3)",
    *[f"y = MaxPool<kernel_shape=[3,3], strides=[2,2]{more}>(x)" for more in POOLS],
    *[f"y = AveragePool<kernel_shape=[3,3], strides=[2,2]{more}>(x)" for more in POOLS],
    *[f"y = AveragePool<kernel_shape=[3,3], strides=[2,2], count_include_pad=1{more}>(x)" for more in POOLS],
    "y = AveragePool<kernel_shape=[3,3], pads=[1,1,1,1]>(x)",
    "y = AveragePool<kernel_shape=[7,6]>(x)",
    "a = MatMul(x, w_6_4) y = Add(w_4, a)",
    "y = MatMul(w_2_7, x)",
    "y = MatMul(x, w_3_6_2)",
    "y = MatMul(x, w_6)",
    "a = Transpose<perm=[0,1,3,2]>(x) y = MatMul(x, a)",
    "a = Flatten(x) y = Gemm<transB=1>(a, w_5_126, w_5)",
    "a = Flatten<axis=3>(x) y = Gemm<transA=1, alpha=0.5, beta=2.0>(a, w_21_2, w_6_1)",
    'y = Einsum<equation="bchw,bcvw->bvhc">(x, x)',
    'y = Einsum<equation="bchw,dc->bdh">(x, w_4_3)',
    f"a = {ints(0, -1)} b = Unsqueeze(x, a) y = Squeeze(b)",
    "y = Transpose(x)",
    "y = Concat<axis=2>(x, w_1_3_2_6, x)",
    f"a = GlobalAveragePool(x) s = {ints(2, 1, 4, 1)} y = Expand(a, s)",
    f"s = {ints(1, 2, 1, 3)} y = Tile(x, s)",
    f"i = {ints(-1, 0, 2)} y = Gather<axis=2>(x, i)",
    f"s = {ints(1, -1)} e = {ints(99, -99)} a = {ints(2, 3)} t = {ints(2, -2)} y = Slice(x, s, e, a, t)",
    "a, b, y = Split<axis=2, num_outputs=3>(x)",
    f"s = {ints(1, 2)} a, y = Split<axis=1>(x, s)",
    *[f'p = {ints(0, 0, 2, 1, 0, 0, 1, 3)} y = Pad<mode="{mode}">(x, p)' for mode in ["edge", "reflect", "wrap"]],
    f"p = {ints(0, 1, -2, 1, 0, 0, 1, -1)} n = {number(4)} y = Pad(x, p, n)",
    f"p = {ints(0, 0, 1, 0, 0, 0, 0, 0)} a = Pad(x, p) y = SpaceToDepth<blocksize=2>(a)",
    *[f'a = Conv(x, w_8_3_1_1) y = DepthToSpace<blocksize=2, mode="{mode}">(a)' for mode in ["DCR", "CRD"]],
    *[
        resized(f'mode="{mode}", coordinate_transformation_mode="{coordinates}"', 10, 4)
        for mode in ["nearest", "linear", "cubic"]
        for coordinates in COORDINATES.split()
    ],
    f's = {floats(1, 1, 2, 1.5)} y = Resize<nearest_mode="floor", coordinate_transformation_mode="asymmetric">(x, , s)',
    *[f"a = {name}(w_7_6) y = Add(x, a)" for name in "Floor Ceil Round Sign Sin Cos Trilu".split()],
    *[
        f"a = {name}(w_7_1, w_6) b = Not(a) c = {logic}(b, a) d = Xor(c, a) e = Cast<to=1>(d) y = Add(x, e)"
        for name, logic in [("LessOrEqual", "And"), ("GreaterOrEqual", "Or"), ("Equal", "Or")]
    ],
    f"s = Shape<start=2>(x) n = {ints(-4)} a = Mod(s, n) b = Div(s, n) c = Mul(a, b) d = ReduceProd(c) e = Size(x) "
    "f = Add(d, e) g = Cast<to=1>(f) y = Add(x, g)",
    f"a = {number(1)} b = {number(4)} c = {number(0.5)} r = Range(a, b, c) y = Mul(x, r)",
    "s = Shape(x) a = ConstantOfShape<value=float[1]{2.5}>(s) n = Constant<value_int=2>() b = CumSum(a, n) y = Add(x, b)",
    "i = Constant<value=int64[2,1]{5,-7}>() a = ScatterND(w_7_6, i, p_2_6) y = Add(x, a)",
    "i = Constant<value=int64[1,2]{1,-1}>() a = GatherND(w_2_3_6, i) y = Add(x, a)",
]

# Older versions have attributes where newer ones have inputs.
OLD_CASES = [
    "y = Softmax<axis=2>(x)",
    "y = Clip<min=-0.5, max=0.7>(x)",
    "y = Pad<pads=[0,0,1,0,0,0,0,2], value=3.0>(x)",
    "y = Slice<starts=[1], ends=[-1], axes=[3]>(x)",
    "a = Unsqueeze<axes=[1]>(x) b = Squeeze<axes=[0]>(a) y = ReduceSum<axes=[2]>(b)",
    "a, y = Split<axis=3, split=[2,4]>(x)",
]


def model_of(body, version, random, is_constant):
    """Flatten the output, so that its axis order is unambiguous."""
    if is_constant:
        body = re.sub(r"\bx\b", "w_1_3_7_6", body) + " flat = Flatten<axis=0>(y) mean = ReduceMean(x) all = Add(flat, mean)"
    last = "all" if is_constant else "y"
    head = f'<ir_version: 9, opset_import: ["": {version}]>'
    model = onnx.parser.parse_model(f"{head} g (float[1,3,7,6] x) => (float[1,N] z) {{ {body} z = Flatten<axis=0>({last}) }}")
    for name in sorted(set(re.findall(r"\b[wp](?:_\d+)+\b", body))):
        drawn = random.normal(size=[int(size) for size in name.split("_")[1:]]).astype("float32")
        model.graph.initializer.append(onnx.numpy_helper.from_array(abs(drawn) + 0.5 if name[0] == "p" else drawn, name))
    return model


def main(folder):
    random = numpy.random.default_rng(1)
    pictures = random.normal(size=[2, 7, 6, 3]).astype("float32")
    options = onnxruntime.SessionOptions()
    options.graph_optimization_level = onnxruntime.GraphOptimizationLevel.ORT_DISABLE_ALL
    options.intra_op_num_threads = 1
    options.log_severity_level = 3
    cases = []
    for body, version in [(body, 20) for body in CASES] + [(body, 9) for body in OLD_CASES]:
        for is_constant in [False, True]:
            file = Path(folder) / f"{len(cases)}.onnx"
            onnx.save(model_of(body, version, random, is_constant), file)
            session = onnxruntime.InferenceSession(file, options)
            answers = [session.run(None, {"x": picture.transpose(2, 0, 1)[None]})[0] for picture in pictures]
            name = f"{body}{', of a constant' if is_constant else ''}"
            cases.append({"name": name, "file": file.name, "expected": numpy.concatenate(answers, 1)[0].tolist()})
    print(json.dumps({"pictures": pictures.flatten().tolist(), "cases": cases}))


main(sys.argv[1])
