package dev.vertxmesh.model;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import java.util.List;
import java.util.stream.Stream;

/**
 * Fails an actor because a mesh that it supervises has given up a rank. The actor's event lists the
 * exception of that rank among its {@linkplain ExceptionInfo#causes causes}.
 */
public final class EscalatedFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient List<ExceptionInfo> causes;

  /** Escalates {@code event}, the last failure of the rank. */
  public EscalatedFailure(MeshEvent event) {
    super(event.toString(), null, false, false);
    this.causes = event.cause().thrown().stream().flatMap(EscalatedFailure::chain).toList();
  }

  private static Stream<ExceptionInfo> chain(ExceptionInfo thrown) {
    ExceptionInfo first =
        new ExceptionInfo(thrown.type(), thrown.message(), thrown.stack(), List.of());
    return Stream.concat(Stream.of(first), thrown.causes().stream());
  }

  /** Returns the last {@code limit} causes, so that a tree of any depth keeps the root cause. */
  List<ExceptionInfo> causes(int limit) {
    return causes == null
        ? List.of()
        : causes.subList(Math.max(0, causes.size() - limit), causes.size());
  }
}
