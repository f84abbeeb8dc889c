package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.util.function.BooleanSupplier;

/** A stored number that no fencing token of an application exceeds. */
public interface TokenCeiling {

  /**
   * The number of tokens in a block. It is small, so that the ceiling does not outrun the clock in
   * microseconds, from which tokens continue if the ceiling is lost.
   */
  long BLOCK = 10_000;

  /**
   * The {@link #BLOCK} tokens above {@code base}. Several meshes may get the same block.
   *
   * @param valid false for good once the tenure in which the block was reserved is over, because
   *     other JVMs may then have used higher tokens
   */
  record Block(long base, BooleanSupplier valid) {}

  /**
   * Raises the ceiling by a block whose base is at least {@code above}, and at least the ceiling at
   * the time of the call. Completes on the caller's context; fails if the ceiling was not stored.
   */
  Future<Block> reserve(long above);
}
