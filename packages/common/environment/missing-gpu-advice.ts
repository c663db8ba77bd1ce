// Advice for a trainer that needs a GPU and finds none. In a container the cause is usually the image or the runtime.

export function missingGpuAdvice({
  isImage,
  hasCuda,
}: {
  readonly isImage: boolean;
  readonly hasCuda: boolean;
}): string {
  if (!isImage) return 'set gpus: 0 to train on the CPU, or see `thaw doctor`';
  if (!hasCuda) {
    return 'this image has the CPU build of TensorFlow; run `thaw k8s images build --gpu`, push and install the images, and create the job again';
  }
  return "the container needs NVIDIA's runtime; if that is not the node's default, as on k3s, set trainers.template.spec.runtimeClassName: nvidia (with Docker: --gpus)";
}
