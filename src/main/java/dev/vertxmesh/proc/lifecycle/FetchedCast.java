package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import java.util.Optional;

/** A cast from another proc. It stays encoded until a successor has registered its codecs. */
public final class FetchedCast extends InboxMessage {

  private final MovedCast cast;

  FetchedCast(MovedCast cast) {
    this.cast = cast;
  }

  public MovedCast cast() {
    return cast;
  }

  @Override
  protected boolean isCast() {
    return true;
  }

  @Override
  protected Optional<MovedCast> encode(int rank) {
    return Optional.of(cast);
  }

  @Override
  protected boolean expire() {
    return false;
  }

  @Override
  protected void refuse(MeshEvent end, long epoch, boolean mayResend) {
    throw new IllegalStateException("a confirmed cast cannot be refused");
  }
}
