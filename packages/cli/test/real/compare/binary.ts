/** 512 bytes of binary data that contain every byte value. */
export const binary = Uint8Array.from({ length: 512 }, (_, i) => (i * 37) % 256)
