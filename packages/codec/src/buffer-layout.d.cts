export * as bufferLayout from 'buffer-layout'
