package dev.vertxmesh.proc;

import java.io.ObjectInputFilter;
import java.lang.StackWalker.StackFrame;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * The {@code jdk.serialFilterFactory} of a proc. It limits the depth of serialized objects that
 * come from the cluster, because deeply nested sets keep their reader busy for ever. The streams
 * that the application opens for itself keep the filter that the JDK would give them.
 */
public final class ClusterDataFilter implements BinaryOperator<ObjectInputFilter> {

  private static final int MAX_DEPTH = 20;
  private static final String HAZELCAST = "com.hazelcast.internal.serialization.";

  /** The methods of a MessageCodec and a ClusterSerializable. */
  private static final Set<String> DECODERS = Set.of("decodeFromWire", "readFromBuffer");

  /** Called when a stream is created, and when its filter is set. */
  @Override
  public ObjectInputFilter apply(ObjectInputFilter current, ObjectInputFilter requested) {
    // A limit in jdk.serialFilter is the operator's choice, and replaces this one.
    boolean limited = System.getProperty("jdk.serialFilter", "").contains("maxdepth=");
    return !limited
            && StackWalker.getInstance().walk(frames -> frames.anyMatch(ClusterDataFilter::decodes))
        ? ObjectInputFilter.merge(ClusterDataFilter::checkDepth, requested)
        : requested;
  }

  private static ObjectInputFilter.Status checkDepth(ObjectInputFilter.FilterInfo read) {
    return read.depth() > MAX_DEPTH
        ? ObjectInputFilter.Status.REJECTED
        : ObjectInputFilter.Status.UNDECIDED;
  }

  private static boolean decodes(StackFrame frame) {
    return frame.getClassName().startsWith(HAZELCAST) || DECODERS.contains(frame.getMethodName());
  }
}
