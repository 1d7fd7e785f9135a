interface Node<T> {
  readonly value: T
  previous: Node<T> | undefined
  next: Node<T> | undefined
}

/**
 * A queue of waiters, any of which can leave in constant time. A Set does not serve: finding its first element takes longer with
 * each deletion, and an iterator that rests in it keeps the deleted elements reachable.
 */
export class Fifo<T> {
  #head: Node<T> | undefined
  #tail: Node<T> | undefined

  /** The oldest value; undefined if the queue is empty. */
  get first(): T | undefined {
    return this.#head?.value
  }

  /** Appends a value, and returns a function that removes it and returns whether it was still queued. */
  push(value: T): () => boolean {
    const node: Node<T> = { value, previous: this.#tail, next: undefined }
    if (this.#tail === undefined) this.#head = node
    else this.#tail.next = node
    this.#tail = node
    return () => this.#remove(node)
  }

  /** Removes the oldest value. */
  shift(): void {
    if (this.#head !== undefined) this.#remove(this.#head)
  }

  #remove(node: Node<T>): boolean {
    const { previous, next } = node
    if (previous === undefined && node !== this.#head) return false
    if (previous === undefined) this.#head = next
    else previous.next = next
    if (next === undefined) this.#tail = previous
    else next.previous = previous
    node.previous = undefined
    node.next = undefined
    return true
  }
}
