// The gRPC message size limit, which protects the receiver's memory. Blobs are sent in 512 KiB chunks. The largest
// messages are the sparse evaluation reports: 1 to 2 MB for 1,000 classes, and tens of MB for 10,000.

export const messageBytesMax = 64 * 1024 * 1024;
