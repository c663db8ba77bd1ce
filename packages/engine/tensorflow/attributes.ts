// The attributes of a TensorFlow operation.

import type { Library, Pointer } from './library.ts';
import { copyToMemory, type ElementType, longs, typeNumber } from './tensor-memory.ts';

/** Types and counts that follow from the inputs are left out. */
export type Attributes = Readonly<Record<string, Attribute>>;

type Attribute =
  | boolean
  | string
  | readonly number[]
  | { readonly int: number }
  | { readonly float: number }
  | { readonly dtype: ElementType }
  | { readonly dtypes: readonly ElementType[] }
  | { readonly shapes: readonly (readonly number[])[] }
  | { readonly function: string };

export function setAttribute(library: Library, description: Pointer, name: string, value: Attribute): void {
  if (typeof value === 'boolean') library.TF_SetAttrBool(description, name, Number(value));
  else if (typeof value === 'string') library.TF_SetAttrString(description, name, value, Buffer.byteLength(value));
  else if ('int' in value) library.TF_SetAttrInt(description, name, value.int);
  else if ('float' in value) library.TF_SetAttrFloat(description, name, value.float);
  else if ('dtype' in value) library.TF_SetAttrType(description, name, typeNumber(value.dtype));
  else if ('dtypes' in value)
    library.TF_SetAttrTypeList(description, name, Int32Array.from(value.dtypes, typeNumber), value.dtypes.length);
  else if ('shapes' in value) setShapes(library, description, name, value.shapes);
  else if ('function' in value) library.TF_SetAttrFuncName(description, name, value.function, value.function.length);
  else library.TF_SetAttrIntList(description, name, longs(value), value.length);
}

/** The C API takes pointers to the shapes, so they are copied to memory that the garbage collector cannot move. */
function setShapes(library: Library, description: Pointer, name: string, shapes: readonly (readonly number[])[]): void {
  const copies = shapes.map((shape) => copyToMemory(library, { shape: [shape.length], values: longs(shape) }).pointer);
  const addresses = BigUint64Array.from(copies, (copy) => library.TF_TensorData(copy));
  const ranks = Int32Array.from(shapes, ({ length }) => length);
  library.TF_SetAttrShapeList(description, name, addresses, ranks, shapes.length);
  for (const copy of copies) library.TF_DeleteTensor(copy);
}
