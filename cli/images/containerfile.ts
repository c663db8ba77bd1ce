// Generates the Containerfiles of an image. Dependencies (npm packages, TensorFlow, nats-server) go into a separate
// "parts" image, because they are large and rarely change. The final image adds Thaw's programs.

import type { ImageContents } from './image-list.ts';

/** The equivalent of the repository root inside an image. */
export const imageRoot = '/thaw';
/** User of the containers; a number, so that Kubernetes can see that it is not root. */
const user = '65532:65532';

/**
 * Returns the Containerfile of the parts image. `layers` are folders of the build context. The `checked` stage only
 * verifies that the base image is compatible, loading `cudaLibraries` in order.
 */
export function partsContainerfile(layers: readonly string[], cudaLibraries: readonly string[] = []): string {
  return `ARG BASE
FROM \${BASE} AS parts
${layers.map((layer) => `COPY ${layer}/ ${imageRoot}/`).join('\n')}

FROM parts AS checked
COPY check-base.cjs ${imageRoot}/
RUN ${JSON.stringify(['node', `${imageRoot}/check-base.cjs`, ...cudaLibraries])}

FROM parts
COPY --from=checked ${imageRoot}/base.json ${imageRoot}/
COPY --chown=${user} cache/ /cache/
`;
}

/** GKE mounts the driver here, and leaves the search paths to the image. */
const driverFolder = '/usr/local/nvidia';
const driverVariables = [
  `PATH=$PATH:${driverFolder}/bin`,
  // An empty entry would add the working directory to the search path.
  `LD_LIBRARY_PATH=\${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}${driverFolder}/lib64`,
  // The NVIDIA container runtime mounts libcuda for `compute`, and NVML and nvidia-smi for `utility`.
  'NVIDIA_DRIVER_CAPABILITIES=compute,utility',
];
/**
 * The device plugin and `docker run --gpus` override this. CUDA base images set `all`, which exposes every GPU of a node
 * to pods that requested none.
 */
const noDevices = 'NVIDIA_VISIBLE_DEVICES=void';

export function imageContainerfile({ command, hasTensorflow }: ImageContents): string {
  return `ARG BASE
FROM \${BASE}
COPY programs/ ${imageRoot}/
ENV PATH=${imageRoot}/bin:$PATH HOME=/tmp THAW_CACHE=/cache
ENV ${[noDevices, ...(hasTensorflow ? driverVariables : [])].join(' ')}
USER ${user}
WORKDIR /workspace
ENTRYPOINT []
CMD ["${command}"]
`;
}
