package dev.vertxmesh.agent;

/**
 * The log encoder under its former name, to which copies of the {@code logback.xml} of release 0.1
 * refer.
 *
 * @deprecated use {@link dev.vertxmesh.logging.LineEncoder}
 */
@Deprecated(since = "0.2")
public final class LineEncoder extends dev.vertxmesh.logging.LineEncoder {

  public LineEncoder() {}
}
