// glibc malloc settings for Thaw's processes, as environment variables that glibc reads at startup.

/**
 * Transparent huge pages (2 MB instead of 4 KB) for trainers and inference. Every step allocates multi-megabyte
 * tensors: with 8 million weights, paging takes 0.05 s per step instead of 0.25 s. Single-image inference with
 * MobileNetV2 or ResNet-18 takes about 5% less CPU time.
 */
export const trainerMemory = { GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1' } as const;

/** One malloc arena for all coordinator threads. With an arena per thread, glibc retains about 14 MB more. */
export const coordinatorMemory = { MALLOC_ARENA_MAX: '1' } as const;
